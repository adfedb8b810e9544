/**
 * An independent sender, Debian's python3-hl7, feeds an institution's server, which is killed halfway.
 * `HL7_MESSAGES` sets the size of the feed, and `PHR_SCREENS=folder` keeps screenshots.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { recoveryCodeOf, toHex } from '#crypto';
import { at, parseResource } from '#client/clinical';
import type { HeldList } from '#servers/hl7';
import type { PhrClient } from '#client/sdk';
import { NODE_ENTRY } from '../../../../scripts/devnet/entry-points.ts';
import { foundTeam } from '../../../support/jobless-staff.ts';
import { genesisFile } from '../../../../scripts/devnet/prepare.ts';
import { byTier, WAIT_MS } from '../../../tier.ts';
import { phr } from '../../../unit/cli/run-phr.ts';
import { messagesOf } from '../../../unit/servers/hl7/filed-chart.ts';
import { adt, hl7Time, message, msh, obr, obx, pid, segment } from '../../../unit/servers/hl7/messages.ts';
import type { NodeName } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, scan, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { axeViolations } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const PYTHON = '/usr/bin/python3';
const HAS_SENDER = spawnSync(PYTHON, ['-c', 'import hl7']).status === 0;
const MESSAGES = Number(process.env['HL7_MESSAGES'] ?? byTier(40, 1_000));
const FILING_MS = WAIT_MS + MESSAGES * 1_000;
const TOKEN = 't'.repeat(32);
const SYSTEM = 'urn:phr-mesh:office-number';
/**
 * All patients have the same family name and date of birth. The ward admits the last one only after the feed.
 */
const NAMES = ['Ann', 'Ben', 'Cai', 'Dov', 'Eve'];
const NOW_MS = Date.now();
const NOW = hl7Time(NOW_MS);

/** Each sodium result has its own value and time, and the first result is a critical potassium. */
const RESULTS = Array.from({ length: MESSAGES }, (_, i) => {
  const [name = '', value] = [NAMES[i % NAMES.length], i === 0 ? 7.1 : (136_000 + i) / 1_000];
  const result = obx({ 5: String(value), ...(i === 0 ? { 8: 'HH' } : { 3: '2951-2^Sodium^LN' }) });
  return {
    name,
    value,
    text: message(
      msh({ 7: NOW, 10: `M${i}` }),
      pid(name),
      obr({ 3: `L${i}`, 7: hl7Time(NOW_MS - i * 1_000) }),
      result,
    ),
  };
});

let fixture: ClockFixture, nurse: PhrClient, ward: Uint8Array;
let server: ChildProcess, started: { url: string; hl7: string };
let log = '';
const patients = new Map<string, { patient: Uint8Array; card: string }>();
const file = (name: string): string => join(fixture.nodes.dataDir, name);
const admit = (name: string) => nurse.carePeriods.admit({ card: patients.get(name)?.card ?? '', team: ward });

const signIn = (codeFile: string): string[] => [
  `--node=${fixture.nodes.plan.nodes.find(({ name }) => name === 'east')?.apiUrl}`,
  `--genesis=${genesisFile(fixture.nodes.dataDir)}`,
  `--recovery-code-file=${file(codeFile)}`,
];

async function startServer(): Promise<void> {
  const options = {
    'token-file': file('token'),
    port: 0,
    index: file('index'),
    'number-system': SYSTEM,
    'hl7-port': 0,
    'hl7-inbox': file('inbox'),
    'hl7-zone': 'UTC',
    'hl7-ward': 'W4=Ward 4',
    'hl7-authority': `EAST=${SYSTEM}`,
  };
  const words = Object.entries(options).map(([name, value]) => `--${name}=${value}`);
  const child = spawn(process.execPath, [NODE_ENTRY, 'fhir', ...signIn('code'), ...words], {
    env: { HOME: file('home') },
  });
  server = child;
  child.stderr.on('data', (text) => (log += String(text)));
  for await (const line of createInterface(child.stdout))
    if (line.includes('"started"')) return void (started = JSON.parse(line));
  throw new Error(`the server did not start: ${log}`);
}

