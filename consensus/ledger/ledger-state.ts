import { prove } from './map/proof.ts';
import {
  bytesToText,
  find,
  lastOf,
  leavesOf,
  textToBytes,
  update,
  type Change,
  type Tree,
} from './map/tree.ts';
import { wordsToBytes } from './map/tree-hash.ts';
import type { Reads } from './reads.ts';

/** One write to the state: a 32-byte key and its new value, or null if the key was removed. */
export type StateChange = [key: Uint8Array, value: Uint8Array | null];

/** An immutable version of the ledger's state. Later versions share its unchanged parts. */
export class LedgerState {
  readonly tree: Tree | null;
  /**
   * A token that is shared with all states derived from this one. The node holds a weak reference to it, to
   * detect when none of those states needs its stored pages any more. See `StoredStates.renew`.
   */
  readonly reader: object;
  /**
   * The cache of `readsOf`. A WeakMap would keep each state and its changes alive until the next full garbage
   * collection.
   */
  reads: Reads | undefined;
  readonly #root: Uint8Array;

  constructor(tree: Tree | null, reader: object = {}) {
    this.tree = tree;
    this.reader = reader;
    this.#root = tree === null ? new Uint8Array(32) : wordsToBytes(tree);
  }

  /** The 32-byte state root; all zeros for the empty state. */
  get root(): Uint8Array {
    return this.#root.slice();
  }

  /** A copy of the value, or undefined. */
  get(key: Uint8Array): Uint8Array | undefined {
    const value = find(this.tree, bytesToText(key));
    return value === undefined ? undefined : textToBytes(value);
  }

  /** One proof with the value or the absence of every key, see `verifyProof`. At most PROOF_KEYS_MAX keys. */
  prove(keys: readonly Uint8Array[]): Uint8Array {
    return prove(this.tree, keys);
  }

  /** All entries, in ascending order of key. */
  *entries(): Generator<[Uint8Array, Uint8Array]> {
    for (const leaf of leavesOf(this.tree)) yield [textToBytes(leaf.key), textToBytes(leaf.value)];
  }

  /** The greatest key. */
  lastKey(): Uint8Array | undefined {
    const leaf = lastOf(this.tree);
    return leaf === null ? undefined : textToBytes(leaf.key);
  }

  /** Returns the state with these changes applied. They may be in any order, but each key may appear only once. */
  with(changes: Iterable<readonly [Uint8Array, Uint8Array | null]>): LedgerState {
    const sorted: Change[] = [];
    for (const [key, value] of changes) {
      sorted.push({ key: bytesToText(key), value: value === null ? null : bytesToText(value) });
    }
    sorted.sort((a, b) => (a.key < b.key ? -1 : 1));
    return sorted.length === 0 ? this : new LedgerState(update(this.tree, sorted), this.reader);
  }
}

/** Rebuilds a state from the rows that `entries` returned. */
export function restoreState(rows: Iterable<readonly [Uint8Array, Uint8Array]>): LedgerState {
  return new LedgerState(null).with(rows);
}
