/**
 * North loses its connection to the other three institutions, restarts while it is isolated, and then
 * reconnects.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decodeRecordHeader, toHex, type CID } from '#crypto';
import { emptyProfile, type PhrClient, type UploadedRecord } from '#client/sdk';
import { foundTeam } from '../../../../scripts/devnet/found-team.ts';
import { genesisFile } from '../../../../scripts/devnet/prepare.ts';
import { signalNode, startDevnetNode } from '../../../../scripts/devnet/processes/lifecycle.ts';
import { holdsBlock, holdsBytes } from '../../../support/packs.ts';
import { WAIT_MS } from '../../../tier.ts';
import { DashboardFixture, signInWithForm } from '../support/dashboard-fixture.ts';
import {
  JOURNEY_PASSPHRASE,
  navigateAndWait,
  openWindow,
  press,
  signInToHome,
} from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const OTHERS = ['east', 'south', 'west'];
const NOTE = 'Short of breath at 03:00. <b>Oxygen</b> started, 2 L/min.\nReview in the morning.';
const LATE_NOTE = 'Wound is dry. Stitches out on Friday.';
const WAIT = { timeout: WAIT_MS, interval: 500 };

let fixture: DashboardFixture;
/** Maria belongs to east and Omar to north; Alice, a doctor at north, treats both. */
let maria: PhrClient, omar: PhrClient, alice: PhrClient;
/** Alice's team cares for both. She opens Erna's record in the ward's browser before the cut, but not Petra's. */
let erna: string, petra: string;
let ward: Page;
const written: UploadedRecord[] = [];
const blocks = new Map<CID, Buffer>();

const chartOf = ({ keys }: PhrClient): string => `/doctor/patients/${toHex(keys.id)}`;
const shown = (page: Page, ...text: Parameters<typeof uiText>) => page.getByText(uiText(...text)).first();
const count = async (patient: PhrClient, type: string) =>
  (await patient.searchResources({ type })).resources.length;
const condition = () =>
  alice.status().then(
    (status) => status.condition,
    () => 'away',
  );

const pulse = (value: number) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4', display: 'Heart rate' }] },
  effectiveDateTime: new Date().toISOString(),
  valueQuantity: { value, unit: '/min', system: 'http://unitsofmeasure.org', code: '/min' },
});

async function admit(
  given: string,
  family: string,
  role: 'patient' | 'doctor',
  at: string,
): Promise<PhrClient> {
  const client = await fixture.client(given, at);
  const profile = { ...emptyProfile, given, family, birthDate: '1961-04-12' };
  await client.people.register({ role, home: client.nodeId, profile });
  await fixture.approve(toHex(client.keys.id), at);
  return client;
}

async function assign(patient: PhrClient, at: string): Promise<void> {
  await fixture.level();
  await (
    await fixture.client(fixture.node(at).administrators[0]!, at)
  ).care.assign(patient.keys.id, alice.keys.id);
  await patient.care.acceptAssignment(alice.keys.id, { writeName: true });
}

/** Writes records one at a time through east, so that about a quarter of them get no replica at north. */
async function writeElsewhere({ keys }: PhrClient): Promise<void> {
  await fixture.level();
  const client = await fixture.client(keys, 'east');
  for (let i = 0; i < 16; i += 1) {
    const record = await client.createResource(pulse(60 + i));
    written.push(record);
    const { bodyCid } = decodeRecordHeader(await client.get(record.header));
    for (const cid of [record.header, bodyCid]) blocks.set(cid, Buffer.from(await client.get(cid)));
  }
}

async function phr(...args: string[]): Promise<{ code: number | null; out: string }> {
  const env = {
    PHR_NODE_URL: fixture.node().apiUrl,
    PHR_GENESIS: genesisFile(fixture.dataDir),
    PHR_ACCOUNT: 'alice',
    PHR_PASSPHRASE_FILE: 'passphrase',
    PHR_OFFLINE_DIR: 'offline',
  };
  const main = join(import.meta.dirname, '../../../../cli/main.ts');
  const child = spawn(process.execPath, [main, ...args], { cwd: fixture.dataDir, env });
  let out = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk) => (out += String(chunk)));
  await once(child, 'close');
  return { code: child.exitCode, out };
}

async function writeNote(page: Page, patient: PhrClient, text: string): Promise<void> {
  await navigateAndWait(page, '/doctor/patients');
  await navigateAndWait(page, `${chartOf(patient)}?form=note`);
  await page.getByLabel(uiText('doctor.note.name')).fill('Night round');
  await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill(text);
  await press(page, uiText('doctor.note.action'));
}

