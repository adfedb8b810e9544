/** What each kind of fault and event does. Each resolves when it is over. */
import fs from 'node:fs';
import { DAY_MS } from '#base';
import { findProblems } from '#node/monitoring/problems.ts';
import type { Cluster } from './cluster.ts';
import { damageFile, damageRecords, destroy, excuseLostRecords } from './damage.ts';
import { admitMember, adoptRules, removeMember } from './governance.ts';
import type { Member } from './member.ts';
import type { Operators } from './operator.ts';
import { bypassingDisks, ROOT, type Trigger } from './platform/disk.ts';
import { after, loop, sleep, type ScheduledEvent } from './platform/event-loop.ts';
import { network, Socket, type Link } from './platform/sockets.ts';
import type { Fault, FaultKind, FileFault } from './schedule.ts';
import type { Workload } from './workload.ts';

/** How long a power cut waits for its trigger. A continuous backup is updated within this time. */
const TRIGGER_WAIT_MS = 12_000;
/** A node must report syncs that have been this slow for this long. */
const SLOW_DISK = { syncMs: 1_500, forMs: 40_000 };

/** How long delayed messages are still under way, or still count, after the delay has ended. */
const DELAY_ECHO_MS = 15_000;

/** The size of a record whose append a power cut can tear in the middle. */
const SECTORS_BYTES = 12_000;
/** Enough records that each member probably lacks one. */
const UNBACKED_RECORDS = 5;

export interface Scene {
  readonly cluster: Cluster;
  readonly workload: Workload;
  readonly operators: Operators;
  /** Resolves when the lasting fault may end. */
  readonly othersHaveSaved: Promise<void>;
}

interface Injection<Kind extends FaultKind> extends Scene {
  readonly fault: Fault<Kind>;
  readonly targets: readonly Member[];
  readonly target: Member;
  /** Waits for the fault's duration. */
  readonly wait: () => Promise<void>;
}

/** Resolves with false if the fault found nothing to act on. */
type Inject<Kind extends FaultKind> = (injection: Injection<Kind>) => Promise<void | false> | void | false;

export async function inject<Kind extends FaultKind>(scene: Scene, fault: Fault<Kind>): Promise<void> {
  const { cluster } = scene;
  const { kind, forMs, nodes } = fault;
  const targets = nodes.map((number) => cluster.institutions[number]!);
  const wait = (): Promise<void> => (forMs === null ? scene.othersHaveSaved : sleep(forMs));
  cluster.trace.note('FAULT', JSON.stringify(fault));
  cluster.activeFaults += 1;
  const result = await FAULTS[kind]({ ...scene, fault, targets, target: targets[0]!, wait });
  cluster.activeFaults -= 1;
  if (result !== false) cluster.trace.count('faults', kind);
  cluster.trace.note('FAULT', `${kind} is over`);
}

