/**
 * Runs the commands of docs/PILOT.md from the packed file up to a network of four, with all clinics on loopback and
 * without root; systemd.long.test.ts runs the founding as written. The SDK stands in for the steps on the pages.
 */
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createConnection } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { connect, createAccount, type NodeStatus, type PhrClient } from '#client';
import { finishCheck, listUntagged } from '../../dashboard/app/worker/administrator/untagged.ts';
import { foundTeam } from '../../scripts/devnet/found-team.ts';
import { benchWorkerContext } from '../bench/dashboard/worker-context.ts';
import { chartAt, identityAt } from '../unit/cli/practice-export.ts';
import { ROOT, UserShell } from './support/installed-package.ts';
import { OperatorShell } from './support/operator-shell.ts';

const PAGE = readFileSync(join(ROOT, 'docs', 'PILOT.md'), 'utf8');
const CLINICS = ['north', 'east', 'south', 'west'];
const FIRST_PORT = 25_460;
const STEP = { timeout: 600_000 };
const WAIT = { timeout: 180_000, interval: 500 };
const START = 'phr start --config node/config.json';
/** The lines that only prepare a real machine. */
const SYSTEM_LINE = /^sudo (?:useradd|mount|chown|install .*\/etc\/systemd)/;
const PASSPHRASE = 'nine lanterns by the river';
const MARIA = { familyName: 'Keller', givenNames: 'maria', birthDate: '1961-04-12' };

const backend = await createNativeBackend();
const scratch = mkdtempSync(join(tmpdir(), 'phr-e2e-pilot-'));
const shells = new Map<string, OperatorShell>();
const recoveryCodes = new Map(CLINICS.map((name) => [name, [] as string[]]));
/** The values of the page's upper-case words. */
const words: Record<string, string> = {
  TIME: new Date(Date.now() - 60_000).toISOString().replace(/\.\d+/, ''),
  DRIVE: 'drive',
  SYSTEM: 'urn:old',
};
let maria: PhrClient, bob: PhrClient;
let grant: Uint8Array;
let hasFailed = false;

const shellOf = (name: string) => shells.get(name)!;
const portOf = (name: string) => FIRST_PORT + 10 * CLINICS.indexOf(name);
const urlOf = (name: string) => `http://127.0.0.1:${portOf(name) + 1}`;
const nodeOf = (name: string) => ({
  node: urlOf(name),
  genesis: shellOf(name).read('node/genesis.cbor'),
  backend,
});
const statusOf = async (name: string) =>
  (await (await fetch(`${urlOf(name)}/api/v1/status/details`)).json()) as NodeStatus;
const printedStatus = async (name: string) =>
  (await shellOf(name).run('phr status --config node/config.json')).out.replaceAll(/\s+/g, ' ');
const signIn = (name: string, at: string) =>
  connect({ ...nodeOf(at), unlock: { kind: 'passphrase', name, passphrase: PASSPHRASE } });
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });

function configure(name: string, settings: object): void {
  const config = JSON.parse(String(shellOf(name).read('node/config.json'))) as object;
  shellOf(name).write('node/config.json', JSON.stringify({ ...config, ...settings }));
}

/** Sends a public file from one clinic to another. */
const send = (file: string, from: string, to: string): void =>
  shellOf(to).write(file, shellOf(from).read(file));

/** Moves a line into the operator's own folder, where it needs no other user. */
const withoutRoot = (line: string): string =>
  line
    .replace(/^sudo systemctl enable.*/, START)
    .replace(/^sudo (?:-u phr )?/, '')
    .replace(' -o phr ', ' ')
    .replace('npm install -g', '$& --prefix .local')
    .replaceAll('/var/lib/phr/node', 'node')
    .replaceAll('/var/lib/phr', 'service')
    .replaceAll('/mnt/phr', 'mnt');

/** Fills in a line's placeholders and prompts, and gives the clinic its own ports. */
function commandAt(name: string, line: string): string {
  // An installation is slow and large, so the others use north's.
  if (line.includes('npm install') && name !== 'north') return 'ln -s ../north/.local .local';
  const values: Record<string, string> = { ...words, NAME: name, ADDRESS: '127.0.0.1' };
  return line
    .replaceAll(/\b[A-Z]+\b/g, (word) => values[word] ?? word)
    .replace('http://localhost:7401', urlOf(name))
    .replace(/^phr setup/, `$& --port ${portOf(name)} --api-port ${portOf(name) + 1}`)
    .replace(/^phr .*\.keystore.*/, '$& --passphrase-file passphrase');
}

/** Runs a line that must succeed, and returns its output. */
async function outputOf(name: string, line: string): Promise<string> {
  const { code, out, err } = await shellOf(name).run(line);
  expect(code, `${name}: ${line}\n${out}${err}`).toBe(0);
  return out;
}

