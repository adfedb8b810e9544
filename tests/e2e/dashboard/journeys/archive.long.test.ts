/** A ward keeps what it wrote through every way of losing it. `PHR_SCREENS=folder` keeps screenshots and the archive. */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { pathToFileURL } from 'node:url';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { recordIdOf, toHex } from '#crypto';
import { decodeAnyTransaction } from '#consensus/ledger';
import { newRecoveryCode, writeOwnerOnce } from '#client/sdk';
import { loadConfig } from '#node/config';
import { NODE_ENTRY } from '../../../../scripts/devnet/entry-points.ts';
import { addStaff, foundTeam } from '../../../support/jobless-staff.ts';
import { genesisFile } from '../../../../scripts/devnet/prepare.ts';
import { nodeFiles } from '../../../../scripts/devnet/processes/spawn.ts';
import { releasedSdk } from '../../../support/released-programs.ts';
import { filesIn, textIn } from '../../../unit/cli/archive-files.ts';
import { validationErrors } from '../../../unit/cli/outside-reader.ts';
import { phr } from '../../../unit/cli/run-phr.ts';
import { LONG_RETRY, pollUntilDefined } from '../../support/four-nodes.ts';
import { ClockFixture } from '../support/clock-fixture.ts';
import { click, inspect, SCREENS, see } from '../support/desk-steps.ts';
import { navigateAndWait, signInToHome } from '../support/journey-steps.ts';
import { switchLanguage } from '../support/page-checks.ts';
import { uiText } from '../support/ui-text.ts';

const TOKEN = 't'.repeat(32);
const SCAN = randomBytes(300_000);

let fixture: ClockFixture, server: ChildProcess | undefined, page: Page;
let doctor, nurse, feed, clerk, collector, outsider, maria;
let ward: Uint8Array, office: Uint8Array, patient: Uint8Array, account: string;
/** The records whose copies cannot reach the folder. */
const uncopied: string[] = [];

const file = (...names: string[]): string => join(fixture.nodes.dataDir, '..', ...names);
const apiUrl = (): string => fixture.nodes.plan.nodes[0].apiUrl;
const problem = (text: string) => ({
  resourceType: 'Condition',
  subject: { reference: `Patient/${account}` },
  code: { text },
});
const order = (text: string) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  subject: { reference: `Patient/${account}` },
  medicationCodeableConcept: { text: 'Methotrexate' },
  dosageInstruction: [{ text }],
});

function as(client): string[] {
  const code = file(toHex(client.keys.id));
  writeFileSync(code, `${client.account.recoveryCode()}\n`, { mode: 0o600 });
  return [
    `--node=${apiUrl()}`,
    `--genesis=${genesisFile(fixture.nodes.dataDir)}`,
    `--recovery-code-file=${code}`,
  ];
}
const archive = (client, ...words: string[]) =>
  phr(['archive', ...words, `--team=${toHex(office)}`, ...as(client)]);
const collect = () => archive(collector, 'collect', `--out=${file('archive')}`);
const missing = (): string[] => textIn(file('archive', 'missing.csv')).match(/^[0-9a-f]{64}/gm) ?? [];

async function signIn(name: string, role: string): Promise<Page> {
  const window = await fixture.window('north');
  await signInToHome(window, name, role);
  return window;
}

/** Runs `phr backup` on the stopped node, and waits until that has caught up again. */
async function whileStopped(words: string[], before = (_dataDir: string) => {}): Promise<void> {
  const { nodes } = fixture;
  const { config } = nodeFiles(nodes.dataDir, 'north');
  await nodes.stop('north');
  before(loadConfig(config).dataDir);
  const answer = await phr(['backup', ...words, `--config=${config}`, `--backup=${file('backup')}`]);
  expect(answer.code, answer.err).toBe(0);
  await nodes.start('north');
  const isBack = ({ condition, height, reachable }) =>
    condition === 'working' && reachable === 4 && height >= nodes.status('east').height;
  await pollUntilDefined(() => isBack(nodes.status('north')) || undefined, 'north is back');
}

