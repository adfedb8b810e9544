import { concatBytes, parseLink, utf8, type CID } from '#crypto';
import type { LedgerStore } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';
import { BackgroundTask } from '../runtime/background-task.ts';

const ROW_NAMESPACE = 'wanted-attachments';
const NONE = new Uint8Array(0);
const RETRY_MS = 2_000;
const RETRY_MS_MAX = 60_000;
/** Maximum attachments in one round, so that catching up after a long outage does not flood the peers. */
const ROUND_MAX = 64;
/** Concurrent fetches, to hide the latency of distant peers. */
const CONCURRENCY = 8;
const COUNTED_MAX = 1_000;

export interface AttachmentFetcherInit {
  store: LedgerStore;
  clock: Clock;
  logger: Logger;
  has(cid: CID): Promise<boolean>;
  /** Erased blocks are no longer fetched. */
  isErased(cid: CID): boolean;
  /** Fetches a block from any member and stores it durably. It fails once the transfer makes no progress. */
  fetch(cid: CID, signal: AbortSignal): Promise<void>;
}

/**
 * Fetches every sealed block that a committed transaction links. Each wanted block has a durable row until it
 * arrives, so none is forgotten and a node that was offline catches up.
 */
export class AttachmentFetcher {
  readonly #init: AttachmentFetcherInit;
  readonly #task: BackgroundTask;
  #delayMs = RETRY_MS;
  /** Where the next round starts, so that unavailable blocks do not hold up the rest. */
  #from: Uint8Array = NONE;

  constructor(init: AttachmentFetcherInit) {
    this.#init = init;
    this.#task = new BackgroundTask(init.clock);
  }

  start(): void {
    this.#schedule(0);
  }

  async stop(): Promise<void> {
    await this.#task.stop();
  }

  /**
   * Queues a committed block's attachments before that block counts as processed. A crash may repeat the
   * call.
   */
  want(cids: readonly CID[]): void {
    if (cids.length === 0) return;
    this.#init.store.writeSoon(cids.map((cid) => [ROW_NAMESPACE, utf8(cid.toString()), NONE]));
    this.#delayMs = RETRY_MS;
    this.#schedule(0);
  }

  /** The number of blocks still to fetch, up to `COUNTED_MAX`. */
  missing(): number {
    return this.#init.store.range(ROW_NAMESPACE, NONE, COUNTED_MAX).length;
  }

  #schedule(delayMs: number): void {
    this.#task.schedule(delayMs, () =>
      this.#work().catch((error: unknown) => {
        this.#init.logger.warn({ code: errorCode(error) }, 'copies-wait');
        this.#schedule(RETRY_MS_MAX);
      }),
    );
  }

  async #work(): Promise<void> {
    const { store } = this.#init;
    const wanted = store.range(ROW_NAMESPACE, NONE, ROUND_MAX, this.#from).map(([key]) => key);
    const isEnd = wanted.length < ROUND_MAX;
    const isWhole = isEnd && this.#from === NONE;
    this.#from = isEnd ? NONE : concatBytes(wanted.at(-1) ?? NONE, Uint8Array.of(0));
    const fetched: Uint8Array[] = [];
    const open = wanted.values();
    const worker = async (): Promise<void> => {
      for (const key of open) if (await this.#fetchAttachment(key)) fetched.push(key);
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, worker));
    if (this.#task.isStopped) return;
    // If a power cut loses this write, the next round finds that the block is already stored.
    if (fetched.length > 0) store.writeSoon(fetched.map((key) => [ROW_NAMESPACE, key, null]));
    if (isWhole && wanted.length === 0) return;
    const isStuck = fetched.length === 0 && isEnd;
    if (isStuck) this.#delayMs = Math.min(this.#delayMs * 2, RETRY_MS_MAX);
    this.#schedule(isStuck ? this.#delayMs : 0);
  }

  async #fetchAttachment(key: Uint8Array): Promise<boolean> {
    if (this.#task.isStopped) return false;
    try {
      const cid = parseLink(new TextDecoder().decode(key));
      if (this.#init.isErased(cid) || (await this.#init.has(cid))) return true;
      await this.#init.fetch(cid, this.#task.signal());
      return true;
    } catch (error) {
      this.#init.logger.debug({ code: errorCode(error) }, 'attachment-not-here-yet');
      return false;
    }
  }
}
