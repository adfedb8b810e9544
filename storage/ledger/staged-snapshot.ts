import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import { withChecksum } from '../sqlite/row-checksum.ts';
import { openStatePages, PAGES_FILE, type StatePages } from './state-pages.ts';
import type { StateRow } from './state-rows.ts';

const STAGED_PAGES_FILE = 'coming.pages';
/** Rows are read in batches, so that no statement stays open while the node writes. */
const ROWS_AT_ONCE = 4_000;

/**
 * A snapshot being downloaded, first as rows and then as pages. The ledger's own state stays in use until
 * `LedgerStore.installSnapshot` replaces it. Writes are not synced, because everything can be fetched again.
 */
export class StagedSnapshot {
  readonly #database: DatabaseSync;
  readonly #directory: string;
  readonly #transact: (change: () => void) => void;
  #pages: StatePages | undefined;

  constructor(database: DatabaseSync, directory: string, transact: (change: () => void) => void) {
    this.#database = database;
    this.#directory = directory;
    this.#transact = transact;
  }

  /** The rows from `from` up to the optional key `to`. Undefined if they exceed `bytesMax`. */
  between(from: Uint8Array, to: Uint8Array | undefined, bytesMax: number): StateRow[] | undefined {
    const select = this.#database.prepare(
      `SELECT key, value FROM coming WHERE key >= ? ${to ? 'AND key < ?' : ''} ORDER BY key`,
    );
    const rows: StateRow[] = [];
    let bytes = 0;
    for (const found of select.iterate(from, ...(to ? [to] : []))) {
      const row = rowOf(found);
      bytes += row[0].length + (row[1]?.length ?? 0);
      if (bytes > bytesMax) return undefined;
      rows.push(row);
    }
    return rows;
  }

  /** Replaces the rows in the range that `between` would return. @throws StorageError `write-failed` */
  replace(from: Uint8Array, to: Uint8Array | undefined, rows: Iterable<StateRow>): void {
    this.#transact(() => {
      this.#database
        .prepare(`DELETE FROM coming WHERE key >= ? ${to ? 'AND key < ?' : ''}`)
        .run(from, ...(to ? [to] : []));
      const insert = this.#database.prepare('INSERT INTO coming VALUES (?, ?, ?)');
      for (const [key, value] of rows) insert.run(...withChecksum(key, value));
    });
  }

  /** All rows, in order of key. */
  *rows(): Generator<StateRow> {
    const next = this.#database.prepare('SELECT key, value FROM coming WHERE key > ? ORDER BY key LIMIT ?');
    for (let after: Uint8Array | undefined = new Uint8Array(0); after !== undefined;) {
      const rows: StateRow[] = next.all(after, ROWS_AT_ONCE).map(rowOf);
      yield* rows;
      after = rows.at(-1)?.[0];
    }
  }

  /** Creates an empty page file for the staged rows. */
  newPages(): StatePages {
    this.#dropPages();
    this.#pages = openStatePages(this.#directory, STAGED_PAGES_FILE);
    return this.#pages;
  }

  /** Deletes a staged snapshot that is no longer needed. @throws StorageError `write-failed` */
  drop(): void {
    this.#dropPages();
    if (this.#database.prepare('SELECT 1 FROM coming').get() !== undefined)
      this.#transact(() => this.#dropping('DELETE FROM coming'));
  }

  /** Makes the staged rows the ledger's state at this height. Call it within a transaction. */
  takeRows(height: number): void {
    this.#dropping(`DROP TABLE state; ALTER TABLE coming RENAME TO state;
      CREATE TABLE coming (key BLOB PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER) STRICT, WITHOUT ROWID`);
    this.#database.exec('DELETE FROM base');
    this.#database.prepare('INSERT INTO base VALUES (?, ?)').run(...withChecksum(height));
  }

  /**
   * Replaces the ledger's pages with the staged ones. Call it after `takeRows` has committed and the old
   * pages are closed. If the process crashes before this, the outdated pages are rebuilt.
   */
  takePages(): void {
    if (this.#pages === undefined) return;
    this.close();
    renameSync(join(this.#directory, STAGED_PAGES_FILE), join(this.#directory, PAGES_FILE));
  }

  close(): void {
    this.#pages?.close();
    this.#pages = undefined;
  }

  #dropPages(): void {
    this.close();
    rmSync(join(this.#directory, STAGED_PAGES_FILE), { force: true });
  }

  /**
   * Runs a deletion without `secure_delete`, which would write the whole state to the log. These rows are not
   * private, because every node has them.
   */
  #dropping(sql: string): void {
    this.#database.exec('PRAGMA secure_delete = FAST');
    try {
      this.#database.exec(sql);
    } finally {
      this.#database.exec('PRAGMA secure_delete = ON');
    }
  }
}

const rowOf = (row: Record<string, SQLOutputValue>): StateRow => [
  row['key'] as Uint8Array,
  row['value'] as Uint8Array,
];
