/** The operators, who watch their nodes' status and do what it and docs/RECOVERY.md advise, with the real commands. */
import fs from 'node:fs';
import { join } from 'node:path';
import { EXIT, type ExitCode } from '#cli';
import { recoveryCodeOf } from '#crypto';
import { needsRestart } from '#node/monitoring/network-advice.ts';
import { genesisFile } from '../../../scripts/devnet/prepare.ts';
import { seededPersonRoot } from '../../../scripts/devnet/seeded-keys.ts';
import { waitUntil, type Cluster } from './cluster.ts';
import { KEY_SEED, type Member } from './member.ts';
import { bypassingDisks } from './platform/disk.ts';
import { loop, sleep, wallClockMs } from './platform/event-loop.ts';
import type { CommandCut } from './schedule.ts';

const LOOK_MS = 2_000;
/** How long a problem must last before she acts, since a node mends most by itself. */
const PATIENCE_MS = 16_000;
/** How often a command may fail while no fault is in progress. */
const FAILURES_MAX = 3;

type Task = 'restore' | 'repair' | 'restart' | 'confirm-clock';

interface Result {
  /** Undefined if the power failed. */
  readonly code: ExitCode | undefined;
  readonly output: string;
  readonly cut: CommandCut | null | undefined;
}

export class Operators {
  readonly #cluster: Cluster;
  #cuts: (CommandCut | null)[];
  readonly #repairs = new Set<Member>();
  readonly #busy = new Set<Member>();
  /** The members whose repair will begin once the problem has lasted long enough. */
  readonly #dueRepairs = new Set<Member>();
  /** The members that are waiting for a restore, each with the function that lets its services start again. */
  readonly #restores = new Map<Member, Promise<() => void>>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#cuts = [...(cluster.schedule.commandCuts ?? [])];
  }

  get isIdle(): boolean {
    return this.#busy.size + this.#repairs.size + this.#restores.size === 0;
  }

  /** Whether no operator is at work, or about to stop her node for a repair. */
  get isDone(): boolean {
    return this.isIdle && this.#dueRepairs.size === 0;
  }

  start(): void {
    for (const member of this.#cluster.members) void this.#attend(member);
    void this.#attendNetwork();
  }

  /** Stops the node, and restores its backup as soon as possible. Does nothing if there is no backup. */
  requestRestore(member: Member): void {
    if (member.backupHeight !== undefined && !this.#restores.has(member))
      this.#restores.set(member, member.stop());
  }

  /** "After a disk fault or a file system repair, stop the node and run phr check --repair." */
  requestRepair(member: Member): void {
    this.#repairs.add(member);
  }

  /** Runs a command on the member's machine. With `occasion`, the schedule's next power cut may interrupt it. */
  async run(member: Member, args: readonly string[], occasion?: string): Promise<Result> {
    const { machine } = member;
    await waitUntil(() => machine.isOn);
    this.#cluster.trace.note(member.name, `OPERATOR: phr ${args.join(' ')}`);
    const cut = occasion === undefined ? undefined : this.#cuts.shift();
    const cancel = cut ? machine.armPowerCut(cut, occasion!) : undefined;
    let output = '';
    const code = await machine.phr(args, { onOutput: (text) => (output += text) }).exit;
    cancel?.();
    return { code, output, cut };
  }

  async #attend(member: Member): Promise<never> {
    let due: { task: Task | undefined; sinceMs: number } = { task: undefined, sinceMs: 0 };
    let knownDamage = 0;
    for (; ; await sleep(LOOK_MS)) {
      const status = member.status(LOOK_MS);
      if (status) member.noteRecovery(status);
      const damage = status?.disk?.damaged ?? knownDamage;
      const task = this.#diagnose(member, damage > knownDamage);
      if (task !== due.task) due = { task, sinceMs: loop.nowMs };
      if (task === 'repair') this.#dueRepairs.add(member);
      else this.#dueRepairs.delete(member);
      const isRequested = this.#restores.has(member) || this.#repairs.has(member);
      if (task === undefined || (!isRequested && loop.nowMs < due.sinceMs + PATIENCE_MS)) continue;
      this.#busy.add(member);
      if (task === 'restore') await this.#restore(member);
      else if (task === 'repair') await this.#repair(member);
      else if (task === 'restart') (await member.node.stop())();
      else await this.#confirmClock(member);
      this.#busy.delete(member);
      if (task === 'repair') knownDamage = damage;
      due = { task: undefined, sinceMs: 0 };
    }
  }

  #diagnose(member: Member, hasNewDamage: boolean): Task | undefined {
    const status = member.status(LOOK_MS);
    if (this.#restores.has(member)) return 'restore';
    if (member.isDamaged && (member.failures.length > 1 || status?.disk?.unrepaired)) return 'repair';
    if (hasNewDamage || this.#repairs.has(member)) return 'repair';
    // "Check that the disk is mounted and writable, then restart the node."
    if (status?.storageFault && status.storageFault.part !== 'blocks') return 'restart';
    const isClockRight = member !== this.#cluster.withWrongClock;
    return status?.clockJump && isClockRight && status.condition !== 'working' ? 'confirm-clock' : undefined;
  }

  async #repair(member: Member): Promise<void> {
    this.#repairs.delete(member);
    await this.#offline(member, await member.stop(), 'phr check --repair', async () => {
      const noteRepair = member.beginRepair();
      const result = await this.run(member, ['check', '--repair'], 'a repair');
      if (result.code !== EXIT.ok) return result;
      member.failures = [];
      noteRepair();
      return result;
    });
    // "If the ledger's database is lost, only a backup brings back consultation notes."
    if (member.localData.needsRestore) this.requestRestore(member);
  }

  async #restore(member: Member): Promise<void> {
    const backup = join(member.machine.backupDir, 'continuous');
    const release = await this.#restores.get(member)!;
    await this.#offline(member, release, 'phr backup restore', async () => {
      const anyway = member.isBackupDamaged ? ['--anyway', '--own-accounts'] : [];
      const args = ['backup', 'restore', '--backup', backup, '--yes', ...anyway];
      member.height = 0;
      member.hadLossyRestore ||= member.isBackupDamaged;
      member.localData.loseAccounts();
      const result = await this.run(member, args, 'a restore');
      if (result.code !== EXIT.ok) return result;
      member.height = Number(/restored at height (\d+)/.exec(result.output)?.[1] ?? 0);
      member.localData.restored();
      this.#restores.delete(member);
      return result;
    });
  }

  /** Repeats a command at a stopped node until it succeeds, and then starts the node. */
  async #offline(
    member: Member,
    release: () => void,
    name: string,
    run: () => Promise<Result>,
  ): Promise<void> {
    const cluster = this.#cluster;
    if (cluster.schedule.repeatsCuts) this.#cuts = [...(cluster.schedule.commandCuts ?? [])];
    for (let failures = 0; ; await sleep(LOOK_MS)) {
      const wasCalm = cluster.activeFaults === 0;
      const { code, output, cut } = await run();
      if (code === EXIT.ok) break;
      if (code !== undefined && wasCalm && (failures += 1) === FAILURES_MAX)
        cluster.trace.fail('commands-work', `${name} at ${member.name}: ${output}`);
      // After a power cut, the services may start before she is back. "Never start all the founders empty."
      if (code !== undefined || cluster.hadDisaster || cut?.unattendedMs === undefined) continue;
      cluster.trace.count('faults', 'start after an interrupted command');
      release();
      await sleep(cut.unattendedMs);
      release = await member.stop();
    }
    cluster.trace.count('recoveries', name);
    release();
  }

  async #confirmClock(member: Member): Promise<void> {
    const { code } = await this.run(member, ['clock', '--confirm', new Date(wallClockMs()).toISOString()]);
    if (code === EXIT.ok) this.#cluster.trace.count('recoveries', 'phr clock --confirm');
  }

  /** Restarts the network by agreement when the status asks for it, all nodes run, and they show the same point. */
  async #attendNetwork(): Promise<never> {
    const cluster = this.#cluster;
    for (let sinceMs = 0; ; await sleep(LOOK_MS)) {
      const statuses = cluster.members.map((member) => member.status(LOOK_MS));
      const [first] = statuses;
      const isAgreed = statuses.every(
        (status) => status && status.hash === first?.hash && needsRestart(status),
      );
      if (first === undefined || !isAgreed || !this.isIdle) sinceMs = loop.nowMs;
      else if (loop.nowMs >= sinceMs + PATIENCE_MS) {
        await this.#restartNetwork(first.height, first.hash);
        sinceMs = loop.nowMs;
      }
    }
  }

  async #restartNetwork(height: number, hash: string): Promise<void> {
    const cluster = this.#cluster;
    const { trace, members, chain } = cluster;
    if (!cluster.hadDisaster) trace.fail('true-advice', `a needless restart: ${cluster.describe()}`);
    const ahead = members.find((member) => member.height > height);
    if (ahead)
      trace.fail('blocks-stay', `the restart point is ${height}, but ${ahead.name} had ${ahead.height}`);
    chain.rewind(height);
    cluster.history.rewind(height);
    cluster.restarts += 1;
    for (const member of loop.random.shuffled(members)) {
      if (chain.height > height) break;
      const args = ['recover', '--approve', `${height}-${hash.slice(0, 16)}`, ...signInOptions(member)];
      await this.run(member, args, 'a restart by agreement');
    }
    if (chain.height > height) trace.count('recoveries', 'phr recover --approve');
  }
}

function signInOptions({ machine }: Member): string[] {
  const file = join(machine.disk.folder, 'recovery-code');
  const code = recoveryCodeOf(seededPersonRoot(KEY_SEED, machine.plan.administrators[0]!));
  bypassingDisks(() => fs.writeFileSync(file, code));
  return ['--genesis', genesisFile(machine.disk.folder), '--recovery-code-file', file];
}
