/**
 * Benchmarks a real network of local node processes: start-up time, committed transactions per second,
 * latency and processor time with 1 and 64 outstanding, batch anchors, proven reads among their postings, and
 * a node's memory.
 *
 * Run: `node tests/bench/network/throughput.ts [seconds for each load, default 15] [nodes, default 4] [first
 * port]`
 *
 * If etcd is installed (Debian: `apt-get install etcd-server`), a cluster of the same size gets the same
 * loads in the same run, with values as large as our transactions, spread over all members. Raft trusts its
 * members and checks no signatures: a majority acknowledges, and none may lie. Here three of four nodes sign
 * every block, one may lie, and each node verifies every transaction.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  deriveNodeKeys,
  DOMAIN,
  hash,
  linkOf,
  recordIdOf,
  SEARCH_TAG_BYTES,
  SHORT_TAG_BYTES,
  signTagged,
  utf8,
} from '#crypto';
import { faultBound } from '#consensus';
import { stateKeys, storedHashOf } from '#consensus/ledger';
import { statusSchema } from '#client/sdk';
import { stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { seededNodeRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { readDevnetState } from '../../../scripts/devnet/state-file.ts';
import { startDevnet } from '../../../scripts/devnet/commands/up.ts';
import { admitPatients, backend, type TransactionSender } from '../../e2e/support/transaction-sender.ts';
import { EtcdCluster, etcdVersion } from './etcd.ts';
import { leanFetch } from './lean-fetch.ts';
import { devnetCpuSeconds } from './cpu-time.ts';

const SECONDS = Number(process.argv[2] ?? 15);
const NODES = Number(process.argv[3] ?? 4);
const FIRST_PORT = Number(process.argv[4] ?? 20_000);
const SENDERS = 64;
/**
 * Unmeasured rounds of each load. Nodes run for months, so their hot code is normally compiled. etcd gets the
 * same warm-up.
 */
const WARM_ROUNDS = 2;
/**
 * The length of each system's turn. A shared machine's speed varies by a third from minute to minute, so the
 * runs of our nodes and etcd are interleaved.
 */
const TURN_SECONDS = 3;
const RECORDS = 64;
const TAGS = 8;
const SEED = 'bench';
const dataDir = mkdtempSync(join(tmpdir(), 'phr-bench-'));
const plan = planDevnet({
  seed: SEED,
  nodes: NODES,
  basePort: await findFreeBasePort(NODES, FIRST_PORT),
});
const say = (text: string): void => void process.stdout.write(`${text}\n`);
// Ignore a closed pipe (`| head`), so that the nodes are still stopped.
process.stdout.on('error', () => undefined);

const quantile = (times: number[], q: number): number =>
  times.toSorted((a, b) => a - b)[Math.floor(times.length * q)] ?? Number.NaN;

async function height(): Promise<number> {
  const answer = await fetch(`${plan.nodes[0]?.apiUrl}/api/v1/status`);
  return statusSchema.parse(await answer.json()).height;
}

interface Measured {
  readonly seconds: number;
  readonly latencies: number[];
}

const rateOf = ({ seconds, latencies }: Measured): number => latencies.length / seconds;

const told = (measured: Measured): string => {
  const quantiles = [50, 95, 99].map((q) => `p${q} ${quantile(measured.latencies, q / 100).toFixed(1)} ms`);
  return `${rateOf(measured).toFixed(1)}/s, ${quantiles.join(', ')}`;
};

const together = (turns: readonly Measured[]): Measured => ({
  seconds: turns.reduce((sum, { seconds }) => sum + seconds, 0),
  latencies: turns.flatMap(({ latencies }) => latencies),
});

/** Runs a load for the given number of seconds. */
type Load = (seconds: number) => Promise<Measured>;

