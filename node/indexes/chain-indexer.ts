import { uint64, utf8 } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';
import { startTimeSlice, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

const HEIGHT = utf8('height');
/** Maximum number of blocks that are indexed while a reader waits. */
const BLOCKS_WAITED_FOR = 32;
const RETRY_MS = 5_000;
/** Progress is saved this often when blocks yield no rows, which bounds the work repeated after a crash. */
const PROGRESS_BLOCKS = 64;

export interface ChainIndexerInit {
  store: Pick<LedgerStore, 'blockAt' | 'get' | 'writeSoon'>;
  clock: Clock;
  logger: Logger;
  height(): number;
  /** Name of the index. The namespace `<name>-progress` records the height that it has reached. */
  name: string;
  rowsOf(found: { readonly block: Uint8Array; readonly certificate: Uint8Array }): PrivateRow[];
  /** Called after a block has been indexed. */
  written?(height: number): void;
}

/** The progress of the slowest index, if it is too far behind for a reader to wait for it. */
export function indexingProgress(
  indexes: readonly Pick<ChainIndexer, 'through'>[],
  height: number,
): { done: number; all: number } | undefined {
  const done = Math.min(...indexes.map((index) => index.through()));
  return height - done > BLOCKS_WAITED_FOR ? { done, all: height } : undefined;
}

/** Builds a local index from the committed blocks, in order, and rebuilds it if it is missing. */
export class ChainIndexer {
  readonly #init: ChainIndexerInit;
  #cancel: (() => void) | undefined;
  #stopped = false;
  /** The last height indexed. `#written` is the last height saved in the store. */
  #through: number | undefined;
  #written = 0;

  constructor(init: ChainIndexerInit) {
    this.#init = init;
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
  }

  /** Schedules indexing. Call it at start-up and after each commit. */
  wake(delayMs = 0): void {
    if (this.#stopped) return;
    this.#cancel?.();
    this.#cancel = this.#init.clock.setTimeout(() => {
      try {
        const before = this.through();
        // If the next block is missing, there is nothing to do until it has been fetched.
        if (!this.#writeUntil(startTimeSlice()) && this.through() > before) this.wake();
      } catch (error) {
        this.#init.logger.warn({ code: errorCode(error), rows: this.#init.name }, 'rows-wait');
        this.wake(RETRY_MS);
      }
    }, delayMs);
  }

  /** The last height that has been indexed. */
  through(): number {
    if (this.#through !== undefined) return this.#through;
    const row = this.#init.store.get(this.#progress(), HEIGHT);
    this.#written = row === undefined ? 0 : Number(new DataView(row.buffer, row.byteOffset).getBigUint64(0));
    return (this.#through = this.#written);
  }

  /** Indexes the next few blocks for a waiting reader. Returns true if the index is up to date. */
  indexNextBlocks(): boolean {
    let blocks = 0;
    return this.#writeUntil(() => ++blocks >= BLOCKS_WAITED_FOR);
  }

  /** Indexes until `isOver`, so that a backlog of thousands of blocks does not block the event loop. */
  #writeUntil(isOver: () => boolean): boolean {
    const { store, height, rowsOf, written } = this.#init;
    for (let at = this.through() + 1; at <= height(); at += 1) {
      const found = store.blockAt(at);
      if (found === undefined) return false;
      const rows = rowsOf(found);
      if (rows.length > 0 || at >= this.#written + PROGRESS_BLOCKS) {
        // No fsync is needed: if a power cut loses these rows, it also loses the progress, so the block is
        // indexed again.
        store.writeSoon([...rows, [this.#progress(), HEIGHT, uint64(at)]]);
        this.#written = at;
      }
      this.#through = at;
      written?.(at);
      if (isOver()) return at === height();
    }
    return true;
  }

  #progress(): string {
    return `${this.#init.name}-progress`;
  }
}
