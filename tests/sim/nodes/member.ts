/** An institution's node and backup service on their machine, with the checks that watch them as they run. */
import { pathToFileURL } from 'node:url';
import type { NodeStartInputs, RunningNode } from '#cli';
import { deriveNodeKeys, equalBytes, sha256, toHex, type CID } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { createDashboard } from '#dashboard';
import type { NodeStatus } from '#node/api';
import { dataLayout } from '#node/config';
import { withSignatureCache } from '#node/consensus/signature-cache.ts';
import { createNode } from '#node/node.ts';
import { systemClock } from '#node/runtime/clock.ts';
import type { Logger } from '#node/runtime/logger.ts';
import { StorageError } from '#storage';
import { pageSteps } from '../../../cli/commands/check/damage.ts';
import { seededNodeRoot } from '../../../scripts/devnet/seeded-keys.ts';
import type { Chain } from './chain.ts';
import { LocalData } from './local-data.ts';
import type { Machine } from './machine.ts';
import { bypassingDisks } from './platform/disk.ts';
import { currentProcess, loop, type Process } from './platform/event-loop.ts';
import type { StartCut } from './schedule.ts';
import { onVoteSent } from './sent-votes.ts';
import { Service } from './service.ts';
import { describeError, type Trace } from './trace.ts';

export const KEY_SEED = 'sim';
/** All nodes and people share it, so a signature that one has verified costs the others nothing. */
export const backend = withSignatureCache(await createNativeBackend());

const BACKUP_INTERVAL_SECONDS = 10;
/** How long after a start its power cut may still come. */
const START_MS = 5_000;

/** The events in a node's log that show a recovery. */
const RECOVERIES: Readonly<Record<string, string>> = {
  'accounts-restored': 'accounts fetched from a member',
  'clock-accepted': 'votes resumed after a clock jump',
  'copies-made': 'copies of records replaced',
  'damage-repaired': 'damaged part rebuilt',
  'journal-lost-not-voting': 'silence after a lost journal',
  'own-vote-forgotten-not-voting': 'silence after forgotten votes',
  'set-aside-deleted': 'set-aside data deleted',
  'state-taken': 'snapshot installed',
};

const ROUTINE_EVENTS = new Set([
  'dashboard-not-built',
  'dashboard-started',
  'dashboard-stopped',
  'way-in-added',
  'way-in-removed',
  'network-started',
  'signed-in',
]);

interface Serving {
  readonly process: Process;
  readonly status: () => NodeStatus;
  readonly block: (cid: CID) => Promise<Uint8Array | undefined>;
  last?: { readonly status: NodeStatus; readonly atMs: number };
}

export class Member {
  readonly name: string;
  readonly id: Uint8Array;
  readonly machine: Machine;
  readonly node: Service;
  readonly backup: Service;
  readonly localData: LocalData;
  /** The newest block that the node has committed, and must therefore still have. */
  height = 0;
  startedAtMs = 0;
  /** The height of the continuous backup when it last had every record; undefined without a backup. */
  backupHeight: number | undefined;
  /** Whether a call to its disk was made to fail, so that the node may exit. */
  hasFailingDisk = false;
  /** The number of faults that are making its reads fail. A node cannot tell one failed read from a bad sector. */
  readFaults = 0;
  isBackupDamaged = false;
  /** Whether it was restored from a damaged backup. */
  hadLossyRestore = false;
  /** Whether its journal was rolled back or has lost its end, so that it may vote twice. */
  mayForgetVotes = false;
  /** Whether any member's clock has been wrong or has jumped. */
  mayBlameClock = false;
  /** The time until which delayed messages may make its clock look wrong. */
  delayedUntilMs = 0;
  /** The node's failures since it last committed a block. */
  failures: string[] = [];
  /** A power cut for the node's next start. */
  cutAtStart: StartCut | undefined;
  /** Called after each block that the node commits. */
  readonly blockListeners = new Set<() => void>();
  /** Called when the node hands a new proposal of its own to the network. */
  readonly proposalListeners = new Set<() => void>();
  /** How often its files were damaged, how much of that a repair has seen, and from how much the node has recovered. */
  readonly #damage = { done: 0, repaired: 0, over: 0 };
  readonly #trace: Trace;
  readonly #chain: Chain;
  #serving: Serving | undefined;