beforeAll(async () => {
  fixture = await ClockFixture.open('journey archive', 23_700);
  const admit = (given, role, at = 'north') =>
    fixture.admit(given.toLowerCase(), { role, given, family: 'Lind', at });
  doctor = await admit('Alice', 'doctor');
  nurse = await admit('Noor', 'staff');
  feed = await admit('Laboratory', 'staff');
  clerk = await admit('Carl', 'staff');
  collector = await admit('Collector', 'staff');
  outsider = await admit('Erik', 'doctor', 'east');
  maria = await admit('Maria', 'patient');
  const administrators = fixture.nodes.administrators('north');
  ward = await foundTeam('Ward 4', administrators, [doctor, nurse], {});
  office = await foundTeam('Records office', administrators, [clerk, collector], {});
  await addStaff(doctor, ward, feed, 'program', {});
  await addStaff(clerk, office, collector, 'program', {});
  const practice = await foundTeam(
    'Elm Street',
    fixture.nodes.administrators('east'),
    [outsider, await admit('Eva', 'doctor', 'east')],
    {},
  );
  patient = maria.keys.id;
  account = toHex(patient);
  await writeOwnerOnce(maria, patient, {});
  await maria.chart().create(problem('zqherown'));
  for (const team of [ward, practice]) await maria.carePeriods.open({ patient, team });
  await nurse.chart({ patient }).create(problem('zqearlier'));
});
afterAll(async () => {
  server?.kill();
  await fixture?.close();
});