const FAULTS: { [Kind in FaultKind]: Inject<Kind> } = {
  /** All targets lose their power at the moment that the first one's disk counts its trigger. */
  async power(injection) {
    const { fault, targets, wait } = injection;
    const restores = await atTrigger(injection, fault, () =>
      targets.map(({ machine }) => machine.cutPower(fault.survives)),
    );
    await wait();
    for (const target of targets) target.cutAtStart = fault.atStart;
    await oneByOne(restores);
  },
  /** The power fails everywhere just as a proposal leaves a node, and takes every write that is not synced. */
  async 'power-at-proposal'({ targets, target, workload, wait }) {
    const { promise: cut, resolve } = Promise.withResolvers<(() => void)[]>();
    const cancels: (() => void)[] = [];
    const strike = (): void => {
      timeout.run = undefined;
      for (const cancel of cancels) cancel();
      resolve(targets.map(({ machine }) => machine.cutPower('none')));
    };
    const timeout = after(TRIGGER_WAIT_MS, strike);
    const stopListening = (): void => listeners.forEach(([set, listener]) => set.delete(listener));
    const listeners = targets.map(({ machine, proposalListeners }) => {
      const listener = (): void => {
        stopListening();
        cancels.push(machine.disk.arm('operation', 1, strike));
      };
      return [proposalListeners.add(listener), listener] as const;
    });
    cancels.push(stopListening);
    workload.interject(target);
    const restores = await cut;
    await wait();
    for (const restore of restores) restore();
  },
  async kill(injection) {
    const { fault, targets, wait } = injection;
    const stops = await atTrigger(injection, { trigger: 'operation', count: fault.count }, () =>
      targets.map((target) => {
        target.machine.killAll();
        return target.stop();
      }),
    );
    await wait();
    await oneByOne(await Promise.all(stops));
  },
  async stop({ fault: { afterBlocks }, targets, target, workload, wait }) {
    const stop = async (member: Member): Promise<() => void> => {
      if (afterBlocks !== undefined) await nextBlocks(member, afterBlocks);
      return await member.node.stop();
    };
    if (afterBlocks !== undefined) void workload.replaceOldest(target);
    const starts = await Promise.all(targets.map(stop));
    await wait();
    await oneByOne(starts);
  },
  async pause({ target, wait }) {
    const process = target.node.running?.process;
    if (process === undefined) return false;
    process.pause();
    await wait();
    return process.resume();
  },
  partition({ cluster, fault: { way }, targets, wait }) {
    const others = cluster.institutions.filter((one) => !targets.includes(one));
    const links = [
      ...(way === 'in' ? [] : linksOf(targets, others)),
      ...(way === 'out' ? [] : linksOf(others, targets)),
    ];
    return raise(links, 'cuts', 1, wait);
  },
  line: ({ targets, wait }) => raise(linksOf(targets, targets), 'cuts', 1, wait),
  /** Records are saved and erased while a line is down, so their copies arrive after the erasure. */
  'late-copy': ({ fault, targets, target, workload }) =>
    raise(linksOf(targets, targets), 'cuts', 1, () => workload.saveAndErase(target, [400, fault.bytes])),
  async delay({ cluster: { institutions }, fault: { byMs, forMs }, targets, wait }) {
    const untilMs = loop.nowMs + (forMs ?? Infinity) + DELAY_ECHO_MS;
    for (const member of institutions) member.delayedUntilMs = Math.max(member.delayedUntilMs, untilMs);
    await raise(linksOf(targets, institutions), 'delayMs', byMs, wait);
  },
  reset({ targets }) {
    for (const { node } of targets)
      for (const resource of node.running?.process.cleanups.keys() ?? [])
        if (resource instanceof Socket && loop.random.chance(0.6)) resource.interrupt();
  },
  /** Only one clock is wrong at a time: a quorum that agrees on a wrong time would certify a block with it. */
  async clock({ cluster, fault: { byMs, stepsEveryMs }, target, wait }) {
    if (cluster.withWrongClock !== undefined) return false;
    const { machine } = target;
    let next: ScheduledEvent | undefined;
    const step = (): void => {
      machine.clockOffsetMs = byMs - machine.clockOffsetMs;
      if (stepsEveryMs !== undefined) next = after(2 * stepsEveryMs * loop.random.fraction(), step);
    };
    for (const member of cluster.institutions) member.mayBlameClock = true;
    cluster.withWrongClock = target;
    step();
    await wait();
    if (next) next.run = undefined;
    machine.clockOffsetMs = 0;
    return void (cluster.withWrongClock = undefined);
  },
  async 'slow-disk'({ cluster, fault, targets, wait }) {
    for (const target of targets) {
      target.machine.syncMs += fault.syncMs;
      if (fault.syncMs >= SLOW_DISK.syncMs) expectSlowDiskReport(cluster, target);
    }
    await wait();
    for (const { machine } of targets) machine.syncMs -= fault.syncMs;
  },
  async 'full-disk'({ targets, wait }) {
    const filled = targets.filter(({ machine }) => !machine.disk.isFull);
    for (const member of filled) member.hasFailingDisk = member.machine.disk.isFull = true;
    await wait();
    for (const { machine } of filled) machine.disk.isFull = false;
  },
  async 'low-disk'({ cluster, targets, workload, wait }) {
    for (const { machine } of targets) machine.disk.shortages += 1;
    void workload.saveSeveral(cluster.members.find((one) => !targets.includes(one)) ?? targets[0]!, 2);
    await wait();
    for (const { machine } of targets) machine.disk.shortages -= 1;
  },
  'short-writes': failCalls,
  'failed-write': failCalls,
  'failed-sync': failCalls,
  async 'failed-read'(injection) {
    for (const target of injection.targets) target.readFaults += 1;
    await failCalls(injection);
    for (const target of injection.targets) {
      target.noteDamage();
      target.readFaults -= 1;
    }
  },
  /** The loss shows only at the next power cut. */
  async 'lossy-sync'(injection) {
    await failCalls(injection);
    await reboot(injection.target, () => undefined);
  },
  'flipped-bit': damageInPlace,
  'bad-sector': damageInPlace,
  'zeroed-sector': damageInPlace,
  /** A reader asks for every second one at once. The node must find the others by itself. */
  'rotten-records'({ cluster, fault, target }) {
    const bodies = damageRecords(cluster, target, fault.count);
    if (bodies.length === 0) return false;
    for (const [i, body] of bodies.entries()) if (i % 2 === 0) target.checkServedBlock(body);
    return cluster.trace.note(target.name, `DAMAGE to ${bodies.length} records`);
  },
  /** A repair of the file system cuts or drops a file while the machine is down. */
  'cut-file': damageWhileDown,
  'lost-file': damageWhileDown,
  async 'lost-disk'({ fault: { part, atStart }, target, operators, wait }) {
    const restorePower = target.machine.cutPower('none');
    destroy(target, part);
    if (part === '' || part === 'ledger') operators.requestRestore(target);
    await wait();
    target.cutAtStart = atStart;
    restorePower();
  },
  /** A virtual machine is reverted to a snapshot, with its vote journal. */
  async rollback({ fault, target, wait }) {
    const { dataDir } = target.machine;
    const snapshot = `${ROOT}/snapshot-${fault.atMs}`;
    if (!fs.existsSync(dataDir)) return false;
    bypassingDisks(() => {
      fs.rmSync(snapshot, { recursive: true, force: true });
      fs.cpSync(dataDir, snapshot, { recursive: true, preserveTimestamps: true });
    });
    const hasOldDamage = target.isDamaged;
    await wait();
    return await reboot(target, () => {
      destroy(target, '');
      // The copy brings back damage that a repair may have removed meanwhile.
      if (hasOldDamage) target.noteDamage();
      target.mayForgetVotes = true;
      bypassingDisks(() => fs.renameSync(snapshot, dataDir));
    });
  },
  /** The operator restores the backup over a node that may have lost nothing. */
  restore: ({ target, operators }) => operators.requestRestore(target),
  /** Several operators restore backups that stopped before the newest records were saved. */
  async 'stale-restores'({ cluster, targets, target, workload, operators }) {
    const releases = await Promise.all(targets.map(({ backup }) => backup.stop()));
    await workload.saveSeveral(target, UNBACKED_RECORDS);
    releases.push(...(await Promise.all(targets.map(({ node }) => node.stop()))));
    cluster.hadDisaster = true;
    for (const { localData } of cluster.members) localData.losePeers();
    excuseLostRecords(cluster, targets);
    for (const member of targets) operators.requestRestore(member);
    for (const release of releases) release();
  },
  /** More disks are lost than the network can spare. */
  async disaster({ cluster, targets, operators, wait }) {
    const restores = targets.map(({ machine }) => machine.cutPower('none'));
    cluster.hadDisaster = true;
    for (const { localData } of cluster.members) localData.losePeers();
    for (const target of targets) {
      destroy(target, '');
      operators.requestRestore(target);
    }
    excuseLostRecords(cluster, targets);
    await wait();
    await oneByOne(restores);
  },
  /** Days pass, while the machines are switched off or only suspended. */
  async days({ cluster, fault }) {
    const machines = fault.isSwitchedOff ? cluster.institutions.map(({ machine }) => machine) : [];
    const restores = machines.map((machine) => machine.cutPower('prefix'));
    for (const member of cluster.institutions) member.mayBlameClock ||= !fault.isSwitchedOff;
    loop.epochMs += fault.days * DAY_MS;
    await oneByOne(restores);
  },
  join: ({ cluster }) => admitMember(cluster),
  leave: ({ cluster, target }) => removeMember(cluster, target),
  rules: ({ cluster }) => adoptRules(cluster),
};

