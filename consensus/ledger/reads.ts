import type { LedgerState, StateChange } from './ledger-state.ts';
import { bytesToText } from './map/tree.ts';
import type { Get } from './schema/index.ts';

/** More are read in the time of some blocks only by who has no good use for them. */
const READS_MAX = 4096;
const READ_BYTES_MAX = 8 * 1024 * 1024;

/** What was read of one state. */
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

  /** For the state after these changes. Whoever still asks the former one begins anew. */
  passOn(to: LedgerState, changes: readonly StateChange[]): Reads {
    const reads = new Reads(to);
    reads.#known = this.#known;
    reads.#bytes = this.#bytes;
    this.#forget();
    for (const [key, value] of changes) {
      const name = bytesToText(key);
      // What was read before it was written, a count or a nonce, will be read again.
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
 * `get` of a state for whoever decodes what he reads, and changes nothing of it. Rules read the same few entries again and
 * again: the same array comes back, by which its decoded entry is found as well (`remembering`).
 */
export function readsOf(state: LedgerState): Get {
  return (state.reads ??= new Reads(state)).get;
}

/** What was read of a state stands in the next one as well, but for the `changes` of the block between them. */
export function carryOverReads(from: LedgerState, to: LedgerState, changes: readonly StateChange[]): void {
  if (from.reads !== undefined && from !== to) to.reads = from.reads.passOn(to, changes);
}
