/**
 * One patient's stay, as docs/INTEGRATION.md describes it, while messages about other people pass through (Linux only):
 *
 *   node tests/bench/client/hl7-first-day.ts [messages, default 100000]
 *
 * The server's command and the patient's messages are taken from that guide and run by bash, so `mllp_send` must be
 * installed and the guide's ports free. The four nodes are real. The desk and the doctor make the calls of the pages' worker,
 * without a browser.
 */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { loadavg } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { toHex } from '#crypto';
import { getWorklist } from '../../../dashboard/app/worker/alerts/worklist.ts';
import { listArrivals } from '../../../dashboard/app/worker/desk/arrivals.ts';
import { NODE_ENTRY, ROOT } from '../../../scripts/devnet/entry-points.ts';
import { addStaff, foundTeam } from '../../../scripts/devnet/found-team.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { FourNodes } from '../../e2e/support/four-nodes.ts';
import { hl7Time, message, msh, obr, obx, pid, segment } from '../../unit/hl7/messages.ts';
import { benchWorkerContext } from '../dashboard/worker-context.ts';

const MESSAGES = Number(process.argv[2] ?? 100_000);
const MESSAGES_PER_PERSON = 10;
const PASSPHRASE = 'the passphrase of a benchmark';
const STEP_MS_MAX = 120_000;
const MS_PER_TICK = 10;
const PANEL = [
  { 3: '2951-2^Sodium^LN', 5: '140' },
  { 3: '2075-0^Chloride^LN', 5: '102' },
  { 3: '2345-7^Glucose^LN', 5: '5.2' },
  { 3: '2160-0^Creatinine^LN', 5: '80', 6: 'umol/L' },
];

const guide = readFileSync(join(ROOT, 'docs/INTEGRATION.md'), 'utf8');
const blockWith = (text: string): string =>
  [...guide.matchAll(/```sh\n([^`]*)```/g)].find(([block]) => block.includes(text))?.[1] ??
  assert.fail(`INTEGRATION.md has no command with ${text}`);

/**
 * Builds a message about an unrelated person. Each person is admitted elsewhere, has a panel and seven single
 * results, and is discharged. One message in 100 is critical.
 */
function aboutSomebodyElse(i: number): string {
  const [person, step, now] = [
    Math.floor(i / MESSAGES_PER_PERSON),
    i % MESSAGES_PER_PERSON,
    hl7Time(Date.now()),
  ];
  const event = { 0: 'ADT^A01', [MESSAGES_PER_PERSON - 1]: 'ADT^A03' }[step];
  const born = hl7Time(Date.UTC(1940, 0, person % 25_000)).slice(0, 8);
  const head = [
    msh({ 3: event ? 'PAS' : 'LAB', 4: 'NORTH', 7: `${now}+0000`, 9: event ?? 'ORU^R01', 10: `S${i}` }),
    pid('Alex', { 3: `S-${person}^^^CLINIC^MR`, 7: born }),
    segment('PV1', { 2: 'I', 3: `W${person % 30}^1^1`, 19: `S${person}` }),
  ];
  if (event) return message(...head);
  const potassium = i % 100 === 1 ? { 5: '7.1', 8: 'HH' } : {};
  return message(
    ...head,
    obr({ 3: `S${i}`, 7: now }),
    ...[potassium, ...(step === 1 ? PANEL : [])].map((fields) => obx(fields)),
  );
}

/** @returns the seconds until `test` returned a truthy value */
async function secondsUntil(what: string, test: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  while (!(await test())) {
    assert(performance.now() - startMs < STEP_MS_MAX, `timed out: ${what}`);
    await setTimeout(500);
  }
  return Math.round((performance.now() - startMs) / 100) / 10;
}

const nodes = await FourNodes.open('first-day', 28_400);
const cwd = nodes.dataDir;
const [doctor, desk, program] = [
  await nodes.admit('doctor', 'doctor', 'north'),
  await nodes.admit('desk', 'staff', 'north'),
  await nodes.admit('program', 'staff', 'north'),
];
const ward = await foundTeam('Cardiology Ward', nodes.administrators('north'), [doctor], {});
await addStaff(doctor, ward, program, 'program', {});
await addStaff(doctor, ward, desk, 'receptionist', {});
await program.account.addPassphrase({ name: 'ward-feed', passphrase: PASSPHRASE });
mkdirSync(join(cwd, '.devnet'));
writeFileSync(join(cwd, '.devnet/ward-feed.passphrase'), PASSPHRASE, { mode: 0o600 });

const env = {
  PATH: process.env['PATH'],
  HOME: cwd,
  PHR_NORTH_API: nodes.plan.nodes[0]?.apiUrl,
  PHR_GENESIS: genesisFile(cwd),
};
const script = `phr() { exec "${process.execPath}" "${NODE_ENTRY}" "$@"; }\n${blockWith('--hl7-port')}`;
const server = spawn('bash', ['-c', script], { cwd, env, stdio: ['ignore', 'pipe', 'inherit'] });
process.once('exit', () => server.kill());
server.once('exit', () => assert(server.killed, 'the server has stopped'));
const started: { hl7: string; metricsPort: number } = JSON.parse(
  (await once(createInterface(server.stdout), 'line'))[0],
);
const port = started.hl7.split(':')[1];

const proc = (file: string): string => readFileSync(`/proc/${server.pid}/${file}`, 'utf8');
const cpuMs = (): number =>
  /\) (?:\S+ ){11}(\d+) (\d+)/
    .exec(proc('stat'))!
    .slice(1)
    .reduce((sum, ticks) => sum + Number(ticks) * MS_PER_TICK, 0);
const peakMb = (): number => Math.round((Number(/VmHWM:\s*(\d+)/.exec(proc('status'))![1]) * 1024) / 1e6);

async function metric(name: string): Promise<number> {
  const text = await (await fetch(`http://127.0.0.1:${started.metricsPort}/metrics`)).text();
  return Number(new RegExp(`^${name} (.+)`, 'm').exec(text)?.[1]);
}

