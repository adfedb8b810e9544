import { uint64, utf8 } from '#crypto';
import type { LedgerStore, PrivateRow } from '#storage';
import { startTimeSlice, type Clock } from '../runtime/clock.ts';
import { errorCode, type Logger } from '../runtime/logger.ts';

const HEIGHT = utf8('height');
/** Whoever reads the rows waits for so many blocks of which there are none yet. */
const BLOCKS_WAITED_FOR = 32;
const RETRY_MS = 5_000;
/** Progress over blocks that gave no rows is written this often: more are not gone through again after a crash. */
const PROGRESS_BLOCKS = 64;

export interface ChainIndexerInit {
  store: Pick<LedgerStore, 'blockAt' | 'get' | 'writeSoon'>;
  clock: Clock;
  logger: Logger;
  height(): number;
  /** Name of the index. The namespace `<name>-progress` records the height that it has reached. */
  name: string;
  rowsOf(found: { readonly block: Uint8Array; readonly certificate: Uint8Array }): PrivateRow[];
  /** The rows of a block are there. */
  written?(height: number): void;
}

/** Rows of a node that are made of the committed blocks alone, in order, and made again from them when they are not there. */
export class ChainIndexer {
  readonly #init: ChainIndexerInit;
  #cancel: (() => void) | undefined;
  #stopped = false;
  /** Gone through since the start, and of that what the store knows. */
  #through: number | undefined;
  #written = 0;

  constructor(init: ChainIndexerInit) {
    this.#init = init;
  }

  stop(): void {
    this.#stopped = true;
    this.#cancel?.();
  }

  /** At the start, and when something was committed. */
  wake(delayMs = 0): void {
    if (this.#stopped) return;
    this.#cancel?.();
    this.#cancel = this.#init.clock.setTimeout(() => {
      try {
        const before = this.through();
        // Without the next block there is nothing to do until somebody has brought it.
        if (!this.#writeUntil(startTimeSlice()) && this.through() > before) this.wake();
      } catch (error) {
        this.#init.logger.warn({ code: errorCode(error), rows: this.#init.name }, 'rows-wait');
        this.wake(RETRY_MS);
      }
    }, delayMs);
  }

  /** The height up to which there are rows. */
  through(): number {
    if (this.#through !== undefined) return this.#through;
    const row = this.#init.store.get(this.#progress(), HEIGHT);
    this.#written = row === undefined ? 0 : Number(new DataView(row.buffer, row.byteOffset).getBigUint64(0));
    return (this.#through = this.#written);
  }

  /** The next blocks, for whoever reads the rows; true when none is left. */
  writeOn(): boolean {
    let blocks = 0;
    return this.#writeUntil(() => ++blocks >= BLOCKS_WAITED_FOR);
  }

  /** A node that catches up has thousands of blocks before it, and others want the processor meanwhile. */
  #writeUntil(isOver: () => boolean): boolean {
    const { store, height, rowsOf, written } = this.#init;
    for (let at = this.through() + 1; at <= height(); at += 1) {
      const found = store.blockAt(at);
      if (found === undefined) return false;
      const rows = rowsOf(found);
      if (rows.length > 0 || at >= this.#written + PROGRESS_BLOCKS) {
        // Lost with a power cut, the progress is lost as well, and the block is gone through again.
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