async function run(name: string, line: string): Promise<void> {
  const command = commandAt(name, line);
  if (line === START) return shellOf(name).start(command);
  if (line.startsWith('phr status'))
    await expect.poll(() => statusOf(name), WAIT).toMatchObject({ isReady: true });
  const out = await outputOf(name, command);
  if (line.startsWith('phr keys')) recoveryCodes.get(name)!.push(/recovery code\s+(.+)/.exec(out)![1]!);
  if (line.startsWith('phr setup')) configure(name, { listen: [`/ip4/127.0.0.1/tcp/${portOf(name)}`] });
  if (line.startsWith('phr member apply')) words['FINGERPRINT'] = /fingerprint\s+(\S+)/.exec(out)![1]!;
  if (line.startsWith('phr member admit')) words['PROPOSAL'] = /\b[0-9a-f]{64}\b/.exec(out)![0];
  if (line.includes('--peers')) configure(words['NEWCOMER']!, { peers: JSON.parse(out) as unknown });
}

/** Runs a section's blocks, each at the clinics that play the role after its `sh`. */
async function follow(heading: string, roles: Record<string, string[]>, runLine = run): Promise<void> {
  const section = PAGE.split(/^## /m).find((text) => text.startsWith(heading))!;
  for (const [, role, block] of section.matchAll(/```sh (\w+)\n([^`]+)\n```/g))
    for (const name of roles[role!]!)
      for (const line of block!.split('\n'))
        if (!SYSTEM_LINE.test(line)) await runLine(name, withoutRoot(line));
}

/** Signs a clinic's administrators in, and publishes its identity key as their home page does. */
async function administratorsOf(name: string): Promise<PhrClient[]> {
  const administrators = await Promise.all(
    recoveryCodes
      .get(name)!
      .map((code) => connect({ ...nodeOf(name), unlock: { kind: 'recovery-code', code } })),
  );
  await administrators[0]!.identities.ensureKey();
  return administrators;
}

async function register(name: string, role: 'patient' | 'doctor' | 'staff', at: string): Promise<PhrClient> {
  const profile = { family: MARIA.familyName, given: name, birthDate: MARIA.birthDate };
  const credential = { name, passphrase: PASSPHRASE };
  return (await createAccount({ ...nodeOf(at), role, profile, credential })).client;
}

beforeAll(async () => {
  const builder = new UserShell();
  await builder.packCheckout();
  const [packed] = readdirSync(builder.folder);
  const registry = (await builder.run('npm config get registry')).trim();
  chmodSync(scratch, 0o755);
  for (const name of CLINICS) {
    const shell = new OperatorShell(join(scratch, name), {
      npm_config_registry: registry,
      npm_config_audit: 'false',
      NODE_COMPILE_CACHE: join(scratch, 'north', '.compiled'),
    });
    shells.set(name, shell);
    shell.write(packed!, readFileSync(join(builder.folder, packed!)));
    shell.write('passphrase', PASSPHRASE);
    await shell.run('mkdir service');
    await shell.run('export PATH="$HOME/.local/bin:$PATH"');
  }
  builder.remove();
}, STEP.timeout);

beforeEach(({ skip, onTestFailed }) => {
  skip(hasFailed);
  onTestFailed(() => void (hasFailed = true));
});

afterAll(async () => {
  await Promise.all([...shells.values()].map((shell) => shell.stop()));
  if (!hasFailed) rmSync(scratch, { recursive: true, force: true });
});

/** Starts east with a genesis of another time, and puts the agreed one back once both sides have named the cause. */
async function startWithOtherGenesis(): Promise<void> {
  const east = shellOf('east');
  const agreed = east.read('node/genesis.cbor');
  await run(
    'east',
    'phr genesis --pilot --network meridian --time 2026-01-01T00:00:00Z --out other north.json east.json',
  );
  east.write('node/genesis.cbor', east.read('other'));
  east.start(START);
  for (const [name, other] of [
    ['north', 'east'],
    ['east', 'north'],
  ] as const) {
    await expect
      .poll(async () => (await statusOf(name)).validators.some((one) => one.hasOtherGenesis), WAIT)
      .toBe(true);
    expect(await printedStatus(name)).toMatch(new RegExp(`condition stopped.* ${other} has another genesis`));
  }
  await east.stop();
  await run('east', 'mv node/data other-data');
  east.write('node/genesis.cbor', agreed);
}

it('two clinics found a pilot, after one has started with the wrong genesis', STEP, async () => {
  const members = CLINICS.slice(0, 2);
  expect((await shellOf('north').run('id -u')).out).toMatch(/^[1-9]/);
  await follow('Set up each clinic', { each: members });
  send('north.json', 'north', 'east');
  send('east.json', 'east', 'north');
  await follow('Found the pilot', { members });
  await follow('Start the node', { each: members, check: members }, async (name, line) => {
    if (name === 'east' && line === START) await startWithOtherGenesis();
    await run(name, line);
  });
  expect(await printedStatus('north')).toContain('It tolerates no dishonest member');
});

it('a patient of one clinic shares a record with a doctor of the other', STEP, async () => {
  const [[north], east] = [await administratorsOf('north'), await administratorsOf('east')];
  maria = await register('maria', 'patient', 'north');
  await north!.people.approve(maria.keys.id);
  bob = await register('bob', 'doctor', 'east');
  for (const administrator of east) await administrator.people.approve(bob.keys.id);
  await maria.chart().create(allergy('Penicillin'));
  const expiresAtMs = Date.now() + 86_400_000;
  ({ grant } = await maria.chart().share({ delegate: bob.keys.id, categories: ['allergy'], expiresAtMs }));
  expect((await bob.chart({ grant }).search()).entries).toHaveLength(1);
});

it('a practice gets a team, its patients and a feed, and shares a chart', STEP, async () => {
  const [shell, office] = [shellOf('north'), await administratorsOf('north')];
  const [lead, partner, feed] = [
    await register('lead', 'doctor', 'north'),
    await register('partner', 'doctor', 'north'),
    await register('feed', 'staff', 'north'),
  ];
  for (const { keys } of [lead, partner, feed])
    for (const administrator of office) await administrator.people.approve(keys.id);
  const team = await foundTeam('Practice', office, [lead, partner], {});
  await lead.teams.addMembers(team, [feed.keys.id], { job: 'program' });
  words['TEAM'] = 'Practice';
  await shell.run('mkdir export');
  const entry = chartAt(0).map((resource) => ({ resource }));
  shell.write('export/0.json', JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }));
  shell.write('code', lead.account.recoveryCode());
  await follow('Bring in its patients', { lead: ['north'] });
  const [{ patient }] = (await partner.roster.list(team)).entries;
  expect((await bob.identities.find(identityAt(0))).matches).toMatchObject([{ person: patient }]);

  shell.write('code', feed.account.recoveryCode());
  // The node also takes the port after its API's.
  const port = portOf('north') + 3;
  await follow('Connect the laboratory', { feed: ['north'] }, async (name, line) => {
    if (!line.startsWith('phr fhir')) return await run(name, line);
    shell.start(`${commandAt(name, line).replace('2575', String(port))} --port ${port + 1}`);
  });
  await expect.poll(() => String(shell.read('output.log')), WAIT).toContain(String(port));
  const now = `${new Date().toISOString().replaceAll(/\D/g, '').slice(0, 14)}+0000`;
  const segments = [
    `MSH|^~\\&|LAB|NORTH|PHR|NORTH|${now}||ORU^R01|K1|P|2.5.1`,
    'PID|1||P-0^^^CLINIC^MR||Lunde^Anna||19400102',
    `OBR|1||K1|2823-3^Potassium^LN|||${now}`,
    'OBX|1|NM|2823-3^Potassium^LN||7.2|mmol/L^^UCUM|3.5-5.1|HH|||F',
  ];
  const socket = createConnection(port, '127.0.0.1');
  socket.write(`\v${segments.join('\r')}\r\u001C\r`);
  expect(String(await once(socket, 'data'))).toContain('MSA|AA');
  socket.destroy();
  const results = async () => (await partner.chart({ patient }).search({ type: 'Observation' })).entries;
  await expect.poll(results, WAIT).toHaveLength(2);

  const terms = { delegate: bob.keys.id, categories: ['allergy'], expiresAtMs: Date.now() + 86_400_000 };
  const shared = await lead.chart({ patient }).share(terms);
  expect((await bob.chart({ grant: shared.grant }).search()).entries).toHaveLength(1);
});

it.each(['south', 'west'])('%s joins', STEP, async (name) => {
  const size = CLINICS.indexOf(name);
  words['NEWCOMER'] = name;
  await follow('Set up each clinic', { each: [name] });
  send('genesis.cbor', 'north', name);
  const members = CLINICS.slice(0, size);
  const roles = { newcomer: [name], members, north: ['north'], others: members.slice(1) };
  await follow('Grow to four', roles, async (at, line) => {
    if (line.startsWith('phr member admit')) send('application.json', name, at);
    await run(at, line);
  });
  await follow('Start the node', { each: [name], check: [] });
  // An idle network would take a minute for each of the remaining blocks.
  for (let i = 0; (await statusOf('north')).validators.length === size; i++)
    await maria.chart().create({ resourceType: 'Procedure', code: { text: `Dressing ${name} ${i}` } });
  await expect.poll(() => statusOf(name), WAIT).toMatchObject({ isReady: true, voting: size + 1 });
  await administratorsOf(name);
});

it('the status warns until everything from the pilot is renewed', STEP, async () => {
  const pilotAt = (name: string) => async () => (await statusOf(name)).pilot;
  await expect.poll(pilotAt('north'), WAIT).toEqual({ pending: ['names'], passphrases: 1 });
  expect(await printedStatus('north')).toMatch(/cannot spare a member yet.*network key 2/);
  await signIn('maria', 'north');
  await expect(signIn('bob', 'east')).rejects.toMatchObject({ reason: 'second-factor-required' });
  const office = benchWorkerContext((await administratorsOf('north'))[0]!, 'administrator');
  for (const row of (await listUntagged(office)).rows) await finishCheck(office, row);
  for (const name of CLINICS) await expect.poll(pilotAt(name), WAIT).toEqual({ pending: [], passphrases: 0 });
  await follow('Finish the growth', { members: CLINICS });
  expect(await printedStatus('north')).not.toContain('cannot spare');
});

async function startAndWait(name: string): Promise<void> {
  shellOf(name).start(START);
  await expect.poll(() => statusOf(name), WAIT).toMatchObject({ isReady: true, voting: CLINICS.length });
}

it('with a second factor, a stand-in and an archive, north loses its disk but no entry', STEP, async () => {
  const [alice, omar] = [
    await register('alice', 'doctor', 'north'),
    await register('omar', 'doctor', 'north'),
  ];
  const [first, second] = await administratorsOf('north');
  for (const { keys } of [alice, omar])
    for (const administrator of [first!, second!]) await administrator.people.approve(keys.id);
  const ward = await foundTeam('Ward 4', [first!, second!], [alice, omar], {});
  const [patient, team] = [maria.keys.id, toHex(ward)];
  await maria.carePeriods.open({ patient, team: ward });
  const code = alice.account.recoveryCode();
  shellOf('north').write('code', code);
  const aliceAt = async (name: string) =>
    (await connect({ ...nodeOf(name), unlock: { kind: 'recovery-code', code } })).chart({ patient });
  const problem = (text: string) => ({ resourceType: 'Condition', code: { text } });
  const archive = (words: string) => outputOf('north', `phr archive ${words} --recovery-code-file code`);

  for (const [name, settings] of Object.entries({
    east: { standsInFor: ['north'] },
    north: { standIn: 'east' },
  })) {
    configure(name, settings);
    await shellOf(name).stop();
    await startAndWait(name);
  }
  await expect.poll(() => printedStatus('north'), WAIT).toContain('east is ready');
  for (const i of [1, 2])
    await run('north', `phr archive name ${team} ${team} --keystore admin-${i}.keystore`);
  await archive(`agree ${team} ${team}`);
  await (await aliceAt('north')).create(problem('Written at home'));
  await run('north', 'phr backup create --config node/config.json --backup mnt/backup/last');

  await shellOf('north').stop();
  await run('north', 'rm -r node/data');
  await expect.poll(() => statusOf('east'), WAIT).toMatchObject({ standsInFor: [{ isActive: true }] });
  // A network that began as a pilot refuses an unknown passphrase with this reason.
  await expect(signIn('alice', 'east')).rejects.toMatchObject({ reason: 'passphrase-upgrade' });
  await (await aliceAt('east')).create(problem('Written at the stand-in'));

  await run('north', 'phr backup restore --config node/config.json --backup mnt/backup/last --yes');
  await startAndWait('north');
  await expect.poll(() => printedStatus('north'), WAIT).toMatch(/copies complete/);
  await expect(signIn('alice', 'north')).rejects.toMatchObject({ reason: 'second-factor-required' });
  expect((await (await aliceAt('north')).search({ type: 'Condition' })).entries).toHaveLength(2);
  expect(await archive(`collect --team ${team} --out archive --stand-in ${urlOf('east')}`)).toContain(
    'No version is missing',
  );
  const page = String(shellOf('north').read(`archive/patients/${toHex(patient)}/index.html`));
  for (const text of ['Written at home', 'Written at the stand-in']) expect(page).toContain(text);
});

it("a pilot's passphrase, record and share work with the other founder switched off", STEP, async () => {
  await shellOf('east').stop();
  const chart = (await signIn('maria', 'north')).chart();
  expect((await chart.search({ type: 'AllergyIntolerance' })).entries).toHaveLength(1);
  const elsewhere = await connect({ ...nodeOf('west'), keys: bob.keys });
  expect((await elsewhere.chart({ grant }).search()).entries).toHaveLength(1);
  await chart.create(allergy('Latex'));
  expect((await chart.search({ type: 'AllergyIntolerance' })).entries).toHaveLength(2);
});
