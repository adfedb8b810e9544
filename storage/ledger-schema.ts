import type { DatabaseSync } from 'node:sqlite';
import { CHECKED_TABLES, checksumOf } from './row-checksum.ts';
import { StorageError } from './storage-error.ts';

export const DATABASE_FILE = 'ledger.sqlite';
/** The same rows without free pages, until they are all there. */
export const COMPACTED_FILE = 'compacted.sqlite';
/** Blocks after which their positions, and rows that nobody waits for, are written: what one block makes the next mostly replaces. */
export const BLOCKS_PER_WRITE = 16;

/**
 * Whether a node does its chores before the block of this height. The same at every node: a quorum waits for its slowest member,
 * so four that pause together hold up one block, and four that pause in turn hold up four.
 */
export const isMaintenanceHeight = (height: number): boolean => height % (BLOCKS_PER_WRITE - 1) === 0;

/** Rows are small and lie all over the file by their hashes, so each costs a page: pages are small. */
export const PAGE_BYTES = 1024;
/** Of a database whose pages are made smaller: some seconds. A larger one keeps them. */
const REPAGED_BYTES_MAX = 1024 ** 3;

/** Version of the tables below, kept in `PRAGMA user_version`; a store of another version is refused, not guessed at. */
export const LEDGER_SCHEMA_VERSION = 5;

/** What the first release made. New rows of `state` and `transactions` lie elsewhere; those that are here stay. */
const FIRST_SCHEMA = `
  CREATE TABLE blocks (height INTEGER PRIMARY KEY, block BLOB NOT NULL, certificate BLOB NOT NULL) STRICT;
  CREATE TABLE transactions (
    hash BLOB PRIMARY KEY, height INTEGER NOT NULL, position INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE state (key BLOB PRIMARY KEY, value BLOB NOT NULL) STRICT, WITHOUT ROWID;
  CREATE TABLE private (
    room TEXT NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL, PRIMARY KEY (room, key)
  ) STRICT, WITHOUT ROWID;
`;
/**
 * The state is read from its pages, which are made of these rows: so they are kept as they came, one behind the other. `recent`
 * is the log of private rows.
 */
const SECOND_SCHEMA = `
  CREATE TABLE changes (height INTEGER PRIMARY KEY, rows BLOB NOT NULL) STRICT;
  CREATE TABLE recent (number INTEGER PRIMARY KEY, rows BLOB NOT NULL) STRICT;
`;

/** Newer blocks, with what they change, lie in a file beside the database: each is written once there, and twice here. */
const THIRD_SCHEMA = `
  CREATE TABLE chain_file (name TEXT NOT NULL) STRICT;
  CREATE TABLE positions (height INTEGER PRIMARY KEY, position INTEGER NOT NULL) STRICT;
`;

/** A state of others gathers in `coming`; once it has taken the place of `state`, `base` has its height. */
const FOURTH_SCHEMA = `
  CREATE TABLE coming (key BLOB PRIMARY KEY, value BLOB NOT NULL) STRICT, WITHOUT ROWID;
  CREATE TABLE base (height INTEGER NOT NULL) STRICT;
`;

/** Adds checksums and row counts; see row-checksum.ts. */
const FIFTH_SCHEMA = `
  ${Object.entries(CHECKED_TABLES)
    .map(
      ([table, { columns }]) => `
        ALTER TABLE ${table} ADD COLUMN checksum INTEGER;
        UPDATE ${table} SET checksum = checksum_of(${columns.join(', ')});`,
    )
    .join('')}
  CREATE TABLE row_counts (recent INTEGER NOT NULL, private INTEGER NOT NULL) STRICT;
  INSERT INTO row_counts VALUES ((SELECT count(*) FROM recent), (SELECT count(*) FROM private));
`;

/** The statements that lead from each version to the next. */
export const MIGRATIONS = [FIRST_SCHEMA, SECOND_SCHEMA, THIRD_SCHEMA, FOURTH_SCHEMA, FIFTH_SCHEMA];

export const schemaVersionOf = (database: DatabaseSync): number =>
  Number(database.prepare('PRAGMA user_version').get()?.['user_version']);

/** The first release had pages of 4096 bytes. All or nothing after any crash, and again at the next start when it did not go. */
export function migratePageSize(database: DatabaseSync): void {
  const one = (name: string): number => Number(database.prepare(`PRAGMA ${name}`).get()?.[name]);
  const pageBytes = one('page_size');
  if (pageBytes === PAGE_BYTES || one('page_count') * pageBytes > REPAGED_BYTES_MAX) return;
  try {
    // Pages have one size as long as there is a write-ahead log.
    database.exec(`PRAGMA journal_mode = DELETE; PRAGMA page_size = ${PAGE_BYTES}; VACUUM`);
  } catch {
    // Somebody reads it, or the disk has no room for a copy: it works as it is.
  } finally {
    database.exec('PRAGMA journal_mode = WAL');
  }
}

export function migrate(database: DatabaseSync): void {
  const version = schemaVersionOf(database);
  if (version === LEDGER_SCHEMA_VERSION) return;
  if (version < 0 || version > LEDGER_SCHEMA_VERSION)
    throw new StorageError('schema-unknown', { facts: { version, known: LEDGER_SCHEMA_VERSION } });
  database.function('checksum_of', { varargs: true }, checksumOf);
  // One transaction, the version with it: a crash leaves either no tables or all.
  const tables = MIGRATIONS.slice(version).join('');
  database.exec(`BEGIN IMMEDIATE; ${tables} PRAGMA user_version = ${LEDGER_SCHEMA_VERSION}; COMMIT;`);
}