/** Each sender sends, waits for the response and sends again, until the time is up. */
function closedLoop<T>(senders: readonly T[], work: (sender: T) => Promise<unknown>): Load {
  return async (seconds) => {
    const latencies: number[] = [];
    const begun = performance.now();
    await Promise.all(
      senders.map(async (sender) => {
        while (performance.now() < begun + seconds * 1000) {
          const sent = performance.now();
          await work(sender);
          latencies.push(performance.now() - sent);
        }
      }),
    );
    return { seconds: (performance.now() - begun) / 1000, latencies };
  };
}

/**
 * Runs `turns` and reports its costs. Every response counts as one committed transaction. The nodes' idle
 * usage between turns is included.
 */
async function withCosts(turns: () => Promise<Measured>): Promise<string> {
  const heightBefore = await height();
  const secondsBefore = devnetCpuSeconds(dataDir);
  const measured = await turns();
  const milliseconds = (devnetCpuSeconds(dataDir) - secondsBefore) * 1000;
  const blocks = (await height()) - heightBefore;
  const count = measured.latencies.length;
  return `${told(measured)}, ${(milliseconds / count).toFixed(2)} ms of the processor each (${count} requests in ${blocks} blocks)`;
}

/** Runs one load on both systems, and reports our rate and latency relative to etcd's. */
async function compare(name: string, ours: Load, theirs: Load | undefined): Promise<void> {
  const [ourTurns, theirTurns]: [Measured[], Measured[]] = [[], []];
  const count = Math.ceil(SECONDS / TURN_SECONDS);
  const text = await withCosts(async () => {
    for (let turn = 0; turn < count; turn += 1) {
      ourTurns.push(await ours(SECONDS / count));
      if (theirs !== undefined) theirTurns.push(await theirs(SECONDS / count));
    }
    return together(ourTurns);
  });
  say(`${name}: ${text}`);
  if (theirs === undefined) return;
  const [our, their] = [together(ourTurns), together(theirTurns)];
  const times = quantile(our.latencies, 0.5) / quantile(their.latencies, 0.5);
  say(
    `  etcd: ${told(their)}; ours: ${(rateOf(our) / rateOf(their)).toFixed(2)} of its rate, ${times.toFixed(2)} times its p50`,
  );
}

/** Puts values of the given size, each under a new key. */
function putsTo(cluster: EtcdCluster, outstanding: number, bytes: number): Load {
  const senders = Array.from({ length: outstanding }, (_, i) => ({ i, n: 0 }));
  return closedLoop(senders, (sender) =>
    cluster.put(sender.i, utf8(`${outstanding}/${sender.i}/${sender.n++}`), backend.random(bytes)),
  );
}

function memory(): string {
  const state = readDevnetState(dataDir);
  const sizes = [...(state?.processes.values() ?? [])].map(({ pid }) => {
    const text = readFileSync(`/proc/${pid}/status`, 'utf8');
    return Math.round(Number(/VmRSS:\s+(\d+)/.exec(text)?.[1] ?? 0) / 1024);
  });
  return `${sizes.join(', ')} MB`;
}

const posted: { patient: Uint8Array; tag: Uint8Array }[] = [];
let serial = 0;
const holders = plan.nodes
  .slice(0, faultBound(NODES) + 1)
  .map(({ name }) => deriveNodeKeys(backend, seededNodeRoot(SEED, name)));

/**
 * Anchors a batch of records that do not otherwise exist, to measure consensus, ledger, index and disk. Tags
 * are as clients send them: the listing tag is full length and has a state entry, and keyword tags are short
 * (`padAndSortTags`).
 */
async function anchor(sender: TransactionSender, sequence: { next: number }): Promise<unknown> {
  const patient = sender.keys.id;
  const records = Array.from({ length: RECORDS }, () => {
    const nonce = hash(DOMAIN.devnet, utf8(`record ${serial++}`));
    const [listed, ...words] = Array.from({ length: TAGS }, (_, t) =>
      hash(DOMAIN.devnet, nonce, Uint8Array.of(t)).slice(0, SEARCH_TAG_BYTES),
    ) as [Uint8Array, ...Uint8Array[]];
    const tags = [listed, ...words.map((tag) => tag.slice(0, SHORT_TAG_BYTES))];
    posted.push({ patient, tag: listed });
    return {
      nonce,
      header: linkOf('dag-cbor', nonce),
      sequence: sequence.next++,
      previous: null,
      tags,
    };
  });
  const stored = storedHashOf(
    sender.connection.chainId,
    patient,
    records.map(({ nonce, header }) => ({ recordId: recordIdOf(patient, patient, nonce), header })),
  );
  const receipts = holders.map(({ id, validator }) => ({
    node: id,
    signature: signTagged(backend, DOMAIN.receipt, stored, validator.secretKey),
  }));
  return sender.send('record.anchor', { patient, records, receipts, kitSerial: 0 });
}