  constructor(machine: Machine, chain: Chain, trace: Trace) {
    this.name = machine.name;
    this.id = deriveNodeKeys(backend, seededNodeRoot(KEY_SEED, machine.name)).id;
    this.machine = machine;
    this.localData = new LocalData(trace);
    this.#chain = chain;
    this.#trace = trace;
    this.node = new Service(machine, () => {
      this.#armStartCut();
      return machine.phr(['start'], { startNode: (inputs) => this.#watch(() => this.#createNode(inputs)) });
    });
    const backupArgs = ['--backup', machine.backupDir, '--interval', String(BACKUP_INTERVAL_SECONDS)];
    this.backup = new Service(machine, () =>
      machine.phr(['backup', 'run', ...backupArgs], { onOutput: (text) => this.#readBackupOutput(text) }),
    );
    machine.onBoot = () => {
      this.node.start();
      this.backup.start();
    };
    onVoteSent(machine, (vote) => {
      if (chain.voted(toHex(this.id), vote) && vote.kind === 'pre-prepare')
        for (const listener of this.proposalListeners) listener();
    });
  }

  /** Whether it has damage from which it has not recovered, so that it may report damage, exit or lose blocks. */
  get isDamaged(): boolean {
    return this.#damage.done > this.#damage.over || this.readFaults > 0;
  }

  /** Whether it ever had damage, some traces of which outlast the repair. */
  get wasDamaged(): boolean {
    return this.#damage.done > 0 || this.readFaults > 0;
  }

  noteDamage(): void {
    this.#damage.done += 1;
  }

  /** Call this before `phr check --repair`, which reads every file, and the result once that has succeeded. */
  beginRepair(): () => void {
    const { done } = this.#damage;
    return () => void (this.#damage.repaired = done);
  }

  /** A repair leaves some work to the node's next start, so the damage is over only once the node works again. */
  noteRecovery({ condition, disk, height, isFetchingAccounts }: NodeStatus): void {
    const damage = this.#damage;
    if (damage.over === damage.repaired || condition !== 'working' || height < this.height) return;
    if (disk?.unrepaired !== 0 || isFetchingAccounts) return;
    damage.over = damage.repaired;
    this.#trace.count('recoveries', 'damage no longer excused');
  }

  /** Undefined unless the node is serving. A status is costly, so those who poll accept one of up to `ageMs`. */
  status(ageMs = 0): NodeStatus | undefined {
    const serving = this.#serving;
    if (!serving?.process.isAlive) return undefined;
    try {
      if (serving.last === undefined || serving.last.atMs + ageMs <= loop.nowMs)
        serving.last = { status: serving.process.run(serving.status), atMs: loop.nowMs };
    } catch (error) {
      // The status reads the database, so a failing disk can fail it like any request.
      if (error instanceof StorageError && this.hasFailingDisk) return undefined;
      throw error;
    }
    return serving.last.status;
  }

  /** A node may lack a block or fail to read it, but must never serve other bytes. Clients would hide that by retrying. */
  checkServedBlock(cid: CID): void {
    const serving = this.#serving;
    void serving?.process.perform(async () => {
      const bytes = await serving.block(cid).catch(() => undefined);
      this.#trace.count('work', 'checked: reads of damaged blocks');
      if (bytes && !equalBytes(sha256(bytes), cid.multihash.digest))
        this.#trace.fail('readable', `${this.name} serves a damaged block`);
    });
  }

  describe(): string {
    const status = this.status();
    if (status === undefined) return `${this.name} is down (${this.failures.at(-1) ?? 'no failure'})`;
    const { condition, height, round, voting, reachable } = status;
    return `${this.name} is ${condition} at ${height}/${round}, ${voting} of ${reachable} voting`;
  }

  /** Stops both services, and returns a function that lets them start again. */
  async stop(): Promise<() => void> {
    const releases = await Promise.all([this.node.stop(), this.backup.stop()]);
    return () => releases.forEach((release) => release());
  }

  #armStartCut(): void {
    const cut = this.cutAtStart;
    if (cut === undefined) return;
    const { starts = 1 } = cut;
    this.cutAtStart =
      starts > 1 ? { ...cut, count: cut.count + ((starts + 1) % 2), starts: starts - 1 } : undefined;
    const cancel = this.machine.armPowerCut(cut, 'a start');
    loop.at(loop.nowMs + START_MS, cancel);
  }

  /** Composes a node as cli/main.ts does, but without the lenient clock guard of a development network. */
  async #createNode(inputs: NodeStartInputs): Promise<RunningNode> {
    const process = currentProcess()!;
    const config = { ...inputs.config, devnet: false };
    const logger = this.#loggerOf(process);
    const onRestartNeeded = (): void => this.node.restartAtExit();
    const node = await createNode({ ...inputs, config, backend, logger, onRestartNeeded });
    const dashboard = createDashboard({
      services: node.services,
      settings: node.settings,
      backend,
      host: config.api.host,
      port: config.api.port,
      name: config.name,
      accountsFile: dataLayout(config.dataDir).accounts,
      assets: pathToFileURL(`${this.machine.disk.folder}/no-pages/`),
      clock: systemClock,
      logger,
    });
    node.services.onEvent((event) => {
      if (event.kind !== 'block' || !process.isAlive) return;
      this.height = event.block.height;
      this.failures = [];
      this.#chain.committed(this.name, event.block);
      if (this.hasFailingDisk && !this.isDamaged) this.#checkStatePages();
      for (const listener of this.blockListeners) listener();
    });
    void node.failure.then((cause) => this.#failed(process, cause));
    return {
      dashboardUrl: this.machine.plan.dashboardUrl,
      failure: node.failure,
      start: () =>
        this.#watch(async () => {
          await node.start();
          await dashboard.start();
          this.#serving = {
            process,
            status: () => dashboard.status(),
            block: (cid) => node.services.getLocalBlock(cid),
          };
        }),
      stop: async () => {
        this.#serving = undefined;
        await dashboard.stop();
        await node.stop();
      },
    };
  }

  /** A running node never reads its saved state, and soon replaces the pages that a failed save has spoilt. */
  #checkStatePages(): void {
    try {
      bypassingDisks(() => Array.from(pageSteps(dataLayout(this.machine.dataDir).ledger)));
    } catch (error) {
      this.#trace.fail('files-verify', `the saved state of ${this.name}: ${describeError(error)}`);
    }
  }

