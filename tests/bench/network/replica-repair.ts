import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as delay } from 'node:timers/promises';
import { deriveNodeKeys, derivePersonKeys, sha256, toHex, utf8, type PersonKeys } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createClient, statusSchema, type NodeStatus, type PhrClient } from '#client/sdk';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { signalNode, startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile, prepareDevnet } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot, seededPersonKeys } from '../../../scripts/devnet/seeded-keys.ts';
import { requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../../scripts/devnet/commands/up.ts';

/**
 * Measures how much nodes write to disk for the data that they store, and how a lost disk is refilled:
 *
 * `node tests/bench/network/replica-repair.ts [seconds of uploads] [records of each]`
 *
 * Linux only: it reads /proc, and keeps the encrypted blocks of half of the nodes in memory, so that their
 * writes show the cost of everything else.
 */
const seconds = Number(process.argv[2] ?? 60);
const TOGETHER = Number(process.argv[3] ?? 8);
const ASK_MS = 20;

const signal = new AbortController().signal;
const scratch = mkdtempSync(join(tmpdir(), 'phr-repair-'));
const memory = mkdtempSync('/dev/shm/phr-repair-');
const dataDir = join(scratch, 'data');
const plan = planDevnet({ seed: 'repair', nodes: 4, basePort: await findFreeBasePort(4, 24_300) });
const backend = await createNativeBackend();
await prepareDevnet(dataDir, plan);
const apart = plan.nodes.slice(2).map(({ name }) => name);
for (const name of apart) {
  const { data } = nodeFiles(dataDir, name);
  mkdirSync(data, { recursive: true, mode: 0o700 });
  mkdirSync(join(memory, name));
  symlinkSync(join(memory, name), join(data, 'blocks'));
}
await startDevnet(dataDir, plan, { fresh: false, io: { out: () => undefined, signal } });
const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));

const idOf = (name: string): Uint8Array => deriveNodeKeys(backend, seededNodeRoot(plan.seed, name)).id;
const mb = (bytes: number): string => (bytes / 1e6).toFixed(1);

function clientAt({ name, apiUrl }: (typeof plan.nodes)[number], keys: PersonKeys): PhrClient {
  return createClient({ baseUrl: apiUrl, genesis, nodeId: toHex(idOf(name)), backend, keys });
}

async function admitted(node: (typeof plan.nodes)[number]): Promise<PhrClient> {
  const patient = clientAt(node, derivePersonKeys(backend, sha256(utf8(node.name))));
  await patient.people.register({ role: 'patient', home: idOf(node.name) });
  for (const name of node.administrators) {
    const administrator = clientAt(node, seededPersonKeys(backend, plan.seed, name));
    if ((await administrator.people.approve(patient.keys.id)).remaining === 0) break;
  }
  return patient;
}

/** The ledger's size: its blocks, and its database including the write-ahead log. */
function bytesOfLedger(directory: string): number {
  const database = new DatabaseSync(join(directory, 'ledger.sqlite'), { readOnly: true, timeout: 5_000 });
  const one = (name: string): number => Number(database.prepare(`PRAGMA ${name}`).get()?.[name]);
  const bytes = one('page_count') * one('page_size');
  database.close();
  const files = readdirSync(directory).filter((name) => name.startsWith('chain-'));
  return files.reduce((sum, name) => sum + statSync(join(directory, name)).size, bytes);
}

/** The disk space used by the files below a directory. */
function bytesIn(directory: string): number {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true });
  return files
    .filter((one) => one.isFile())
    .reduce((sum, { parentPath, name }) => sum + statSync(join(parentPath, name)).blocks * 512, 0);
}

function diskOf(name: string): { written: number; ledger: number; blocks: number } {
  const pid = requireDevnetState(dataDir).processes.get(name)?.pid ?? 0;
  const written = /^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1];
  const data = join(nodeFiles(dataDir, name).directory, 'data');
  return {
    written: Number(written),
    ledger: bytesOfLedger(join(data, 'ledger')),
    blocks: bytesIn(join(data, 'blocks', 'packs')),
  };
}

async function statusOf(url: string): Promise<NodeStatus | undefined> {
  const response = await fetch(`${url}/api/v1/status/details`).catch(() => undefined);
  return response?.ok === true ? statusSchema.parse(await response.json()) : undefined;
}

const [first] = plan.nodes;
if (first === undefined) throw new Error('no node');
const patients = await Promise.all(plan.nodes.map(admitted));
const before = plan.nodes.map(({ name }) => diskOf(name));
const endMs = Date.now() + seconds * 1000;
let records = 0;
await Promise.all(
  patients.map(async (patient) => {
    while (Date.now() < endMs) {
      const some = Array.from({ length: TOGETHER }, () => ({
        resource: utf8(JSON.stringify({ resourceType: 'Observation', note: toHex(backend.random(350)) })),
        category: 'vital-signs',
        month: '2026-11',
        keywords: ['loinc:8867-4', 'heart', 'rate'],
      }));
      await patient.records.upload({ patient: patient.keys.id, records: some });
      records += TOGETHER;
    }
  }),
);
console.log(`${records} records`);
for (const [i, { name }] of plan.nodes.entries()) {
  const after = diskOf(name);
  const [written, ledger, blocks] = (['written', 'ledger', 'blocks'] as const).map(
    (k) => after[k] - (before[i]?.[k] ?? 0),
  ) as [number, number, number];
  const sealed = apart.includes(name) ? 'sealed blocks apart' : `${mb(blocks)} MB of sealed blocks`;
  console.log(
    `${name}: ${mb(written)} MB written, ${(written / records / 1000).toFixed(1)} kB a record, for ${mb(ledger)} MB of ledger, ${sealed}: ${(written / (ledger + (apart.includes(name) ? 0 : blocks))).toFixed(1)} times`,
  );
}

const headHeight = (await statusOf(first.apiUrl))?.height ?? 0;
await signalNode(dataDir, first.name, 'SIGKILL');
rmSync(join(nodeFiles(dataDir, first.name).directory, 'data'), { recursive: true });
startDevnetNode(dataDir, first.name);
const startMs = performance.now();
const answers: number[] = [];
let ledgerMs: number | undefined;
for (let isWhole = false; !isWhole;) {
  const askedMs = performance.now();
  const status = await statusOf(first.apiUrl);
  if (status !== undefined) answers.push(performance.now() - askedMs);
  const { copies, height = 0 } = status ?? {};
  if (height >= headHeight) ledgerMs ??= performance.now() - startMs;
  isWhole = copies?.records === records && copies.short + (copies.attachments ?? 0) === 0;
  await delay(ASK_MS);
}
answers.sort((a, b) => a - b);
const at = (share: number): string => (answers[Math.floor((answers.length - 1) * share)] ?? 0).toFixed(0);
console.log(
  `without its ledger a node has all ${headHeight} blocks after ${((ledgerMs ?? 0) / 1000).toFixed(1)} s: ${((records / (ledgerMs ?? 0)) * 1000).toFixed(0)} records a second`,
);
console.log(`an empty disk is whole after ${((performance.now() - startMs) / 1000).toFixed(0)} s`);
console.log(
  `meanwhile ${answers.length} answers: median ${at(0.5)} ms, 99 % ${at(0.99)} ms, longest ${at(1)} ms`,
);
await stopNodes(dataDir);
for (const directory of [scratch, memory]) rmSync(directory, { recursive: true, force: true });
process.exit(0);
