import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import { withChecksum } from './row-checksum.ts';
import { openStatePages, PAGES_FILE, type StatePages } from './state-pages.ts';
import type { StateRow } from './state-rows.ts';

const STAGED_PAGES_FILE = 'coming.pages';
/** No statement stays open while the node goes on writing. */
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

  /** The rows from a key on, up to another one if it is given. Undefined if they exceed `bytesMax`. */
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

  /** Puts rows in the place of those that `between` gives. @throws StorageError `write-failed` */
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

  /** Empty pages for these rows. */
  newPages(): StatePages {
    this.#dropPages();
    this.#pages = openStatePages(this.#directory, STAGED_PAGES_FILE);
    return this.#pages;
  }

  /** Frees the disk of a state that is not needed any more. @throws StorageError `write-failed` */
  drop(): void {
    this.#dropPages();
    if (this.#database.prepare('SELECT 1 FROM coming').get() !== undefined)
      this.#transact(() => this.#dropping('DELETE FROM coming'));
  }

  /** Within a transaction of the caller: the rows are the ledger's state at this height. */
  takeRows(height: number): void {
    this.#dropping(`DROP TABLE state; ALTER TABLE coming RENAME TO state;
      CREATE TABLE coming (key BLOB PRIMARY KEY, value BLOB NOT NULL, checksum INTEGER) STRICT, WITHOUT ROWID`);
    this.#database.exec('DELETE FROM base');
    this.#database.prepare('INSERT INTO base VALUES (?, ?)').run(...withChecksum(height));
  }

  /** After that transaction, when the ledger's own pages are closed. Pages that a crash leaves behind their rows are made anew. */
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

  /** Every node has these rows, and the chain says them as well: to write over them would put a whole state into the log. */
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
