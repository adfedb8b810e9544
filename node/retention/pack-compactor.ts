import { randomInt } from 'node:crypto';
import { HOUR_MS, MINUTE_MS } from '#base';
import type { DurableBlockstore } from '#storage';
import { BackgroundTask } from '../runtime/background-task.ts';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

/**
 * Interval over which deletions are batched, since each compaction rewrites whole packs. It leaves most of a
 * day for retries.
 */
const INTERVAL_MS = 6 * HOUR_MS;
const RETRY_MS = 10 * MINUTE_MS;
const VERIFY_PAUSE_MS = 60_000;

export interface PackCompactorInit {
  readonly blockstore: DurableBlockstore;
  readonly clock: Pick<Clock, 'setTimeout'>;
  readonly logger: Logger;
  /** Whether retention has deleted everything that the ledger has erased. */
  readonly isSettled: () => boolean;
  /** Whether damage to the block store was found recently, even by an earlier process. */
  readonly wasDamaged: () => boolean;
}

/**
 * Removes deleted bytes from the disk, at every start and then every six hours. It also verifies one local
 * pack a minute, which finds problems that reading individual blocks cannot: damage between blocks, rows
 * missing from the index, and erased blocks that escaped deletion because of such damage.
 */
export class PackCompactor {
  readonly #init: PackCompactorInit;
  readonly #compaction: BackgroundTask;
  readonly #verification: BackgroundTask;
  readonly #stopping = new AbortController();
  #unverified: string[] = [];

  constructor(init: PackCompactorInit) {
    this.#init = init;
    this.#compaction = new BackgroundTask(init.clock);
    this.#verification = new BackgroundTask(init.clock);
  }

  start(): void {
    this.#compaction.schedule(0, () => this.#compact());
    this.#verification.schedule(RETRY_MS, () => this.#verifyNext());
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all([this.#compaction.stop(), this.#verification.stop()]);
  }

  async #compact(): Promise<void> {
    const { blockstore, logger } = this.#init;
    const { signal } = this.#stopping;
    try {
      let delayMs = INTERVAL_MS;
      try {
        await blockstore.compact({ signal });
      } finally {
        // Check afterwards, because compaction itself may find damage. Check even if it failed, so that an
        // unavailable bucket does not delay the cleanup of local packs.
        if (this.#init.wasDamaged() && (await this.#deleteRevived())) delayMs = RETRY_MS;
      }
      this.#compaction.schedule(delayMs, () => this.#compact());
    } catch (error) {
      if (!signal.aborted) logger.warn({ code: errorCode(error) }, 'compaction-failed');
      this.#compaction.schedule(RETRY_MS, () => this.#compact());
    }
  }

  /**
   * Deletes erased blocks that are in the index again because their tombstones were lost. It reads only the index, so it
   * covers the bucket too. Returns whether it found any, which then need another compaction.
   */
  async #deleteRevived(): Promise<boolean> {
    const { blockstore, isSettled } = this.#init;
    let hasFound = false;
    for await (const { cid } of blockstore.getAll({ signal: this.#stopping.signal })) {
      if (!blockstore.isErased(cid)) continue;
      hasFound = true;
      // Wait until retention has settled, because it may still need an erased header to find the record's
      // body.
      if (isSettled()) await blockstore.delete(cid);
    }
    return hasFound;
  }

  async #verifyNext(): Promise<void> {
    const { blockstore, logger, isSettled } = this.#init;
    try {
      const local = blockstore.packs().flatMap(({ name, place }) => (place === 'remote' ? [] : name));
      const present = new Set(local);
      this.#unverified = this.#unverified.filter((name) => present.has(name));
      if (this.#unverified.length === 0) this.#unverified = local;
      // Verify the packs in random order, which needs no saved position and favours no pack after a restart.
      for (const name of this.#unverified.splice(randomInt(this.#unverified.length || 1), 1)) {
        for await (const blocks of blockstore.scanPack(name)) {
          const erased = blocks.map(({ cid }) => cid).filter((cid) => blockstore.isErased(cid));
          if (erased.length > 0 && isSettled()) await blockstore.deleteBatch(erased);
        }
      }
    } catch (error) {
      logger.warn({ code: errorCode(error) }, 'scrub-waits');
    }
    const pauseMs = this.#unverified.length > 0 ? VERIFY_PAUSE_MS : INTERVAL_MS;
    this.#verification.schedule(pauseMs, () => this.#verifyNext());
  }
}
