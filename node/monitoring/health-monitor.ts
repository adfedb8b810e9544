import type { NodeStatus } from '#node/api';
import { DISK_RESERVE_BYTES, DiskSpace } from '#storage';
import { readBackupStatus } from '../backup/backup-log.ts';
import { CLOCK_OFFSET_MS_MAX } from '../consensus/clock-guard.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import { errorCode } from '../runtime/logger.ts';
import type { NodeContext } from '../startup/node-context.ts';
import type { NodeComponents } from '../startup/components.ts';
import { lastHeightBefore } from './future-block.ts';
import { PagesProbe } from './pages-probe.ts';
import { findProblems, type Problem } from './problems.ts';

const INTERVAL_MS = 1_000;
const LOW_SPACE_BYTES = 2e9;
/** Grace period after start-up, while members connect. */
const QUIET_MS = 15_000;
/** Rounds in which transactions wait and no block arrives, before the network counts as stopped. */
const STALLED_ROUNDS = 30;

type Parts = Pick<NodeComponents, 'application' | 'writeProbe' | 'holderProbe'>;

/** Runs the probes, watches the chain, the disk and the backups for the node's status, and logs problems as they begin and end. */
export class HealthMonitor {
  readonly #context: NodeContext;
  readonly #parts: Parts;
  readonly #status: () => NodeStatus;
  readonly #task: BackgroundTask;
  readonly #pages: PagesProbe;
  readonly #startedMs = performance.now();
  #health: Pick<NodeStatus, 'disk' | 'backup'> = {};
  #waiting = { height: 0, rounds: 0 };
  #lastGoodHeight: number | undefined;
  /** The problems of the last round, by part. */
  #logged = new Map<Problem['part'], Problem[]>();

  constructor(context: NodeContext, parts: Parts, status: () => NodeStatus) {
    this.#context = context;
    this.#parts = parts;
    this.#status = status;
    this.#task = new BackgroundTask(context.clock);
    this.#pages = new PagesProbe(context.config, context.clock);
  }

  get health(): Pick<NodeStatus, 'disk' | 'backup' | 'storageFault' | 'droppedLogLines'> &
    PagesProbe['status'] {
    const storageFault = this.#parts.writeProbe.fault;
    const droppedLogLines = this.#context.droppedLines?.();
    return {
      ...this.#health,
      ...this.#pages.status,
      ...(storageFault && { storageFault }),
      ...(droppedLogLines && { droppedLogLines }),
    };
  }

  /** Whether transactions have been waiting for a block for too long. */
  get isStalled(): boolean {
    return this.#waiting.height === this.#parts.application.height && this.#waiting.rounds >= STALLED_ROUNDS;
  }

  /** If the newest block is dated in the future, the height of the last block that is not. */
  get lastGoodHeight(): number | undefined {
    return this.#lastGoodHeight;
  }

  async start(): Promise<void> {
    this.#parts.writeProbe.start();
    this.#parts.holderProbe.start();
    this.#pages.start(() => this.#status().node);
    await this.#round();
  }

  async stop(): Promise<void> {
    await Promise.all([
      this.#task.stop(),
      this.#pages.stop(),
      this.#parts.writeProbe.stop(),
      this.#parts.holderProbe.stop(),
    ]);
  }

  async #round(): Promise<void> {
    try {
      this.#watchChain();
      await this.#measure();
      if (performance.now() - this.#startedMs > QUIET_MS) this.#logChanges();
    } catch (error) {
      this.#context.logger.error({ what: errorCode(error) }, 'monitor-failed');
    }
    this.#task.schedule(INTERVAL_MS, () => this.#round());
  }

  #watchChain(): void {
    const { application } = this.#parts;
    const { height, mempool } = application;
    const nowMs = this.#context.clock.now();
    const isWaiting = mempool.hasReady && height === this.#waiting.height;
    this.#waiting = { height, rounds: isWaiting ? this.#waiting.rounds + 1 : 0 };
    const isAhead = application.head().time > nowMs + CLOCK_OFFSET_MS_MAX;
    this.#lastGoodHeight = isAhead ? lastHeightBefore(application, nowMs) : undefined;
  }

  async #measure(): Promise<void> {
    const { config, damage, clock } = this.#context;
    // Ignore errors here: the write probe reports a missing data directory.
    const freeBytes = await new DiskSpace(config.dataDir).freeBytes().catch(() => Number.POSITIVE_INFINITY);
    const entries = damage.entries();
    const backup = readBackupStatus(config.dataDir, clock.now());
    const { syncMs } = this.#parts.writeProbe;
    this.#health = {
      disk: {
        space: freeBytes < DISK_RESERVE_BYTES ? 'full' : freeBytes < LOW_SPACE_BYTES ? 'low' : 'ok',
        damaged: new Set(entries.map(({ file }) => file)).size,
        unrepaired: entries.filter(({ isHandled }) => !isHandled).length,
        ...(syncMs !== undefined && { syncMs }),
      },
      ...(backup && { backup }),
    };
  }

  #logChanges(): void {
    const { logger } = this.#context;
    const problems = findProblems(this.#status());
    const byPart = Map.groupBy(problems, ({ part }) => part);
    for (const problem of problems)
      if (!this.#logged.get(problem.part)?.some(({ state }) => state === problem.state))
        logger.warn({ ...problem }, 'problem-found');
    for (const part of this.#logged.keys()) if (!byPart.has(part)) logger.info({ part }, 'problem-ended');
    this.#logged = byPart;
  }
}