/** Moves the dates of the browser's cached rows back, and returns the age in days of its oldest keys. */
const ageKeptRows = (days: number): Promise<number> =>
  ward.evaluate(async (backMs) => {
    const opening = indexedDB.open('phr-mesh');
    await new Promise((done) => opening.addEventListener('success', done));
    const transaction = opening.result.transaction('keyrings', 'readwrite');
    const store = transaction.objectStore('keyrings');
    const all = store.getAll();
    all.addEventListener('success', () => {
      for (const row of all.result) store.put({ ...row, savedAtMs: row.savedAtMs - backMs });
    });
    await new Promise((done) => transaction.addEventListener('complete', done));
    opening.result.close();
    const dates = all.result.flatMap((row) => (row.label ? row.savedAtMs : []));
    return (Date.now() - Math.min(...dates)) / 86_400_000;
  }, days * 86_400_000);

beforeAll(async () => {
  fixture = await DashboardFixture.open('cut off', 27_300);
  maria = await admit('Maria', 'Keller', 'patient', 'east');
  omar = await admit('Omar', 'Haddad', 'patient', 'north');
  alice = await admit('Alice', 'Berg', 'doctor', 'north');
  await alice.account.addPassphrase({ name: 'alice', passphrase: JOURNEY_PASSPHRASE });
  writeFileSync(join(fixture.dataDir, 'passphrase'), JOURNEY_PASSPHRASE, { mode: 0o600 });
  writeFileSync(join(fixture.dataDir, 'pulse.json'), JSON.stringify(pulse(190)));
  ward = await openWindow(fixture, 'north', { viewport: { width: 1280, height: 1000 } });
});
afterAll(async () => {
  for (const name of OTHERS) await signalNode(fixture.dataDir, name, 'SIGCONT');
  await fixture.close();
});

const northStore = (): string => join(fixture.dataDir, 'north', 'data', 'blocks');
/** Reads north's disk directly, because asking the node would make it fetch the blocks. */
const absentAtNorth = (cids: readonly CID[]): CID[] =>
  cids.filter((cid) => !holdsBytes(northStore(), blocks.get(cid)!));

describe('before the partition', () => {
  it('node north stores all records of its own patient, and those of another patient once a north doctor is assigned', async () => {
    await writeElsewhere(maria);
    await writeElsewhere(maria);
    const hers = [...blocks.keys()];
    await writeElsewhere(omar);
    await expect.poll(() => absentAtNorth([...blocks.keys()].slice(hers.length)), WAIT).toEqual([]);
    const fetched = absentAtNorth(hers);
    expect(fetched).not.toEqual([]);
    await assign(maria, 'east');
    await assign(omar, 'north');
    await expect.poll(() => absentAtNorth(hers), WAIT).toEqual([]);

    const erased = written.find(({ header }) => header.equals(fetched[0]))!;
    await maria.erasure.erase(maria.keys.id, [erased.recordId]);
    await expect
      .poll(() => fetched.slice(0, 2).some((cid) => holdsBlock(northStore(), cid)), WAIT)
      .toBe(false);
    // Deleted bytes leave their pack within six hours, or at the next start.
    await fixture.kill('north');
    await fixture.restart('north');
    await expect.poll(() => absentAtNorth(hers), WAIT).toEqual(fetched.slice(0, 2));
  });

  it('a sign-in registers the browser and the command-line directory as known devices', async () => {
    const devtools = await ward.context().newCDPSession(ward);
    await devtools.send('WebAuthn.enable');
    await devtools.send('WebAuthn.addVirtualAuthenticator', {
      options: {
        protocol: 'ctap2',
        ctap2Version: 'ctap2_1',
        transport: 'internal',
        hasResidentKey: true,
        hasUserVerification: true,
        hasPrf: true,
        isUserVerified: true,
      },
    });
    await signInToHome(ward, 'alice', 'doctor');
    await navigateAndWait(ward, '/account/passkeys');
    await press(ward, uiText('account.passkeys.add'));
    await ward.getByLabel(uiText('account.confirm.passphrase')).fill(JOURNEY_PASSPHRASE);
    await press(ward, uiText('account.mail.confirm'));
    await ward.getByLabel(uiText('account.passkeys.label'), { exact: true }).fill('Badge');
    await press(ward, uiText('account.passkeys.add'));
    await shown(ward, 'account.passkeys.added').waitFor();
    await press(ward, uiText('shell.sign-out'));
    expect(await phr('outbox', 'list')).toMatchObject({ code: 0 });
  });
});

