import type { LedgerState, StateChange } from './ledger-state.ts';
import { bytesToText } from './map/tree.ts';
import type { Get } from './schema/index.ts';

/**
 * Limits of the read cache, which is emptied when it reaches either. Normal traffic stays below them for several
 * blocks.
 */
const READS_MAX = 4096;
const READ_BYTES_MAX = 8 * 1024 * 1024;

/** A cache of the values that were read from one state. */
export class Reads {
  readonly #state: LedgerState;
  #known = new Map<string, Uint8Array | undefined>();
  #bytes = 0;

  constructor(state: LedgerState) {
    this.#state = state;
  }

  readonly get: Get = (key) => {
    const name = bytesToText(key);
    const value = this.#known.get(name);
    if (value !== undefined || this.#known.has(name)) return value;
    if (this.#known.size >= READS_MAX || this.#bytes > READ_BYTES_MAX) this.#forget();
    const read = this.#state.get(key);
    this.#known.set(name, read);
    this.#bytes += read?.length ?? 0;
    return read;
  };

  /** Moves the cache to the state that results from `changes`. The old state continues with an empty cache. */
  transferTo(to: LedgerState, changes: readonly StateChange[]): Reads {
    const reads = new Reads(to);
    reads.#known = this.#known;
    reads.#bytes = this.#bytes;
    this.#forget();
    for (const [key, value] of changes) {
      const name = bytesToText(key);
      // Update only cached keys. A value that was read and then written, such as a count or a nonce, will be read
      // again.
      if (!reads.#known.has(name)) continue;
      reads.#bytes += (value?.length ?? 0) - (reads.#known.get(name)?.length ?? 0);
      reads.#known.set(name, value ?? undefined);
    }
    return reads;
  }

  #forget(): void {
    this.#known = new Map();
    this.#bytes = 0;
  }
}

/**
 * A cached `get` for callers that never modify the returned bytes. Rules read the same few entries repeatedly. Each
 * read returns the same array, which also lets `remembering` find the decoded entry by identity.
 */
export function readsOf(state: LedgerState): Get {
  return (state.reads ??= new Reads(state)).get;
}

/** Moves a state's read cache to the next state, applying the `changes` of the block between them. */
export function carryOverReads(from: LedgerState, to: LedgerState, changes: readonly StateChange[]): void {
  if (from.reads !== undefined && from !== to) to.reads = from.reads.transferTo(to, changes);
}
