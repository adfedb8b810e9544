import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { DamageError } from '../damage.ts';
import { checksumOf, isRowIntact, withChecksum } from '../sqlite/row-checksum.ts';
import { DATABASE_FILE } from './ledger-schema.ts';
import { openLedgerStore, PLACES } from './ledger-store.ts';
import { decodeRows } from './row-log.ts';

const BUSY_TIMEOUT_MS = 10_000;
const IS_COPIED = 'room NOT IN (SELECT value FROM json_each(?))';

/**
 * The private rows of a ledger at one moment, while its node may go on writing. They include every index with
 * its progress, and copying them is far cheaper than deriving them from the chain.
 */
export class PinnedRows {
  readonly #database = new DatabaseSync(':memory:', { timeout: BUSY_TIMEOUT_MS });
  readonly #file: string;

  constructor(directory: string) {
    this.#file = join(directory, DATABASE_FILE);
    this.#database.function('checksum_of', { varargs: true }, checksumOf);
    this.#database.prepare('ATTACH ? AS source').run(`${pathToFileURL(this.#file).href}?mode=ro`);
    this.#database.exec('PRAGMA secure_delete = ON; BEGIN; SELECT * FROM source.row_counts');
  }

  /**
   * Atomically replaces the rows of a closed ledger, which must have every block that the source had when it
   * was pinned. Call it at most once.
   * @param kept the namespaces in which that ledger keeps its own rows
   * @throws DamageError if the pinned rows are damaged, in which case nothing has changed
   */
  copyTo(directory: string, kept: readonly string[]): void {
    const database = this.#database;
    const own = [...kept, PLACES];
    this.#verify();
    emptyRowLog(directory);
    database.prepare('ATTACH ? AS copy').run(join(directory, DATABASE_FILE));
    database.prepare(`DELETE FROM copy.private WHERE ${IS_COPIED}`).run(JSON.stringify(own));
    database
      .prepare(`INSERT INTO copy.private SELECT * FROM source.private WHERE ${IS_COPIED}`)
      .run(JSON.stringify(own));
    const insert = database.prepare('REPLACE INTO copy.private VALUES (?, ?, ?, ?)');
    const remove = database.prepare('DELETE FROM copy.private WHERE room = ? AND key = ?');
    for (const entry of database.prepare('SELECT * FROM source.recent ORDER BY number').all()) {
      if (!isRowIntact('recent', entry)) throw this.#damage('table recent');
      for (const [namespace, key, value] of decodeRows(entry['rows'] as Uint8Array)) {
        if (own.includes(namespace)) continue;
        if (value === null) remove.run(namespace, key);
        else insert.run(...withChecksum(namespace, key, value));
      }
    }
    database.exec('UPDATE copy.row_counts SET private = (SELECT count(*) FROM copy.private); COMMIT');
  }

  [Symbol.dispose](): void {
    this.#database.close();
  }

  #verify(): void {
    const sound = this.#database.prepare(`SELECT 1 FROM source.row_counts
      WHERE recent = (SELECT count(*) FROM source.recent) AND private = (
        SELECT count(*) FROM source.private
        WHERE CASE room WHEN ? THEN 1 ELSE checksum = checksum_of(room, key, value) END
      )`);
    if (sound.get(PLACES) === undefined) throw this.#damage('table private');
  }

  #damage(place: string): DamageError {
    return new DamageError({ part: 'indexes', file: this.#file, place });
  }
}

/** Rows in the log would hide those that are copied into the table. */
function emptyRowLog(directory: string): void {
  using resources = new DisposableStack();
  const store = resources.adopt(openLedgerStore(directory), (it) => it.close());
  const reader = resources.use(
    new DatabaseSync(join(directory, DATABASE_FILE), { readOnly: true, timeout: BUSY_TIMEOUT_MS }),
  );
  while (reader.prepare('SELECT 1 FROM recent').get() !== undefined) store.scrub();
}
