import { MINUTE_MS } from '#base';
import { accountsFolderFiles, damageBehind, verifyAccountsFile, verifyLedgerFiles } from '#storage';
import { dataLayout } from '../config.ts';
import type { DamageLog } from '../monitoring/damage-log.ts';
import { BackgroundTask } from '../runtime/background-task.ts';
import { sleep, startTimeSlice, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

/** Pause after each time slice, so that a pass uses at most a quarter of a core. */
const PAUSE_MS = 30;
const REST_MS_MIN = 10 * MINUTE_MS;
/** For a large ledger, the pause between passes is this multiple of the last pass's duration. */
const REST_FACTOR = 20;

interface LedgerScrubInit {
  readonly dataDir: string;
  readonly damage: DamageLog;
  readonly clock: Clock;
  readonly logger: Logger;
}

/**
 * Rereads the ledger's files and the accounts after start-up and then periodically. A full scan is needed
 * because a lookup cannot detect a row whose key is damaged.
 */
export class LedgerScrub {
  readonly #init: LedgerScrubInit;
  readonly #task: BackgroundTask;

  constructor(init: LedgerScrubInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
  }

  start(delayMs = 0): void {
    this.#task.schedule(delayMs, () => this.#pass());
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  async #pass(): Promise<void> {
    const { ledger, accounts } = dataLayout(this.#init.dataDir);
    const beganMs = performance.now();
    // Damage that is reported during the pass may be in a block that the pass has already read.
    const wasDamaged = this.#init.damage.isPending('chain');
    if ((await this.#verify(verifyLedgerFiles(ledger))) && wasDamaged) this.#init.damage.repaired('chain');
    for (const file of accountsFolderFiles(accounts)) await this.#verify(verifyAccountsFile(file));
    this.start(Math.max(REST_MS_MIN, REST_FACTOR * (performance.now() - beganMs)));
  }

  /** Returns whether the verification ran to completion. */
  async #verify(steps: Iterable<string>): Promise<boolean> {
    const { damage, clock, logger } = this.#init;
    try {
      let isOver = startTimeSlice();
      for (const _ of steps) {
        if (!isOver()) continue;
        await sleep(clock, PAUSE_MS);
        if (this.#task.isStopped) return false;
        isOver = startTimeSlice();
      }
      return true;
    } catch (error) {
      const found = damageBehind(error);
      if (found) damage.report(found);
      else logger.warn({ code: errorCode(error) }, 'scrub-waits');
      return false;
    }
  }
}
