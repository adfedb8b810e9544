import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { derivePersonKeys, sha256, utf8, type PersonKeys } from '#crypto';
import { decodeBlock } from '#consensus';
import {
  decodeGenesis,
  decodeTransaction,
  readRecoverySharing,
  readSharing,
  stateKeys,
  type TransactionKind,
} from '#consensus/ledger';
import { createClient, type PhrClient } from '#client/sdk';
import { openLedgerStore } from '#storage';
import { addNode, voteUntilDecided } from '../../../scripts/devnet/commands/add-node.ts';
import { nodeFiles } from '../../../scripts/devnet/processes/spawn.ts';
import { stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { inspectNodes } from '../../../scripts/devnet/processes/readiness.ts';
import { seededPersonRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { startDevnet } from '../../../scripts/devnet/commands/up.ts';
import { openRaceFixture, type RaceFixture } from '../../e2e/support/revocation-race-fixture.ts';

/**
 * Measures how long a network of local node processes takes to reshare grants and deposits:
 *
 * node tests/bench/network/resharing.ts [grants, default 100] [deposits, default 10, even]
 *
 * One patient gives grants to one delegate in sequence, which is also the baseline, and several patients make
 * deposits. A fifth institution then joins, and the first one leaves. Times are block times, from the last
 * block before the change to the one in which the last grant or deposit has its new holders.
 */
const GRANTS = Number(process.argv[2] ?? 100);
const DEPOSITS = Number(process.argv[3] ?? 10);
const HOME = 'north';
const STAYS = 'east';
const WITHIN_MS = 1_200_000;
const LOOK_MS = 3_000;

const dataDir = mkdtempSync(join(tmpdir(), 'phr-bench-resharing-'));
const plan = planDevnet({ seed: 'resharing', nodes: 4, basePort: await findFreeBasePort(5, 23_000) });
const { signal } = new AbortController();
const io = { out: () => undefined, signal };
const say = (text: string): void => void process.stdout.write(`${text}\n`);
// Ignore a closed pipe (`| head`), so that the nodes are still stopped.
process.stdout.on('error', () => undefined);
const load = (): string =>
  loadavg()
    .map((one) => one.toFixed(1))
    .join(' ');

function p50(samples: readonly number[]): number {
  const sorted = samples.toSorted((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

/**
 * Creates a client connected to a node, with keys from the plan or derived from a name. The client does not
 * ask for confirmation of membership changes.
 */
async function clientAt(fixture: RaceFixture, name: string, keys: PersonKeys): Promise<PhrClient> {
  const view = (await inspectNodes(dataDir)).find(({ node }) => node.name === name);
  if (view?.answers !== true) throw new Error(`${name} does not answer`);
  return createClient({
    baseUrl: view.node.apiUrl,
    genesis: fixture.genesis,
    nodeId: view.status.node,
    backend: fixture.backend,
    keys,
    clock: { now: () => decodeGenesis(fixture.genesis).timeMs },
  });
}

const administrator = (fixture: RaceFixture, name: string): PersonKeys =>
  derivePersonKeys(fixture.backend, seededPersonRoot(plan.seed, name));

async function makeGrants({ maria, bob }: RaceFixture): Promise<void> {
  for (let i = 0; i < GRANTS; i++) {
    await maria.at(HOME).sharing.grant({
      patient: maria.keys.id,
      delegate: bob.keys.id,
      categories: ['vital-signs'],
      months: ['2026-11'],
      purpose: 'TREAT',
      expiresAtMs: Date.now() + 86_400_000,
    });
  }
}

/** Makes half of the deposits for emergencies and half for recoveries. */
async function makeDeposits(fixture: RaceFixture): Promise<Uint8Array[]> {
  const patients: Uint8Array[] = [];
  for (let i = 0; i < DEPOSITS / 2; i++) {
    const keys = derivePersonKeys(fixture.backend, sha256(utf8(`depositor ${i}`)));
    const client = await clientAt(fixture, HOME, keys);
    await client.people.register({ role: 'patient', home: client.nodeId });
    for (const which of [1, 2]) {
      const approver = await clientAt(fixture, HOME, administrator(fixture, `${HOME}-admin-${which}`));
      if ((await approver.people.approve(keys.id)).remaining === 0) break;
    }
    await client.emergencies.optIn({ patient: keys.id });
    await client.recoveries.deposit({ passphrase: null });
    patients.push(keys.id);
  }
  return patients;
}

/**
 * Waits until all grants and deposits are in this epoch, and returns the heights at which their shares took
 * effect.
 */
async function settled(
  fixture: RaceFixture,
  patients: readonly Uint8Array[],
  epoch: number,
): Promise<number[]> {
  const { maria, bob } = fixture;
  const keys = patients.flatMap((id) => [stateKeys.sharing(id), stateKeys.recoverySharing(id)]);
  const endMs = performance.now() + WITHIN_MS;
  for (;;) {
    const grants = await maria.at(STAYS).sharing.grantsOf(maria.keys.id);
    const { get } = await bob.at(STAYS).read(keys);
    const deposits = patients.flatMap((id) => [readSharing(get, id), readRecoverySharing(get, id)]);
    const all = [...grants, ...deposits.flatMap((one) => one ?? [])];
    if (all.every((one) => one.epoch === epoch)) return all.map((one) => one.sharesHeight);
    if (performance.now() > endMs) throw new Error(`not all of epoch ${epoch} within ${WITHIN_MS / 1000} s`);
    // Pause between polls, because polling also uses the node's CPU.
    await delay(LOOK_MS);
  }
}

interface Change {
  readonly what: string;
  readonly fromHeight: number;
  readonly heights: readonly number[];
  readonly load: string;
}

async function firstLeaves(fixture: RaceFixture): Promise<number> {
  const voters: PhrClient[] = [];
  for (const home of ['east', 'south', 'west', 'n5'])
    for (const which of [1, 2])
      voters.push(await clientAt(fixture, home, administrator(fixture, `${home}-admin-${which}`)));
  const [first] = voters;
  if (first === undefined) throw new Error('no voter');
  const { members } = await first.consortium.view();
  const institution = members.find(({ name }) => name === HOME)?.id ?? new Uint8Array();
  const { height } = await first.head();
  const { hash } = await first.consortium.remove({ institution, fromHeight: height + 10 });
  return await voteUntilDecided(voters, hash, signal);
}

/** Reads each block's time, and each transaction's size by kind, from the ledger of a stopped node. */
function readLedger(): {
  timeMs: Map<number, number>;
  sent: { height: number; kind: TransactionKind; bytes: number }[];
} {
  const store = openLedgerStore(join(nodeFiles(dataDir, STAYS).data, 'ledger'));
  const timeMs = new Map<number, number>();
  const sent: { height: number; kind: TransactionKind; bytes: number }[] = [];
  for (let height = 1; ; height++) {
    const held = store.blockAt(height);
    if (held === undefined) break;
    const { header, transactions } = decodeBlock(held.block);
    timeMs.set(height, header.time);
    for (const wire of transactions)
      sent.push({ height, kind: decodeTransaction(wire).transaction.kind, bytes: wire.length });
  }
  store.close();
  return { timeMs, sent };
}

async function run(): Promise<void> {
  await startDevnet(dataDir, plan, { fresh: true, io });
  const fixture = await openRaceFixture(dataDir, plan);
  say(
    `four node processes, ${GRANTS} grants and ${DEPOSITS} deposits, Node ${process.version}, load ${load()}`,
  );
  // Connect before the change, so that these clients have no membership change to confirm.
  for (const person of [fixture.maria, fixture.bob]) await person.at(STAYS).head();
  await makeGrants(fixture);
  const patients = await makeDeposits(fixture);
  const changes: Change[] = [];
  const loadBefore = load();
  const joined = await addNode(dataDir, { io });
  changes.push({
    what: 'a fifth joins',
    fromHeight: joined.fromHeight,
    heights: await settled(fixture, patients, 1),
    load: `${loadBefore} before, ${load()} after`,
  });
  const loadBetween = load();
  const left = await firstLeaves(fixture);
  changes.push({
    what: 'the first leaves',
    fromHeight: left,
    heights: await settled(fixture, patients, 2),
    load: `${loadBetween} before, ${load()} after`,
  });
  await stopNodes(dataDir);
  report(changes);
}

function report(changes: readonly Change[]): void {
  const { timeMs, sent } = readLedger();
  const at = (height: number): number => timeMs.get(height) ?? Number.NaN;
  const bytesOf = (list: readonly { bytes: number }[]): number =>
    list.reduce((sum, { bytes }) => sum + bytes, 0);
  const grants = sent.filter(({ kind }) => kind === 'grant.create');
  const [first, last] = [grants.at(-GRANTS)?.height ?? 0, grants.at(-1)?.height ?? 0];
  const plainMs = (at(last) - at(first)) / (GRANTS - 1);
  const plainBytes = bytesOf(grants) / grants.length;
  say(`plain grants, one after the other: ${plainMs.toFixed(0)} ms and ${plainBytes.toFixed(0)} bytes each`);
  for (const { what, fromHeight, heights, load: loads } of changes) {
    const begunMs = at(fromHeight - 1);
    const end = Math.max(...heights);
    const afterMs = heights.map((height) => at(height) - begunMs);
    const totalMs = Math.max(...afterMs);
    const parts = sent.filter(
      ({ height, kind }) => height >= fromHeight && height <= end && kind.startsWith('reshare.'),
    );
    const deals = parts.filter(({ kind }) => kind === 'reshare.deal');
    const confirms = parts.filter(({ kind }) => kind === 'reshare.confirm');
    const each = totalMs / heights.length;
    const eachBytes = bytesOf(parts) / heights.length;
    say(`${what} (load ${loads}): ${heights.length} grants and deposits in ${(totalMs / 1000).toFixed(1)} s`);
    say(`  p50 has its new holders after ${(p50(afterMs) / 1000).toFixed(1)} s; ${each.toFixed(0)} ms each`);
    say(
      `  of a plain grant's time ${(each / plainMs).toFixed(2)}, of its bytes ${(eachBytes / plainBytes).toFixed(1)}`,
    );
    say(`  ledger: ${bytesOf(parts)} bytes, ${eachBytes.toFixed(0)} each; blocks ${end - fromHeight + 1}`);
    say(`  ${deals.length} deals of ${(bytesOf(deals) / deals.length).toFixed(0)} bytes,`);
    say(`  ${confirms.length} confirmations of ${(bytesOf(confirms) / confirms.length).toFixed(0)} bytes`);
  }
}

try {
  await run();
} finally {
  await stopNodes(dataDir).catch(() => undefined);
  rmSync(dataDir, { recursive: true, force: true });
}
