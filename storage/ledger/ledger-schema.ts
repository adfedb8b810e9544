import type { DatabaseSync } from 'node:sqlite';
import { CHECKED_TABLES, checksumOf } from '../sqlite/row-checksum.ts';
import { StorageError } from '../storage-error.ts';

export const DATABASE_FILE = 'ledger.sqlite';
/** The compacted copy of the database, while it is being written. */
export const COMPACTED_FILE = 'compacted.sqlite';
/**
 * Maximum number of blocks between flushes of positions and deferred rows. Deferring saves writes, because
 * the next block usually overwrites a block's rows.
 */
export const BLOCKS_PER_WRITE = 16;

/**
 * Whether a node runs maintenance before the block at this height. All nodes use the same heights, because a
 * quorum waits for its slowest member: four nodes that pause together delay one block, whereas pausing in
 * turn would delay four.
 */
export const isMaintenanceHeight = (height: number): boolean => height % (BLOCKS_PER_WRITE - 1) === 0;

/**
 * Pages are small, because rows are small and scattered by their hashes, so that each write dirties a whole
 * page.
 */
export const PAGE_BYTES = 1024;
/**
 * Maximum size of a database whose page size is migrated, which takes a few seconds. A larger database keeps
 * its page size.
 */
const REPAGED_BYTES_MAX = 1024 ** 3;

/**
 * The schema version, kept in `PRAGMA user_version`. Older stores are migrated, and newer ones are refused.
 * The header has no checksum, so `application_id` holds a copy, which every migration must set too.
 */
export const LEDGER_SCHEMA_VERSION = 5;

/**
 * The first release's tables. New state and transaction rows are stored elsewhere, but existing ones stay.
 */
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
 * `changes` keeps each block's state rows in order. The state is read from pages, which are built from these
 * rows. `recent` is the log of private rows.
 */
const SECOND_SCHEMA = `
  CREATE TABLE changes (height INTEGER PRIMARY KEY, rows BLOB NOT NULL) STRICT;
  CREATE TABLE recent (number INTEGER PRIMARY KEY, rows BLOB NOT NULL) STRICT;
`;

/**
 * Newer blocks and their changes are stored in a file beside the database, which avoids writing them to both
 * the WAL and the database.
 */
const THIRD_SCHEMA = `
  CREATE TABLE chain_file (name TEXT NOT NULL) STRICT;
  CREATE TABLE positions (height INTEGER PRIMARY KEY, position INTEGER NOT NULL) STRICT;
`;

/**
 * A snapshot is staged in the table `coming`. Once it has replaced `state`, the table `base` holds its
 * height.
 */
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

/** The statements that migrate each version to the next. */
export const MIGRATIONS = [FIRST_SCHEMA, SECOND_SCHEMA, THIRD_SCHEMA, FOURTH_SCHEMA, FIFTH_SCHEMA];

const pragmaOf = (database: DatabaseSync, name: string): number =>
  Number(database.prepare(`PRAGMA ${name}`).get()?.[name]);

/** The version and its copy. Releases up to 0.10.0 left the copy at 0. */
const storedVersionsOf = (database: DatabaseSync): number[] =>
  ['user_version', 'application_id'].map((name) => pragmaOf(database, name));

/** If only one of the two names this release's schema, the other is damaged. */
export const schemaVersionOf = (database: DatabaseSync): number =>
  storedVersionsOf(database).includes(LEDGER_SCHEMA_VERSION)
    ? LEDGER_SCHEMA_VERSION
    : pragmaOf(database, 'user_version');

/**
 * Shrinks the first release's 4096-byte pages. It is atomic across a crash, and is retried at the next start
 * if it fails.
 */
export function migratePageSize(database: DatabaseSync): void {
  const pageBytes = pragmaOf(database, 'page_size');
  if (pageBytes === PAGE_BYTES || pragmaOf(database, 'page_count') * pageBytes > REPAGED_BYTES_MAX) return;
  try {
    // The page size cannot be changed in WAL mode.
    database.exec(`PRAGMA journal_mode = DELETE; PRAGMA page_size = ${PAGE_BYTES}; VACUUM`);
  } catch {
    // Another process is reading the database, or the disk has no room for a copy. The old page size still
    // works.
  } finally {
    database.exec('PRAGMA journal_mode = WAL');
  }
}

export function migrate(database: DatabaseSync): void {
  if (storedVersionsOf(database).every((stored) => stored === LEDGER_SCHEMA_VERSION)) return;
  const version = schemaVersionOf(database);
  if (version < 0 || version > LEDGER_SCHEMA_VERSION)
    throw new StorageError('schema-unknown', { facts: { version, known: LEDGER_SCHEMA_VERSION } });
  database.function('checksum_of', { varargs: true }, checksumOf);
  // Set the version in the same transaction, so that the migration is atomic across a crash.
  const tables = MIGRATIONS.slice(version).join('');
  const versions = `PRAGMA user_version = ${LEDGER_SCHEMA_VERSION}; PRAGMA application_id = ${LEDGER_SCHEMA_VERSION};`;
  database.exec(`BEGIN IMMEDIATE; ${tables} ${versions} COMMIT;`);
}