it('two administrators name the archive, and a lead agrees', async () => {
  const first = await signIn(await fixture.administrator('north', 0), 'administrator');
  await navigateAndWait(first, '/administrator/teams');
  await see(first, uiText('archive.doctors.text'));
  await navigateAndWait(first, `/administrator/teams/${toHex(ward)}`);
  await see(first, uiText('archive.team.none'));
  await first.locator('select#archive').selectOption({ label: 'Records office' });
  await inspect(first, 'form');
  await click(first, uiText('team.form.action'));
  await see(first, uiText('team.form.done'));
  await navigateAndWait(first, '/administrator/pending');
  await see(first, /Records office \(/);
  await inspect(first, 'pending');

  const second = fixture.nodes.administrators('north')[1];
  const approved = await phr(['archive', 'name', toHex(ward), toHex(office), ...as(second)]);
  expect.soft(approved.out).toMatch(/The archive is named.\nA lead of the team must agree/);
  expect.soft(await collect()).toMatchObject({ code: 3, out: expect.stringContaining('until a lead') });
  await navigateAndWait(first, '/administrator/teams');
  await see(first, uiText('archive.awaited'));
  await inspect(first, 'teams');
  await switchLanguage(first, 'ar');
  await inspect(first, 'teams-ar');
  await first.close();

  page = await signIn('alice', 'doctor');
  await navigateAndWait(page, '/doctor/team');
  await click(page, uiText('archive.agree'));
  await inspect(page, 'consent');
  await page
    .getByRole('dialog')
    .getByRole('button', { name: uiText('archive.agree') })
    .click();
  await see(page, /It gets a copy of the entries/);
});

it('the ward writes in Chromium, through a feed and with 0.8.0, and others write too', async () => {
  await navigateAndWait(page, `/doctor/patients/${account}?form=note`);
  await page.locator('#note-title').fill('zqletter <b>bold</b>');
  await page.locator('#note-text').fill('zqbrowser: well enough to go home.\nيمكنها العودة إلى المنزل.');
  await click(page, 'Save note');
  await see(page, 'Note added to the record');
  await page.getByRole('tab', { name: uiText('team.care.title') }).click();
  await page.getByRole('button', { name: /^Discharge: Ward 4/ }).click();
  await page.getByText(uiText('team.discharge.copy')).waitFor();
  await inspect(page, 'discharge');
  await page.close();

  writeFileSync(file('token'), TOKEN, { mode: 0o600 });
  const options = [`--token-file=${file('token')}`, '--port=0', `--index=${file('index')}`];
  server = spawn(process.execPath, [NODE_ENTRY, 'fhir', ...as(feed), ...options], {
    env: { HOME: file('home') },
  });
  let url = '';
  for await (const line of createInterface(server.stdout))
    if ((url = JSON.parse(line).url ?? '') !== '') break;
  const result = {
    resourceType: 'Observation',
    status: 'final',
    subject: problem('').subject,
    code: { text: 'zqfeed' },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: 4.1, unit: 'mmol/L' },
  };
  const headers = { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/fhir+json' };
  const post = async () =>
    (await fetch(`${url}/Observation`, { method: 'POST', headers, body: JSON.stringify(result) })).status;
  await expect.poll(post, { timeout: 60_000, interval: 1_000 }).toBe(201);
  server.kill();

  const chart = doctor.chart({ patient });
  await chart.update(await chart.create(order('15 mg daily')), order('15 mg weekly'));
  const diagnosis = await chart.create(problem('zqdiagnosis'));
  await nurse
    .chart({ patient })
    .addDocument(new File([SCAN], 'scan.tiff', { type: 'image/tiff' }), { title: 'zqscan' });
  await outsider.chart({ patient }).update(diagnosis, problem('zqforeign'));

  const { sdk, backend } = await releasedSdk('0.8.0');
  const { genesisBytes: genesis } = fixture.nodes;
  const init = {
    baseUrl: apiUrl(),
    genesis,
    nodeId: toHex(nurse.nodeId),
    backend,
    keys: structuredClone(nurse.keys),
  };
  const installed = sdk.createClient(init).chart({ patient });
  await installed.create(problem('zqinstalled'));

  expect((await collect()).code).toBe(3);
  const filled = await archive(nurse, 'fill', `--missing=${file('archive', 'missing.csv')}`);
  expect.soft(filled, filled.out).toMatchObject({ code: 0 });
  expect
    .soft(await collect())
    .toMatchObject({ code: 0, out: expect.stringContaining('No version is missing') });
  uncopied.push(toHex((await installed.create(problem('zqunfilled'))).recordId));
});

it('has every version or names it, after new keys, a discharge, the erasure and a restore', async () => {
  const { nodes } = fixture;
  await doctor.chart({ patient }).create(problem('zqoldkeys'));
  doctor = (await doctor.rotation.replaceKeys({ recoveryCode: newRecoveryCode(nodes.backend) })).client;
  const erased = await doctor.chart({ patient }).create(problem('zqnewkeys'));
  await maria.chart().erase(erased);
  await nodes.makeErasable(maria, 'person');
  await maria.chart().erase(erased);
  await whileStopped(['create']);
  uncopied.push(toHex((await doctor.chart({ patient }).create(problem('zqunsaved'), LONG_RETRY)).recordId));
  await doctor.carePeriods.end(patient, ward, LONG_RETRY);
  await maria.erasure.erasePerson(patient, LONG_RETRY);
  await whileStopped(['restore', '--yes'], (dataDir) => {
    for (const part of ['ledger', 'blocks', 'journal', 'accounts'])
      rmSync(join(dataDir, part), { recursive: true, force: true });
  });

  const { code, out, err } = await collect();
  expect(code, out + err).toBe(3);
  expect.soft(missing()).toEqual(expect.arrayContaining(uncopied));
  const own = (name: string) => file('archive', 'patients', account, name);
  const printed = textIn(own('index.html'));
  const kept = 'zqbrowser zqdiagnosis zqearlier zqfeed zqinstalled zqletter zqnewkeys zqoldkeys zqscan'.split(
    ' ',
  );
  const wordsIn = (text: string) => [...new Set(text.match(/zq[a-z]{4,}/g))].toSorted();
  expect.soft(wordsIn(printed)).toEqual(kept);
  expect
    .soft(printed)
    .toMatch(
      /were erased on.*Replaced by.*15 mg daily.*15 mg weekly.*not in this archive.*zqdiagnosis.*Erased from.*zqnewkeys/s,
    );
  const everything = filesIn(file('archive')).map((name) => readFileSync(file('archive', name), 'latin1'));
  expect.soft(everything.join()).not.toMatch(/zqherown|zqforeign/);
  const scans = filesIn(own('files')).filter((name) => name.endsWith('.tiff'));
  expect.soft(scans.map((name) => readFileSync(own(`files/${name}`)).equals(SCAN))).toEqual([true]);
  expect.soft(validationErrors([JSON.parse(textIn(own('fhir.json')))])).toEqual([]);

  const members = [doctor, nurse, feed].map(({ keys }) => toHex(keys.id));
  const anchored: string[] = [];
  for await (const { transactions } of collector.chain.blocks({ from: 1, to: nodes.status('north').height }))
    for (const { kind, sender, body } of transactions.map((wire) => decodeAnyTransaction(wire).transaction))
      if (kind === 'record.anchor' && members.includes(toHex(sender)))
        anchored.push(...body.records.map(({ nonce }) => toHex(recordIdOf(body.patient, sender, nonce))));
  const saved = filesIn(own('versions')).map((name) => name.slice(0, 64));
  expect.soft(anchored).toEqual(expect.arrayContaining([...saved, ...missing()]));
  for (const name of filesIn(nodes.directoryOf('north')))
    expect(readFileSync(join(nodes.directoryOf('north'), name)).includes('zqoldkeys'), name).toBe(false);

  const reader = await fixture.browser.newPage();
  await reader.goto(pathToFileURL(file('archive', 'index.html')).href);
  await reader.getByRole('link', { name: /LIND, Maria/ }).click();
  await reader.getByText('zqletter <b>bold</b>').first().waitFor();
  if (SCREENS) {
    await reader.pdf({ path: join(SCREENS, 'printed.pdf'), format: 'A4' });
    cpSync(file('archive'), join(SCREENS, 'archive'), { recursive: true });
  }
  const reason = ['--reason=Lost with the disk', `--patient=${account}`];
  expect((await phr(['archive', 'acknowledge', `--out=${file('archive')}`, ...reason])).code).toBe(0);
  expect.soft(await collect()).toMatchObject({
    code: 0,
    out: expect.stringContaining('missing and acknowledged'),
  });
  expect(fixture.complaints).toEqual([]);
});