/** Yields the MSA segment of each acknowledgement. */
async function* send(messages: readonly string[]): AsyncGenerator<string> {
  writeFileSync(file('feed.hl7'), messages.join('\r'));
  const words = [
    '--loose',
    '--file',
    file('feed.hl7'),
    '--port',
    started.hl7.split(':')[1] ?? '',
    '127.0.0.1',
  ];
  const sender = spawn(PYTHON, ['-uc', 'import hl7.client; hl7.client.mllp_send()', ...words]);
  for await (const line of createInterface(sender.stdout)) if (line.startsWith('MSA')) yield line;
}

async function sendAll(messages: readonly string[]): Promise<string[]> {
  const answers: string[] = [];
  for await (const answer of send(messages)) answers.push(answer);
  return answers;
}

async function queue(): Promise<HeldList> {
  const headers = { authorization: `Bearer ${TOKEN}`, accept: 'application/json' };
  return (await (await fetch(`${started.url}/staff/hl7`, { headers })).json()) as HeldList;
}

const settled = async (held: number, parked = 0) =>
  await expect
    .poll(queue, { timeout: FILING_MS, interval: 1_000 })
    .toMatchObject({ queued: 0, held, parked });

async function inspect(page: Page, name: string): Promise<void> {
  expect.soft(await axeViolations(page), name).toEqual([]);
  const folder = process.env['PHR_SCREENS'];
  for (const width of folder === undefined ? [] : [390, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.screenshot({ path: `${folder}/hl7-${name}-${width}.png`, fullPage: true });
  }
}

beforeEach(({ skip }) => skip(!HAS_SENDER, 'the sender is missing: apt-get install python3-hl7'));

beforeAll(async () => {
  if (!HAS_SENDER) return;
  fixture = await ClockFixture.open('hl7 feed', 27_860);
  const { nodes } = fixture;
  const [gp, partner, consultant] = await Promise.all([
    nodes.admit('gp', 'doctor', 'east'),
    nodes.admit('partner', 'doctor', 'east'),
    nodes.admit('consultant', 'doctor', 'east'),
  ]);
  nurse = await fixture.admit('nils', { role: 'staff', given: 'Nils', family: 'Berg', at: 'east' });
  const program = await fixture.admit('feed', { role: 'staff', given: 'FHIR', family: 'Server', at: 'east' });
  const team = await foundTeam('Elm Street', nodes.administrators('east'), [gp, partner], {});
  ward = await foundTeam('Ward 4', nodes.administrators('east'), [consultant, nurse, program], {});
  for (const given of NAMES) {
    const profile = { family: 'Lind', given, birthDate: '2020-02-02', number: given };
    patients.set(given, await gp.cards.enrol({ profile, team, emergency: false }));
    if (given !== 'Eve') await admit(given);
  }
  const unnumbered = { family: 'Lind', given: 'Gus', birthDate: '2020-02-02' };
  patients.set('Gus', await gp.cards.enrol({ profile: unnumbered, team, emergency: false }));
  const rosa = await fixture.admit('rosa', { role: 'staff', given: 'Rosa', family: 'Ek', at: 'east' });
  await consultant.teams.addMembers(ward, [rosa.keys.id], { job: 'receptionist' });
  for (const { name } of nodes.plan.nodes)
    await nodes.administrators(name as NodeName)[0].identities.ensureKey();
  writeFileSync(file('code'), recoveryCodeOf(program.keys.root), { mode: 0o600 });
  writeFileSync(file('token'), TOKEN, { mode: 0o600 });
  await startServer();
});

afterAll(async () => {
  server?.kill('SIGKILL');
  await fixture?.close();
});

it(
  'keeps every acknowledged message when the server is killed while filing',
  { timeout: 2 * FILING_MS },
  async () => {
    const feed = RESULTS.map(({ text }) => text);
    let acknowledged = (await sendAll(feed.slice(0, MESSAGES / 4))).length;
    const filed = async (): Promise<number> =>
      await queue().then(({ queued, held }) => acknowledged - queued - held);
    await expect.poll(filed, { timeout: FILING_MS, interval: 250 }).toBeGreaterThan(0);
    const exited = once(server, 'exit');
    for await (const _ of send(feed.slice(acknowledged)))
      if (++acknowledged === MESSAGES / 2) server.kill('SIGKILL');
    await exited;
    expect(acknowledged).toBeLessThan(MESSAGES);

    await startServer();
    const answers = await sendAll(feed);
    expect(answers.map((answer) => answer.split('|', 3).join())).toEqual(feed.map((_, i) => `MSA,AA,M${i}`));
    expect(answers.findIndex((answer) => !answer.endsWith('already received'))).toBeGreaterThanOrEqual(
      acknowledged,
    );
    await settled(0, MESSAGES / NAMES.length);
  },
);

it(
  "parks an admission message and its results until the ward scans the patient's card",
  { timeout: FILING_MS },
  async () => {
    await sendAll([adt(1, 'A01', pid('Eve'))]);
    await settled(0, MESSAGES / NAMES.length + 1);
    expect(await nurse.carePeriods.patients(ward)).toHaveLength(NAMES.length - 1);
    await admit('Eve');
    await settled(0);
  },
);

it(
  'stores each result once, for the right patient, with its report and original',
  { timeout: FILING_MS },
  async () => {
    for (const [name, { patient }] of [...patients].filter(([one]) => NAMES.includes(one))) {
      // The search lists every version, so it would also show a result that was written twice.
      const { hits, complete } = await nurse.records.search({
        patient,
        categories: ['laboratory'],
        keywords: '*',
      });
      const resources = (await nurse.records.openAll(hits)).map(({ resource }) => parseResource(resource));
      const values = resources.flatMap((one) => at(one, 'valueQuantity', 'value') ?? []).map(Number);
      expect(values.toSorted((a, b) => a - b)).toEqual(
        RESULTS.filter((one) => one.name === name).map(({ value }) => value),
      );
      expect([complete, hits.length]).toEqual([true, 3 * values.length]);
    }
    expect(log).not.toMatch(/Lind|Sodium/);
  },
);

it('shows the critical result on the nurse’s worklist', async () => {
  const page = await fixture.window('east');
  await signInToHome(page, 'nils', 'doctor');
  await expect
    .poll(() => page.locator('main').innerText())
    .toMatch(/Urgent Potassium 7\.1 mmol\/L\s+LIND, Ann/);
  await inspect(page, 'worklist');
  await page.close();
});

it('lets staff use the queue page to file a message that has a mistyped date of birth', async () => {
  await sendAll([
    message(msh(), pid('Ben', { 7: '20200220' }), obr({ 7: NOW }), obx({ 5: '6.90', 8: 'HH' })),
    adt(2, 'A01', pid('Zed')),
  ]);
  await settled(1, 1);
  const page = await fixture.browser.newPage();
  await page.goto(`${started.url}/staff/hl7`);
  await page.getByLabel('Token').fill(TOKEN);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.getByRole('table').waitFor();
  await inspect(page, 'queue');
  await page.getByRole('link', { name: 'ORU R01' }).click();
  await page.getByLabel('LIND, Ben').check();
  await page.getByText('Show the original').click();
  await inspect(page, 'message');
  await page.getByRole('button', { name: 'File for this patient' }).click();
  await page.getByText('was filed').waitFor();
  await settled(0, 1);
  await page.goto(`${started.url}/staff/hl7`);
  await page.getByLabel('Patient number').fill('Zed');
  await page.getByRole('button', { name: 'Find messages' }).click();
  await page.getByText('Parked because').waitFor();
  await inspect(page, 'parked');
});

it(
  'lets a receptionist enrol one arriving patient and scan the card of a second patient',
  { timeout: FILING_MS },
  async () => {
    const arrival = (given: string): string =>
      message(
        msh({ 7: NOW, 9: 'ADT^A01', 10: given }),
        pid(given),
        segment('PV1', { 2: 'I', 3: 'W4^7^A', 19: given }),
      );
    await sendAll([
      arrival('Fay'),
      arrival('Gus'),
      message(msh(), pid('Gus'), obr({ 7: NOW }), obx({ 5: '7.3' })),
    ]);
    await settled(1, 3);
    const page = await fixture.window('east');
    await signInToHome(page, 'rosa', 'doctor');
    await navigateAndWait(page, '/doctor/arrivals');
    await see(page, 'Lind, Gus');
    await inspect(page, 'arrivals');

    await click(page, `${uiText('desk.arrivals.enrol')}: Lind, Fay`);
    await page.locator('#emergency').check();
    await page.locator('#alert-emails-no').check();
    await inspect(page, 'arrival-enrol');
    await click(page, uiText('desk.enrol.action'));
    await click(page, uiText('desk.enrol.handed'));

    await click(page, `${uiText('desk.arrivals.scan')}: Lind, Gus`);
    await inspect(page, 'arrival-scan');
    await scan(page, patients.get('Gus')?.card ?? '');
    await see(page, uiText('desk.arrivals.recorded.text'));
    await see(page, uiText('desk.arrivals.none'));
    await inspect(page, 'arrival-admitted');
    await settled(0, 1);
    expect((await nurse.alerts.list({ patient: patients.get('Gus')!.patient })).alerts).toHaveLength(1);
    await page.close();
  },
);

it('imports a file once, and only for the patient it is about', async () => {
  writeFileSync(file('cai.hl7'), message(msh(), pid('Cai'), obr(), obx()));
  writeFileSync(file('nurse-code'), recoveryCodeOf(nurse.keys.root), { mode: 0o600 });
  const importFor = async (name: string): Promise<unknown> => {
    const patient = toHex(patients.get(name)?.patient ?? new Uint8Array());
    const { code, out } = await phr([
      'import',
      file('cai.hl7'),
      '--zone=UTC',
      '--json',
      `--patient=${patient}`,
      ...signIn('nurse-code'),
    ]);
    return [code, JSON.parse(out).uploaded];
  };
  expect(await importFor('Dov')).toEqual([1, 0]);
  expect(await importFor('Cai')).toEqual([0, 4]);
  expect(await importFor('Cai')).toEqual([0, 0]);
});

it('shows a culture and a corrected report as one entry each, with access to the originals', async () => {
  const forDov = (text: string): string =>
    text
      .replace(/^PID.*/m, pid('Dov'))
      .replaceAll('20261228', hl7Time(Date.now() - 86_400_000).slice(0, 8))
      .replaceAll('\n', '\r')
      .trim();
  const [{ held, parked }, dov] = [await queue(), toHex(patients.get('Dov')?.patient ?? new Uint8Array())];
  await sendAll(['two-isolates-timed', 'report-corrected'].flatMap(messagesOf).map(forDov));
  await settled(held, parked);
  // The addendum comes in a file of its own, so the import must find the report in the record.
  for (const text of messagesOf('report-addendum')) {
    writeFileSync(file('dov.hl7'), forDov(text));
    expect((await phr(['import', file('dov.hl7'), `--patient=${dov}`, ...signIn('nurse-code')])).code).toBe(
      0,
    );
  }
  const page = await fixture.window('east');
  const shown = () => page.locator('main').innerText();
  await signInToHome(page, 'nils', 'doctor');
  await navigateAndWait(page, `/doctor/patients/${dov}`);
  await expect.poll(shown).toMatch(/Meropenem \(Klebsiella pneumoniae\)[^]{0,80}resistant/);
  await inspect(page, 'latest');
  const openTimeline = async (): Promise<void> => {
    await navigateAndWait(page, `/doctor/patients/${dov}`);
    await page.getByRole('tab', { name: 'Timeline' }).click();
    // The full feed fills the timeline's first page with today's results.
    await page.locator('#panel-timeline .proof-line').waitFor();
    const earlier = page.getByRole('button', { name: 'Show earlier entries' });
    await expect
      .poll(async () => {
        if (await earlier.isVisible()) await earlier.click();
        return await shown();
      })
      .toMatch(/Embolus in the right pulmonary artery\.; Addendum/);
  };
  await openTimeline();
  await expect.poll(shown).not.toMatch(/Original HL7|No intracranial|Susceptibility/);
  await inspect(page, 'timeline');
  await page.getByRole('link', { name: 'Blood culture' }).click();
  await expect.poll(shown).toMatch(/Meropenem \(Escherichia coli[^]*Original HL7 message/);
  await inspect(page, 'culture');
  await openTimeline();
  await page.getByRole('link', { name: 'CT head' }).click();
  await expect.poll(shown).toMatch(/No fracture\.\nThin left subdural[^]*Older version/);
  await inspect(page, 'narrative');
  await page.getByRole('link', { name: 'Original HL7 message' }).first().click();
  await expect.poll(shown).toContain('OBX|2|TX|CTH');
  await inspect(page, 'original');
  await page.close();
});

it('stops the server on SIGTERM', async () => {
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
});