async function sendFromGuide(file: string): Promise<void> {
  const options = { cwd, env: { ...env, PHR_MLLP_PORT: port } };
  assert.match(
    (await promisify(execFile)('bash', ['-c', blockWith(`> .devnet/${file}`)], options)).stdout,
    /MSA\|AA/,
  );
}

let sent = 0;
async function sendOthers(): Promise<void> {
  const socket = connect(Number(port), '127.0.0.1').setNoDelay();
  const answers = on(socket, 'data');
  for (; sent < MESSAGES; sent += 1) {
    socket.write(`\v${aboutSomebodyElse(sent)}\u001C\r`);
    assert.match(String((await answers.next()).value), /MSA\|AA/);
  }
  socket.destroy();
}

async function afterShare(share: number): Promise<void> {
  const isReached = (): boolean => sent >= share * MESSAGES;
  while (!isReached()) await setTimeout(100);
  console.error(`${sent} messages, peak ${peakMb()} MB`);
}

async function stay() {
  const listed = async () =>
    (await listArrivals(benchWorkerContext(desk, 'staff'), { team: toHex(ward) })).arrivals;
  await afterShare(0.25);
  await sendFromGuide('arrival.hl7');
  const listedSeconds = await secondsUntil('the arrival', async () => (await listed()).length === 1);
  const { family, given, birthDate, sex, number } = (await listed())[0]!;

  await afterShare(0.5);
  const profile = { family, given, birthDate, sex, number };
  const { patient } = await desk.cards.enrol({ profile, team: ward, stay: true, emergency: false });
  const filedSeconds = await secondsUntil(
    'her admission',
    async () => (await metric('phr_hl7_filed_total')) === 1,
  );
  await secondsUntil('an empty list', async () => (await listed()).length === 0);

  await afterShare(0.75);
  const isOnWorklist = async (): Promise<boolean> =>
    JSON.stringify((await getWorklist(benchWorkerContext(doctor))).charts).includes('Potassium');
  assert(!(await isOnWorklist()));
  await sendFromGuide('critical.hl7');
  const worklistSeconds = await secondsUntil('the worklist', isOnWorklist);

  await afterShare(0.9);
  await sendFromGuide('departure.hl7');
  await secondsUntil('her departure', async () => (await metric('phr_hl7_filed_total')) === 3);
  await desk.carePeriods.end(patient, ward);
  assert.deepEqual(await doctor.carePeriods.patients(ward), []);
  return { listedSeconds, filedSeconds, worklistSeconds, sentAtDischarge: sent };
}

const before = { ms: performance.now(), cpuMs: cpuMs(), peakMb: peakMb() };
const [steps] = await Promise.all([stay(), sendOthers()]);
await secondsUntil('parking', async () => (await metric('phr_hl7_queued')) === 0);
assert.deepEqual([await metric('phr_hl7_parked'), await metric('phr_hl7_held_age_seconds')], [MESSAGES, 0]);
const busy = { ms: performance.now() - before.ms, cpuMs: cpuMs() };
await setTimeout(10_000);
console.log({
  messages: MESSAGES,
  ...steps,
  seconds: Math.round(busy.ms / 1000),
  cpuMsPerMessage: (busy.cpuMs - before.cpuMs) / MESSAGES,
  idleCpuMsPerSecond: (cpuMs() - busy.cpuMs) / 10,
  startMb: before.peakMb,
  peakMb: peakMb(),
  inboxMb: Math.round(statSync(join(cwd, '.devnet/ward-feed-inbox/inbox.sqlite')).size / 1e6),
  load: loadavg()[0],
});
server.kill('SIGINT');
await once(server, 'exit');
await nodes.close(false);