/** Calls `strike` when the first target's disk has counted the triggers, or has been idle for too long. */
function atTrigger<T>(
  { target, workload }: Pick<Injection<FaultKind>, 'target' | 'workload'>,
  { trigger, count }: { trigger: Trigger; count: number },
  strike: () => T,
): Promise<T> {
  return new Promise((resolve) => {
    const fire = (): void => {
      cancel();
      timeout.run = undefined;
      resolve(strike());
    };
    const cancel = target.machine.disk.arm(trigger, count, fire);
    const timeout = after(target.machine.isOn ? TRIGGER_WAIT_MS : 0, fire);
    if (trigger === 'vote' || trigger === 'operation') workload.interject(target);
    if (trigger === 'append') workload.interject(target, SECTORS_BYTES);
    if (trigger === 'tombstone') void workload.saveAndErase(target, [400, 400]);
  });
}

/** Resolves while the member is still processing the last of these blocks, or when it has been idle for too long. */
async function nextBlocks({ blockListeners }: Member, count: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let left = count;
  const listener = (): void => void ((left -= 1) === 0 && resolve());
  blockListeners.add(listener);
  await Promise.race([promise, sleep(TRIGGER_WAIT_MS)]);
  blockListeners.delete(listener);
  await sleep(loop.random.fraction() * loop.random.pick([0.1, 1, 10]));
}