async function provenReads(sender: TransactionSender, count: number): Promise<string> {
  const times: number[] = [];
  // A patient may read only her own postings.
  const own = posted.filter(({ patient }) => patient === sender.keys.id);
  for (let round = 0; round < 40; round++) {
    const keys = Array.from({ length: count }, (_, i) => {
      const { patient, tag } = own[(round * 7919 + i * 104_729) % own.length] ?? {
        patient: new Uint8Array(32),
        tag: new Uint8Array(16),
      };
      return stateKeys.index(patient, patient, tag);
    });
    const begun = performance.now();
    const values = await sender.connection.state.read(keys);
    times.push(performance.now() - begun);
    if (values === undefined) throw new Error('no values');
  }
  return `p50 ${quantile(times, 0.5).toFixed(1)} ms, p95 ${quantile(times, 0.95).toFixed(1)} ms`;
}

try {
  say(`load average before: ${loadavg()[0]?.toFixed(2)}`);
  const begun = performance.now();
  await startDevnet(dataDir, plan, {
    fresh: true,
    io: { out: () => undefined, signal: new AbortController().signal },
  });
  say(`start to ready: ${((performance.now() - begun) / 1000).toFixed(1)} s`);
  say(`memory of a node, idle: ${memory()}`);
  const genesis = new Uint8Array(readFileSync(genesisFile(dataDir)));
  const patients = await admitPatients(plan, genesis, SENDERS, { fetch: leanFetch });
  const [first] = patients;
  if (first === undefined) throw new Error('no senders');
  const report = (sender: TransactionSender): Promise<unknown> => sender.submit(sender.report());
  const size = first.report().length;
  first.nonce -= 1;
  say(`transactions of ${size} bytes, ${plan.nodes.length} nodes`);
  const version = etcdVersion();
  say(
    version === undefined
      ? 'etcd is not installed, nothing to compare with: apt-get install etcd-server'
      : `etcd ${version}, ${NODES} members`,
  );
  const cluster = version === undefined ? undefined : await EtcdCluster.open(NODES);
  try {
    const loads = [patients, [first]].map((senders) => ({
      name: `${senders.length} outstanding`,
      ours: closedLoop(senders, report),
      theirs: cluster && putsTo(cluster, senders.length, size),
    }));
    for (const side of ['theirs', 'ours'] as const)
      for (const load of loads) await load[side]?.(WARM_ROUNDS * SECONDS);
    for (const { name, ours, theirs } of loads) await compare(name, ours, theirs);
  } finally {
    await cluster?.close();
  }
  const lanes = new Map(patients.map((patient) => [patient, { next: 0 }]));
  const anchoring = closedLoop(patients.slice(0, 16), (sender) =>
    anchor(sender, lanes.get(sender) ?? { next: 0 }),
  );
  const anchors = await withCosts(() => anchoring(SECONDS));
  say(
    `anchors of ${RECORDS} records with ${TAGS} tags, 16 outstanding: ${anchors}; records: ${posted.length}`,
  );
  for (const count of [1, 10, 300]) {
    say(
      `proven read of ${count} among ${posted.length} postings, verified: ${await provenReads(first, count)}`,
    );
  }
  say(`memory of a node, after the load: ${memory()}`);
} finally {
  if (readDevnetState(dataDir) !== undefined) await stopNodes(dataDir);
  rmSync(dataDir, { recursive: true, force: true });
}
process.exit();
