import type { NodeStatus } from '#node/api';
import { DISK_RESERVE_BYTES, DiskSpace } from '#storage';
import { readBackupStatus } from '../backup/backup-log.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import { errorCode } from '../runtime/logger.ts';
import type { NodeContext } from '../startup/node-context.ts';
import { findProblems } from './problems.ts';

const INTERVAL_MS = 1_000;
const LOW_SPACE_BYTES = 2e9;
/** Members need a moment to connect after a start. */
const QUIET_MS = 15_000;

/** Watches the disk and the backups for the node's status, and logs problems as they begin and end. */
export class HealthMonitor {
  readonly #context: NodeContext;
  readonly #status: () => NodeStatus;
  readonly #task: BackgroundTask;
  readonly #startedMs = performance.now();
  #health: Pick<NodeStatus, 'disk' | 'backup'> = {};
  /** The state of each part that has a problem. */
  #logged = new Map<string, string>();

  constructor(context: NodeContext, status: () => NodeStatus) {
    this.#context = context;
    this.#status = status;
    this.#task = new BackgroundTask(context.clock);
  }

  get health(): Pick<NodeStatus, 'disk' | 'backup'> {
    return this.#health;
  }

  async start(): Promise<void> {
    try {
      await this.#measure();
      if (performance.now() - this.#startedMs > QUIET_MS) this.#logChanges();
    } catch (error) {
      this.#context.logger.error({ what: errorCode(error) }, 'monitor-failed');
    }
    this.#task.schedule(INTERVAL_MS, () => this.start());
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  async #measure(): Promise<void> {
    const { config, damage, clock } = this.#context;
    const freeBytes = await new DiskSpace(config.dataDir).freeBytes();
    const entries = damage.entries();
    const backup = readBackupStatus(config.dataDir, clock.now());
    this.#health = {
      disk: {
        space: freeBytes < DISK_RESERVE_BYTES ? 'full' : freeBytes < LOW_SPACE_BYTES ? 'low' : 'ok',
        damaged: entries.length,
        unrepaired: entries.filter(({ isHandled }) => !isHandled).length,
      },
      ...(backup && { backup }),
    };
  }

  #logChanges(): void {
    const { logger } = this.#context;
    const problems = findProblems(this.#status());
    const states = new Map<string, string>(problems.map(({ part, state }) => [part, state]));
    for (const problem of problems)
      if (this.#logged.get(problem.part) !== problem.state) logger.warn({ ...problem }, 'problem-found');
    for (const part of this.#logged.keys()) if (!states.has(part)) logger.info({ part }, 'problem-ended');
    this.#logged = states;
  }
}