describe('a team before the partition', () => {
  it('a sign-in renews the keys of a patient whom the browser last unlocked weeks ago', async () => {
    const administrators = fixture.node().administrators.map((name) => fixture.client(name));
    const partner = await admit('Bruno', 'Falk', 'doctor', 'north');
    const team = await foundTeam('Ward 4', await Promise.all(administrators), [alice, partner], {});
    const enrol = async (given: string): Promise<string> => {
      const profile = { given, family: 'Vogel', birthDate: '1941-03-02' };
      const { patient } = await alice.cards.enrol({ profile, team, emergency: false });
      await alice.createResource(
        { resourceType: 'AllergyIntolerance', code: { text: 'Latex' } },
        { patient },
      );
      return toHex(patient);
    };
    erna = await enrol('Erna');
    await signInToHome(ward, 'alice', 'doctor');
    await navigateAndWait(ward, `/doctor/patients/${erna}`);
    await ward.getByText('Latex').first().waitFor();
    await press(ward, uiText('shell.sign-out'));
    await ageKeptRows(20);
    await signInToHome(ward, 'alice', 'doctor');
    await expect.poll(() => ageKeptRows(0), WAIT).toBeLessThan(1);
    await press(ward, uiText('shell.sign-out'));
    await ageKeptRows(20);
    petra = await enrol('Petra');
  });
});

describe('during the partition', () => {
  it('a passphrase works only on the known browser, even after the node restarts', async () => {
    await fixture.level();
    for (const name of OTHERS) await signalNode(fixture.dataDir, name, 'SIGSTOP');
    await fixture.kill('north');
    startDevnetNode(fixture.dataDir, 'north');
    await expect.poll(condition, WAIT).toBe('stopped');
    const unknown = await openWindow(fixture, 'north');
    await signInWithForm(unknown, 'alice', JOURNEY_PASSPHRASE);
    await shown(unknown, 'error.unreachable.other-institutions.message').waitFor();
    await unknown.close();
    await signInWithForm(ward, 'alice', 'not her passphrase');
    await shown(ward, 'error.unreachable.known-device.message').waitFor();
    await signInToHome(ward, 'alice', 'doctor');
  });

  it("a team's patient opens with the kept keys, and another says why she does not", async () => {
    await navigateAndWait(ward, `/doctor/patients/${erna}`);
    await ward.getByText('Latex').first().waitFor();
    await navigateAndWait(ward, `/doctor/patients/${petra}`);
    await shown(ward, 'record.outage.keys').waitFor();
    await ward.getByText('VOGEL, Petra').first().waitFor();
    expect(await axeViolations(ward)).toEqual([]);
  });

  it('a chart reports a record that the node cannot fetch, and is otherwise complete', async () => {
    const context = ward.context();
    const error = { code: 'block-unavailable', message: '', safe: '', action: '' };
    await context.route(new RegExp(`/store/(read|${String(written[31]!.header)})$`), (route) =>
      route.fulfill({ status: 503, json: { error } }),
    );
    await navigateAndWait(ward, chartOf(maria));
    await shown(ward, 'design.gap.unavailable').waitFor();
    await context.unrouteAll();
    await ward.reload();
    await ward.locator('.proof-line').first().waitFor();
    expect(await shown(ward, 'design.gap').count()).toBe(0);
    expect(await ward.locator('#connection').innerText()).toMatch(
      /Records are shown as they were on .*\d\d:\d\d/,
    );
    expect([
      await count(await fixture.client(maria.keys), 'Observation'),
      await count(omar, 'Observation'),
    ]).toEqual([31, 16]);
  });

  it('notes and readings are shown as unconfirmed, and an urgent value warns that nobody was notified', async () => {
    for (const [patient, text] of [
      [omar, LATE_NOTE],
      [maria, NOTE],
    ] as const) {
      await writeNote(ward, patient, text);
      await shown(ward, 'outbox.pending.text').waitFor();
      expect(await shown(ward, 'doctor.note.done').count()).toBe(0);
    }
    await navigateAndWait(ward, `${chartOf(maria)}?form=reading`);
    await ward.locator('#systolic').fill('225');
    await ward.locator('#diastolic').fill('130');
    await press(ward, uiText('patient.reading.add'));
    await shown(ward, 'outbox.urgent').waitFor();
    await shown(ward, 'outbox.count', { count: 3 }).waitFor();
    expect(await shown(ward, 'patient.reading.recorded', { time: '' }).count()).toBe(0);
    expect(await axeViolations(ward)).toEqual([]);
    for (const _ of [1, 2])
      expect(await phr('outbox', 'add', 'pulse.json', '--patient', toHex(maria.keys.id))).toMatchObject({
        code: 3,
        out: expect.stringMatching(/NOT YET CONFIRMED.*Nobody has been told/s),
      });
  });

  it('unconfirmed entries survive hours of idle lock, a reload, a sign-out and a passkey sign-in', async () => {
    await ward.clock.setSystemTime(Date.now() + 6 * 3_600_000);
    const lock = ward.getByRole('dialog', { name: uiText('shell.locked.title') });
    await lock.getByLabel(uiText('public.sign-in.passphrase')).fill(JOURNEY_PASSPHRASE);
    await ward.clock.setSystemTime(Date.now());
    await press(lock, uiText('shell.locked.action'));
    await shown(ward, 'outbox.count', { count: 3 }).waitFor();
    await press(ward, uiText('shell.sign-out'));
    await press(ward, uiText('unsaved.sign-out'));
    await ward.reload();
    await shown(ward, 'outbox.signed-out', { count: 3 }).waitFor();
    await press(ward, uiText('public.sign-in.passkey'));
    await press(ward, uiText('outbox.open'));
    await ward.getByRole('dialog').getByText(NOTE).waitFor();
    expect(await axeViolations(ward)).toEqual([]);
    await ward.goto('about:blank');
  });
});