async function oneByOne(steps: readonly (() => void)[]): Promise<void> {
  for (const step of steps) {
    await sleep(loop.random.logUniform(1, 3_000));
    step();
  }
}

async function reboot<T>({ machine }: Member, meanwhile: () => T): Promise<T> {
  const restorePower = machine.cutPower('prefix');
  const result = meanwhile();
  await sleep(2_000);
  restorePower();
  return result;
}

const linksOf = (from: readonly Member[], to: readonly Member[]): Link[] =>
  from.flatMap((a) => to.filter((b) => b !== a).map((b) => network.link(a.machine, b.machine)));

async function raise(
  links: Link[],
  key: 'cuts' | 'delayMs',
  by: number,
  wait: () => Promise<void>,
): Promise<void> {
  for (const link of links) link[key] += by;
  await wait();
  for (const link of links) link[key] -= by;
}

type CallFault = 'short-writes' | 'failed-write' | 'failed-sync' | 'failed-read' | 'lossy-sync';

async function failCalls({ fault, targets, wait }: Injection<CallFault>): Promise<void> {
  const { kind, count } = fault;
  for (const target of targets) {
    target.hasFailingDisk ||= kind !== 'short-writes';
    target.machine.disk.countDown(kind, count, 'files' in fault ? fault.files : 'all');
  }
  await wait();
  for (const { machine } of targets) machine.disk.countDown(kind, 0);
}

function damage({ cluster, operators, fault, target }: Injection<FileFault>): void | false {
  const place = damageFile(target, fault);
  if (place === undefined) return false;
  cluster.trace.note(target.name, `DAMAGE to ${place}`);
  target.cutAtStart = fault.atStart;
  if (fault.isNoticed && fault.part !== 'backup') operators.requestRepair(target);
}

function damageInPlace(injection: Injection<FileFault>): Promise<void | false> | void | false {
  return injection.fault.isStopped ? damageWhileDown(injection) : damage(injection);
}

async function damageWhileDown(injection: Injection<FileFault>): Promise<void | false> {
  const { fault, target } = injection;
  const release = fault.isStopped ? await target.stop() : undefined;
  // The deleted log of a database would otherwise come back, and hide the damage.
  if (fault.isStopped) target.machine.disk.writeBack();
  const rebooted = reboot(target, () => damage(injection));
  release?.();
  return await rebooted;
}

function expectSlowDiskReport({ trace }: Cluster, member: Member): void {
  const { machine, node } = member;
  const running = member.status() && node.running;
  const slowMs = machine.syncMs;
  after(SLOW_DISK.forMs, () => {
    const status = member.status();
    if (!status || node.running !== running || machine.syncMs !== slowMs || member.hasFailingDisk) return;
    if (running?.process.wasPaused) return;
    if (findProblems(status).some(({ part }) => part === 'disk'))
      trace.count('recoveries', 'slow disk reported');
    else trace.fail('true-advice', `${member.name} does not report its slow disk`);
  });
}
