/**
 * Processor time of a night's backup and of a restore, at two sizes ten times apart:
 *
 * `node tests/bench/backup/nights.ts [openings at the smaller size]`
 *
 * Linux only; run `npm run prepare` first. The node is backed up from its first day. It runs
 * without peers, and its records are made up. A restore therefore ends when the node serves the record log of
 * its whole chain, which is what a complete chart waits for.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { DAY_MS } from '#base';
import { deriveNodeKeys, toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { LOG_ANSWER_BYTES_MAX, type NodeStatus } from '#node/api';
import { Connection } from '../../../client/sdk/network/connection.ts';
import { HEAP_FLAGS } from '../../../cli/heap-flags.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { cpuSeconds } from '../network/cpu-time.ts';
import { addOpenings } from './clinic-days.ts';
import type { Usage } from './meter.ts';

const PROGRAM = join(import.meta.dirname, '../../../lib/node/main.js');
/** The folder of the node's copy that is backed up. */
const SOURCE = 'source';
const OPENINGS = Number(process.argv[2] ?? 70);
/** An ordinary day is the same at both sizes; only the history before it differs. */
const DAY_OPENINGS = 14;
/** The interval keeps the backup from counting as late when the clock moves on by a day. */
const FOLLOW = ['follow', '--once', '--interval', '86400'];

using cleanup = new DisposableStack();
const root = cleanup.adopt(mkdtempSync(join(tmpdir(), 'phr-nights-')), (it) =>
  rmSync(it, { recursive: true }),
);
const plan = planDevnet({ seed: 'nights', nodes: 4, basePort: await findFreeBasePort(4, 23_900) });
await prepareDevnet(root, plan);
const { name, apiUrl } = plan.nodes[0]!;
const backend = await createNativeBackend();
const genesis = new Uint8Array(readFileSync(genesisFile(root)));
const dataOf = (folder: string): string => join(root, folder, 'data');
for (const folder of [SOURCE, 'restored']) cpSync(join(root, name), join(root, folder), { recursive: true });
const startMs = Date.now();
let day = 0;

function phr(folder: string, words: string[], aheadMs = 0) {
  const clock = `data:text/javascript,const { now } = Date; Date.now = () => now() + ${aheadMs};`;
  const flags = [
    ...HEAP_FLAGS,
    '--no-warnings',
    '--import',
    join(import.meta.dirname, 'meter.ts'),
    '--import',
    clock,
  ];
  const command = [PROGRAM, ...words, '--config', join(root, folder, 'config.json')];
  const env = { METER_FILE: join(root, 'usage.json'), NODE_COMPILE_CACHE: join(root, 'cache') };
  const child = spawn(process.execPath, [...flags, ...command], {
    env,
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  cleanup.defer(() => void child.kill('SIGKILL'));
  const usage = once(child, 'exit').then(([code]): Usage => {
    if (words[0] !== 'start') assert.equal(code, 0, words.join(' '));
    return JSON.parse(readFileSync(env.METER_FILE, 'utf8'));
  });
  return { child, usage };
}

async function backup(words: string[], target: string, folder = SOURCE): Promise<number> {
  const command = ['backup', ...words, '--backup', join(root, SOURCE, target)];
  // Each command starts at the same time of its day, so that a slow run cannot make the backup late.
  return (await phr(folder, command, startMs + day * DAY_MS - Date.now()).usage).seconds;
}

const status = async (): Promise<NodeStatus> => (await fetch(`${apiUrl}/api/v1/status/details`)).json();

async function until(isDone: () => Promise<unknown>): Promise<void> {
  while (!(await isDone().catch(() => false))) await sleep(500);
}

/** Adds work, lets the node index it and delete what it replaces, and updates the continuous backup. */
async function work(openings: number): Promise<number> {
  const height = await addOpenings({ backend, plan, genesis, dataDir: dataOf(name) }, openings);
  const node = phr(name, ['start']);
  await until(status);
  node.child.kill('SIGUSR2');
  await until(() => status().then(({ copies, indexing }) => copies && !indexing));
  await sleep(3_000);
  node.child.kill();
  console.log(`day ${day}: ${height} blocks; longest stall ${(await node.usage).stallSeconds.toFixed(2)} s`);
  mkdirSync(dataOf(SOURCE), { recursive: true });
  for (const part of ['ledger', 'blocks', 'accounts']) {
    rmSync(join(dataOf(SOURCE), part), { recursive: true, force: true });
    cpSync(join(dataOf(name), part), join(dataOf(SOURCE), part), { recursive: true });
  }
  await backup(FOLLOW, 'continuous');
  return height;
}

/** The daily backup. It is the day's first update, so it also copies the indexes. */
async function night(): Promise<number> {
  const seconds = await backup(['rotate'], 'daily');
  await backup(FOLLOW, 'continuous');
  return seconds;
}

async function restore(): Promise<number> {
  rmSync(dataOf('restored'), { recursive: true, force: true });
  const copying = await backup(['restore', '--yes'], 'continuous', 'restored');
  const node = phr('restored', ['start']);
  await until(status);
  const keys = seededPersonKeys(backend, plan.seed, 'patient 0');
  const nodeId = toHex(deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)).id);
  const { api, session } = new Connection({ baseUrl: apiUrl, genesis, nodeId, backend, keys });
  await session.signIn();
  const json = { patient: toHex(keys.id), lanes: [{ writer: toHex(keys.id), from: 0, to: 100 }] };
  await until(() => api.bytes({ method: 'POST', path: '/log', json }, LOG_ANSWER_BYTES_MAX, {}));
  const starting = cpuSeconds(node.child.pid!);
  node.child.kill();
  await node.usage;
  return copying + starting;
}

async function report(what: string, measure: () => Promise<number>): Promise<number> {
  const seconds = await measure();
  console.log(`  ${what}: ${seconds.toFixed(1)} s`);
  return seconds;
}

/** The second night is measured, since the first also takes in the new history. The node dies a day later. */
async function measureAfter(openings: number) {
  await work(openings - DAY_OPENINGS);
  day += 1;
  await report('first night', night);
  day += 1;
  const nightly = await report('night', night);
  const height = await work(DAY_OPENINGS);
  return { height, night: nightly, restore: await report('restore', restore) };
}

await work(0);
const [small, large] = [await measureAfter(OPENINGS), await measureAfter(9 * OPENINGS)];
for (const job of ['night', 'restore'] as const) {
  const addedMs = (1000 * (large[job] - small[job])) / (large.height - small.height);
  console.log(`${job}: each block adds ${addedMs.toFixed(2)} ms`);
}