describe('after the partition', () => {
  it('two tabs and the command line store each entry once, and the reads reach the audit log', async () => {
    for (const name of OTHERS) await signalNode(fixture.dataDir, name, 'SIGCONT');
    await expect.poll(condition, WAIT).toBe('working');
    await omar.care.endAssignment(omar.keys.id, alice.keys.id, { patienceMs: WAIT_MS });
    const opened = async () =>
      (await maria.audit.whoHasSeen(maria.keys.id)).lines
        .filter(({ action }) => action === 'open')
        .flatMap(({ records }) => records.map(toHex));
    const second = await ward.context().newPage();
    await Promise.all([ward.goto('/account'), second.goto('/account')]);
    for (const tab of [ward, second])
      await tab.locator('.notice-title', { hasText: uiText('outbox.failed', { count: 1 }) }).waitFor();
    await second.close();
    expect(await phr('outbox', 'send')).toMatchObject({
      code: 0,
      out: expect.stringContaining('Stored 1 entry'),
    });
    await fixture.level();
    expect([await count(maria, 'DocumentReference'), await count(maria, 'Observation')]).toEqual([1, 33]);
    await expect.poll(opened, WAIT).toContain(toHex(written[31]!.recordId));
  });

  it('an unsent note for a former patient is shown to its author until she deletes it', async () => {
    await press(ward, uiText('outbox.open'));
    await ward.getByRole('dialog').getByText(LATE_NOTE).waitFor();
    await ward.getByRole('dialog').getByText('HADDAD, Omar').waitFor();
    await press(ward, uiText('outbox.discard'));
    await press(ward, uiText('outbox.discard.confirm'));
    await shown(ward, 'outbox.open').waitFor({ state: 'detached' });
    expect(await count(omar, 'DocumentReference')).toBe(0);
  });

  it('a note is stored once if the page closes while sending it and its draft is then sent again', async () => {
    await ward.context().route('**/api/v1/receipts', () => undefined);
    await Promise.all([ward.waitForRequest('**/api/v1/receipts'), writeNote(ward, maria, 'Slept well.')]);
    await ward.goto('about:blank');
    await ward.context().unrouteAll();
    await ward.goto(`${chartOf(maria)}?form=note`);
    await expect.poll(() => count(maria, 'DocumentReference'), WAIT).toBe(2);
    await shown(ward, 'clinical.draft.discard').waitFor();
    await press(ward, uiText('doctor.note.action'));
    await shown(ward, 'doctor.note.done').waitFor();
    await fixture.level();
    expect(await count(maria, 'DocumentReference')).toBe(2);
    expect(fixture.complaints).toEqual([]);
  });
});
