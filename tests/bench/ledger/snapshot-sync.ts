import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { statusSchema, type NodeStatus } from '#client/sdk';
import { signalNode, startDevnetNode, stopNodes } from '../../../scripts/devnet/processes/lifecycle.ts';
import { planDevnet } from '../../../scripts/devnet/plan.ts';
import { findFreeBasePort } from '../../../scripts/devnet/ports.ts';
import { requireDevnetState } from '../../../scripts/devnet/state-file.ts';
import { prepareJoin } from './long-chain.ts';

/**
 * Measures how long a node takes to catch up, being killed once on the way. The first node has missed half of
 * the records and some empty blocks (an idle network makes 1,440 a day); the second has no ledger.
 *
 * `node tests/bench/ledger/snapshot-sync.ts [records] [records of a transaction] [idle blocks]`. Linux only,
 * since it reads /proc.
 */
const RECORDS = Number(process.argv[2] ?? 100_000);
const TOGETHER = Number(process.argv[3] ?? 16);
const IDLE_BLOCKS = Number(process.argv[4] ?? 10_000);
const ASK_MS = 100;
/** The fraction of a CPU core that an idle node uses. */
const IDLE_SHARE = 0.05;
/** The unit of processor time in /proc. */
const TICKS_A_SECOND = 100;

const scratch = mkdtempSync(join(tmpdir(), 'phr-join-'));
const dataDir = join(scratch, 'data');
const plan = planDevnet({ seed: 'join', nodes: 4, basePort: await findFreeBasePort(4, 31_200) });
const [joining = '', absent = '', ...others] = plan.nodes.map(({ name }) => name);

async function statusOf(name: string): Promise<NodeStatus | undefined> {
  const url = plan.nodes.find((node) => node.name === name)?.apiUrl ?? '';
  const response = await fetch(`${url}/api/v1/status/details`).catch(() => undefined);
  return response?.ok === true ? statusSchema.parse(await response.json()) : undefined;
}

async function until(name: string, isThere: (status: NodeStatus) => boolean): Promise<void> {
  for (;;) {
    const status = await statusOf(name);
    if (status !== undefined && isThere(status)) return;
    await delay(ASK_MS);
  }
}

function processorSeconds(name: string): number {
  const pid = requireDevnetState(dataDir).processes.get(name)?.pid ?? 0;
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1)?.split(' ') ?? [];
  return (Number(fields[11]) + Number(fields[12])) / TICKS_A_SECOND;
}

const absence = { records: RECORDS / 2, idleBlocks: IDLE_BLOCKS };
const height = await prepareJoin(dataDir, plan, { records: RECORDS, together: TOGETHER, absence });
const isThrough = ({ condition, copies }: NodeStatus): boolean =>
  condition === 'working' && copies !== undefined && copies.records >= RECORDS - 1;

/** At its first start a node processes its existing blocks, which must not be measured. */
async function untilIdle(name: string): Promise<void> {
  await until(name, () => true);
  for (let before = -1; processorSeconds(name) - before > IDLE_SHARE; await delay(1000))
    before = processorSeconds(name);
}

async function measure(name: string): Promise<void> {
  const startMs = performance.now();
  const say = (what: string, before = 0): void => {
    const [seconds, ofProcessor] = [(performance.now() - startMs) / 1000, before + processorSeconds(name)];
    console.log(`  ${what} after ${seconds.toFixed(1)} s, ${ofProcessor.toFixed(1)} s of its processor time`);
  };
  startDevnetNode(dataDir, name);
  // The progress counter counts each piece twice, so a quarter of its total means that half of the state has
  // arrived.
  await until(
    name,
    ({ joining: took, height: at }) => at >= height || (took !== undefined && took.done >= took.all / 4),
  );
  say('half of the state');
  const before = processorSeconds(name);
  await signalNode(dataDir, name, 'SIGKILL');
  startDevnetNode(dataDir, name);
  await until(name, (status) => status.height >= height && status.phase !== 'not-voting');
  say('killed there, it votes', before);
  await until(name, (status) => status.joining === undefined);
  say('all blocks', before);
  await until(name, isThrough);
  say('all of them gone through', before);
}

startDevnetNode(dataDir, absent);
await untilIdle(absent);
await stopNodes(dataDir);
for (const name of others) startDevnetNode(dataDir, name);
for (const name of others) await untilIdle(name);
console.log(
  `${RECORDS} records in ${height} blocks; away for ${absence.records} and ${IDLE_BLOCKS} idle blocks:`,
);
await measure(absent);
console.log('without a ledger:');
await measure(joining);
await stopNodes(dataDir);
rmSync(scratch, { recursive: true, force: true });
process.exit(0);