  async #watch<T>(step: () => Promise<T>): Promise<T> {
    try {
      return await step();
    } catch (error) {
      this.#failed(currentProcess()!, error);
      throw error;
    }
  }

  #failed(process: Process, cause: unknown): void {
    if (!process.isAlive) return;
    this.failures.push(describeError(cause));
    this.#trace.note(this.name, `EXITS: ${describeError(cause)}`);
    this.#trace.count('recoveries', 'restart after a failure');
    if (!this.hasFailingDisk && !this.isDamaged)
      this.#trace.fail('stays-up', `${this.name}: ${describeError(cause)}`);
  }

  #loggerOf(process: Process): Logger {
    const log = (facts: Record<string, unknown>, event: string): void => {
      if (!process.isAlive || ROUTINE_EVENTS.has(event) || facts['status'] === 401) return;
      const line = `${event} ${JSON.stringify(facts)}`;
      this.#trace.note(this.name, line);
      if (event in RECOVERIES) this.#trace.count('recoveries', RECOVERIES[event]!);
      this.#checkLogEvent(event, facts, `${this.name}: ${line}`);
    };
    return { debug: () => undefined, info: log, warn: log, error: log };
  }

  #checkLogEvent(event: string, facts: Record<string, unknown>, line: string): void {
    const trace = this.#trace;
    switch (event) {
      case 'node-started':
        if (Number(facts['height']) < this.height && !this.isDamaged)
          trace.fail('blocks-stay', `${line} after block ${this.height}`);
        this.localData.started();
        this.startedAtMs = loop.nowMs;
        break;
      case 'damage-found':
        if (!this.isDamaged) trace.fail('no-false-damage', line);
        if (facts['part'] === 'accounts') this.localData.loseAccounts();
        break;
      case 'problem-found':
        if (facts['part'] !== 'clock' || this.mayBlameClock) break;
        // "A line that delays every message by more than half a second causes the same warning."
        if (loop.nowMs < this.delayedUntilMs) trace.count('exceptions', 'clock warning on a slow line');
        else trace.fail('true-advice', line);
        break;
      case 'equivocation':
        this.#chain.equivocated(String(facts['validator']));
        break;
      case 'ledger-forked':
        trace.fail('agreement', line);
    }
  }

  #readBackupOutput(text: string): void {
    if (text.includes('repairing the backup')) {
      this.#trace.count('recoveries', 'backup repairs itself');
      if (!this.isBackupDamaged && !this.wasDamaged && !this.hasFailingDisk)
        this.#trace.fail('no-false-damage', `${this.name}: ${text}`);
    }
    const [, height, coverage] = /backup at height (\d+), (\w+)/.exec(text) ?? [];
    if (height === undefined) return;
    this.#trace.count('work', 'backup updates');
    this.backupHeight = coverage === 'complete' ? Number(height) : (this.backupHeight ?? 0);
    this.localData.backedUp(loop.nowMs);
  }
}
