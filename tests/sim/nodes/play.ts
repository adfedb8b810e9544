/** Plays one schedule: sets up a network, lets people work through the faults, and checks what is left. */
import { checkSaving, FINAL_CHECKS, HEALTH_MS, SAVE_MS, STEP_CHECKS } from './checks.ts';
import { Cluster, genesisFor, lastingProblem } from './cluster.ts';
import { allowLoss } from './damage.ts';
import { inject, type Scene } from './faults.ts';
import { Operators } from './operator.ts';
import type { Failure, Outcome } from './outcome.ts';
import { bypassingDisks } from './platform/disk.ts';
import { loop, Process, sleep } from './platform/event-loop.ts';
import { network } from './platform/sockets.ts';
import { PAGE_BYTES } from './platform/unsynced.ts';
import type { Schedule } from './schedule.ts';
import { stackOf, Trace } from './trace.ts';
import { Workload } from './workload.ts';

const SETUP_MS = 60_000;
/** No schedule that makes progress takes this long. */
const SCHEDULE_MS_MAX = 1_800_000;
const OBSERVER = { name: 'observer', address: '', isOn: true, clockOffsetMs: 0, syncMs: 0, stepMs: 0 };

export async function play(schedule: Schedule, print?: (line: string) => void): Promise<Outcome> {
  const genesis = await genesisFor(schedule);
  const trace = new Trace(print);
  loop.reset(schedule.seed);
  network.reset();
  loop.onUncaught = (error) => trace.fail('simulator', stackOf(error));
  const observer = new Process(OBSERVER, `observer ${schedule.seed}`);
  const cluster = observer.run(() => new Cluster(schedule, genesis, trace));
  let isOver = false;
  void observer
    .perform(() => Promise.race([runScenario(cluster), timeOut(cluster)]))
    .then((failure) => failure && trace.fail(failure.property, failure.detail), loop.onUncaught)
    .finally(() => (isOver = true));
  await loop.runUntil(() => isOver || trace.hasFailed);
  for (const { machine } of cluster.institutions) {
    machine.killAll();
    machine.disk.writeBack();
  }
  loop.onUncaught = (error) => {
    throw error;
  };
  return trace.outcome;
}

async function timeOut(cluster: Cluster): Promise<Failure> {
  await sleep(SCHEDULE_MS_MAX);
  return { property: 'saves-again', detail: `the schedule does not end: ${cluster.describe()}` };
}

async function runScenario(cluster: Cluster): Promise<Failure | undefined> {
  const { members, schedule, trace } = cluster;
  const saved = Promise.withResolvers<void>();
  const workload = new Workload(cluster);
  const scene = { cluster, workload, operators: new Operators(cluster), othersHaveSaved: saved.promise };
  await setUp(scene);
  const working = workload.run();

  const lasting = schedule.faults.find(({ forMs }) => forMs === null);
  const injections = schedule.pace
    ? []
    : schedule.faults.map((fault) => sleep(fault.atMs).then(() => inject(scene, fault)));
  const early = schedule.pace && (await PACES[schedule.pace](scene));
  if (early) return early;
  await Promise.all(
    injections.map((over, i) => (schedule.faults[i] === lasting ? sleep(lasting!.atMs + 15_000) : over)),
  );
  workload.stop();

  trace.note('CHECK', 'the network saves again');
  const healedAtMs = loop.nowMs;
  const faulty = lasting && members[lasting.nodes[0]!];
  const stuck = await checkSaving(
    scene,
    cluster.members.filter((member) => member !== faulty),
  );
  if (stuck) return stuck;
  const seconds = [10, 30, 60].find((limit) => loop.nowMs <= healedAtMs + limit * 1000);
  trace.count('recoveries', `saving resumed ${seconds ? `within ${seconds}` : 'after 60'} s`);
  saved.resolve();
  await Promise.all(injections);
  if (await Promise.race([working, sleep(HEALTH_MS).then(() => true)]))
    return { property: 'calls-end', detail: 'a call of the SDK never returned' };
  for (const check of FINAL_CHECKS) {
    trace.note('CHECK', check.name);
    const failure = await check(scene);
    if (failure) return failure;
  }
  return undefined;
}

async function setUp({ cluster, workload, operators }: Scene): Promise<void> {
  const { members, schedule } = cluster;
  const waitFor = async (isReady: () => boolean): Promise<void> => {
    const problem = await lastingProblem(SETUP_MS, () => (isReady() ? undefined : cluster.describe()), 250);
    if (problem !== undefined) throw new Error(`the network does not start: ${problem}`);
  };
  for (const member of members) {
    member.machine.onDroppedPage = (file, offset) =>
      bypassingDisks(() => allowLoss(member, file, offset, offset + PAGE_BYTES));
    member.node.enable();
  }
  await waitFor(() => members.every((member) => member.status()?.networkKey?.settled === 1));
  await workload.register();
  const backedUp = members.filter((_, number) => schedule.backups?.includes(number));
  const { height } = cluster.chain;
  await waitFor(() => backedUp.every((member) => member.height >= height));
  for (const { backup } of backedUp) backup.enable();
  await waitFor(() => backedUp.every(({ backupHeight }) => backupHeight !== undefined));
  operators.start();
  void cluster.followReplication();
}

const PACES = { calm: injectCalmly, stepwise: injectStepwise };

async function injectStepwise(scene: Scene): Promise<Failure | undefined> {
  const { cluster, workload } = scene;
  await lastingProblem(SAVE_MS, () => (workload.saves > 1 ? undefined : true), 250);
  for (const fault of cluster.schedule.faults) {
    const consulted = await Promise.race([workload.consult().then(() => true), sleep(SAVE_MS)]);
    if (!consulted) return { property: 'saves-again', detail: cluster.describe() };
    await sleep(fault.atMs);
    await inject(scene, fault);
    for (const check of STEP_CHECKS) {
      const failure = await check(scene);
      if (failure) return failure;
    }
  }
  return undefined;
}

async function injectCalmly(scene: Scene): Promise<Failure | undefined> {
  const { cluster, workload } = scene;
  for (const fault of cluster.schedule.faults) {
    await inject(scene, fault);
    const { saves } = workload;
    const detail = await lastingProblem(SAVE_MS, () =>
      workload.saves > saves ? undefined : cluster.describe(),
    );
    if (detail !== undefined) return { property: 'saves-again', detail };
  }
  return undefined;
}
