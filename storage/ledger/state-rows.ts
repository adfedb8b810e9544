import type { DatabaseSync } from 'node:sqlite';
import type { Chain } from './chain.ts';
import { verifyRow } from '../sqlite/row-checksum.ts';
import { decodeRows } from './row-log.ts';

/** A row of the ledger's state. A null value removes it. */
export type StateRow = readonly [key: Uint8Array, value: Uint8Array | null];

/** State rows are stored with the block that changed them, under an empty namespace. */
export const STATE_NAMESPACE = '';

/** The stored state changes of the blocks, from which the state's pages are built. */
export class StateRows {
  readonly #database: DatabaseSync;
  readonly #chain: Chain;

  constructor(database: DatabaseSync, chain: Chain) {
    this.#database = database;
    this.#chain = chain;
  }

  /**
   * The height up to which the store has the state itself instead of each block's changes. It is 0 except for
   * a store of the first release, or one that installed a snapshot.
   */
  get baseHeight(): number {
    const row = this.#database
      .prepare(
        `SELECT coalesce(
           (SELECT height FROM base), (SELECT min(height) - 1 FROM changes), (SELECT max(height) FROM blocks), 0
         ) AS height
         WHERE EXISTS (SELECT 1 FROM state)`,
      )
      .get();
    return Number(row?.['height'] ?? 0);
  }

  /** The rows of the state at `baseHeight` that follow the key `after`, in key order. */
  *base(after: Uint8Array): Generator<StateRow> {
    const rows = this.#database.prepare('SELECT * FROM state WHERE key > ? ORDER BY key');
    for (const row of rows.iterate(after)) {
      const { key, value } = verifyRow(this.#database, 'state', row);
      yield [key as Uint8Array, value as Uint8Array];
    }
  }

  /**
   * The changes of each block after a height that changed anything.
   * @throws StorageError `read-failed` when a block is damaged
   */
  *after(height: number): Generator<{ readonly height: number; readonly rows: readonly StateRow[] }> {
    for (const { height: at, changes } of this.#chain.changesAfter(height))
      yield { height: at, rows: rowsOf(changes) };
  }

  /** The changes of one block; undefined if the block is missing or not above `baseHeight`. */
  at(height: number): readonly StateRow[] | undefined {
    const entry = height > this.baseHeight ? this.#chain.at(height) : undefined;
    return entry && rowsOf(entry.changes);
  }
}

const rowsOf = (changes: Uint8Array): StateRow[] =>
  decodeRows(changes).flatMap(([namespace, key, value]): StateRow[] =>
    namespace === STATE_NAMESPACE ? [[key, value]] : [],
  );
