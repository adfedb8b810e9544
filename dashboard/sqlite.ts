import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync, type SQLOutputValue } from 'node:sqlite';
import { maintainChecksums, prepareAccountsDatabase } from '#node/services';

const BUSY_TIMEOUT_MS = 5_000;

/**
 * Opens `accounts.sqlite`, or `:memory:`. Every write is durable when it returns.
 * @throws StorageError `schema-unknown`
 */
export function openAccounts(file: string): DatabaseSync {
  const database = openDatabase(file, 'FULL');
  try {
    database.exec('PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON');
    prepareAccountsDatabase(database);
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

/**
 * Opens a database that the node deletes if it is damaged, and whose last changes may be lost in a power cut.
 */
export function openDisposable(file: string, schema: string): DatabaseSync {
  const database = openDatabase(file, 'NORMAL');
  database.exec(schema);
  maintainChecksums(database);
  return database;
}

/** Opens a database in which deleted rows are overwritten on disk. */
function openDatabase(file: string, synchronous: 'FULL' | 'NORMAL'): DatabaseSync {
  if (file !== ':memory:') mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  const database = new DatabaseSync(file, { timeout: BUSY_TIMEOUT_MS });
  database.exec(`PRAGMA journal_mode = WAL; PRAGMA synchronous = ${synchronous}; PRAGMA secure_delete = ON`);
  return database;
}

export function inTransaction<T>(database: DatabaseSync, work: () => T): T {
  database.exec('BEGIN IMMEDIATE');
  try {
    const result = work();
    database.exec('COMMIT');
    return result;
  } catch (error) {
    if (database.isTransaction) database.exec('ROLLBACK');
    throw error;
  }
}

/**
 * Truncates the write-ahead log, which still contains deleted rows. If a backup is reading the database, they
 * remain until the next call.
 */
export function truncateLog(database: DatabaseSync): void {
  database.exec('PRAGMA busy_timeout = 0; PRAGMA wal_checkpoint(TRUNCATE)');
  database.exec(`PRAGMA busy_timeout = ${BUSY_TIMEOUT_MS}`);
}

export function blob(value: SQLOutputValue | undefined): Uint8Array {
  return value instanceof Uint8Array ? value : new Uint8Array();
}
