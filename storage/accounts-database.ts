/** The databases in a node's `accounts` folder: their schema, verification and rebuild. `dashboard/` reads and writes the rows. */
import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { asDatabaseDamage, DamageError } from './damage.ts';
import { openReadOnly, type ReadOptions } from './sqlite/read-only-database.ts';
import type { Row } from './sqlite/row-checksum.ts';
import { StorageError } from './storage-error.ts';
import {
  columnsOf,
  createRowVerifier,
  hasChecksums,
  maintainChecksums,
  RowDamage,
  tablesOf,
  verifyChecksums,
} from './sqlite/table-checksums.ts';

/**
 * The schema version. It has never changed, because later releases have only made additions that earlier ones
 * can ignore.
 */
const SCHEMA_VERSION = 1;
/** A value of `mail.changed` that marks a row with a bad checksum, so that any member's copy replaces it. */
export const UNVERIFIED_ADDRESS = -1;
const SQLITE_CONSTRAINT = 19;
/** Cached pages and OpenID logins. Losing them costs a slower first page or another sign-in, so they are not rebuilt. */
const DISPOSABLE_FILES = ['views.sqlite', 'openid.sqlite'];

/**
 * - `wraps`, `doors`: wrapped roots, and the hardened wraps of a passphrase, one for each institution that
 *   took part.
 * - `pages`: the revision of each page of the backup that the other members keep.
 * - `mail`, `mail_height`: sealed email addresses, with counts of pending notifications.
 * - `alert_patients`, `alert_mails`: open urgent alerts, and the emails that were sent about them.
 */
const SCHEMA = `
  CREATE TABLE IF NOT EXISTS wraps (
    lookup BLOB PRIMARY KEY,
    person BLOB NOT NULL,
    kind TEXT NOT NULL,
    box BLOB NOT NULL,
    label BLOB NOT NULL,
    created INTEGER NOT NULL
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS wraps_by_person ON wraps (person, created);
  CREATE TABLE IF NOT EXISTS meta (name TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS doors (
    lookup BLOB PRIMARY KEY,
    wrap BLOB NOT NULL,
    box BLOB NOT NULL
  ) STRICT, WITHOUT ROWID;
  CREATE INDEX IF NOT EXISTS doors_by_wrap ON doors (wrap);
  CREATE TABLE IF NOT EXISTS pages (page INTEGER PRIMARY KEY, revision INTEGER NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS mail (
    person BLOB PRIMARY KEY,
    box BLOB NOT NULL,
    office INTEGER NOT NULL,
    topics INTEGER NOT NULL,
    urgent INTEGER NOT NULL DEFAULT 0,
    news INTEGER NOT NULL DEFAULT 0,
    told INTEGER NOT NULL DEFAULT 0,
    changed INTEGER NOT NULL DEFAULT 0
  ) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS mail_height (only INTEGER PRIMARY KEY CHECK (only = 1), height INTEGER NOT NULL) STRICT;
  CREATE TABLE IF NOT EXISTS alert_patients (patient BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
  CREATE TABLE IF NOT EXISTS alert_mails (
    patient BLOB NOT NULL,
    person BLOB NOT NULL,
    height INTEGER NOT NULL,
    sent INTEGER NOT NULL,
    overdue INTEGER NOT NULL,
    unreported INTEGER NOT NULL,
    PRIMARY KEY (patient, person)
  ) STRICT, WITHOUT ROWID;
`;

/**
 * Creates or migrates the tables of `accounts.sqlite`, and maintains their checksums on this connection.
 * @throws StorageError `schema-unknown`
 */
export function prepareAccountsDatabase(database: DatabaseSync): void {
  const version = requireKnownVersion(database);
  database.exec(`BEGIN IMMEDIATE; ${SCHEMA}`);
  if (version === 0) database.exec(`PRAGMA user_version = ${SCHEMA_VERSION}`);
  // Mark addresses from an earlier release as changed, so that they are backed up to the other members.
  if (database.prepare("SELECT 1 FROM pragma_table_info('mail') WHERE name = 'changed'").get() === undefined)
    database.exec(
      `ALTER TABLE mail ADD COLUMN changed INTEGER NOT NULL DEFAULT 0; UPDATE mail SET changed = ${Date.now()}`,
    );
  database.exec('COMMIT');
  maintainChecksums(database);
}

/** The databases that exist in the folder of `accounts.sqlite`. */
export const accountsFolderFiles = (accountsFile: string): string[] =>
  [basename(accountsFile), ...DISPOSABLE_FILES]
    .map((name) => join(dirname(accountsFile), name))
    .filter((file) => existsSync(file));

/**
 * Verifies one database in the accounts folder, and yields after each row. The structural check takes one
 * long step, so it runs only while nothing is writing. For a database from an earlier release, it is the only
 * check.
 * @throws DamageError; StorageError `schema-unknown`
 */
export function* verifyAccountsFile(file: string, options: ReadOptions = {}): Generator<string> {
  try {
    using database = openReadOnly(file, options);
    database.exec('BEGIN');
    requireKnownVersion(database);
    if (options.isAtRest && database.prepare('PRAGMA integrity_check(1)').get()?.['integrity_check'] !== 'ok')
      throw new RowDamage('database structure');
    verifyColumns(database);
    if (hasChecksums(database)) yield* verifyChecksums(database);
  } catch (error) {
    throw asAccountsDamage(error, file);
  }
}

/** Finds a damaged column name, which no checksum covers while its table is empty. */
function verifyColumns(database: DatabaseSync): void {
  using model = new DatabaseSync(':memory:');
  model.exec(SCHEMA);
  for (const table of tablesOf(database)) {
    const found = columnsOf(database, table);
    // A table of an earlier release may lack the last columns.
    const expected = columnsOf(model, table).slice(0, found.length);
    if (expected.some((name) => !found.includes(name))) throw new RowDamage(`table ${table}, a column name`);
  }
}

/** Turns a failed checksum, or SQLite's report of a malformed file, into a `DamageError`. Returns other errors unchanged. */
export function asAccountsDamage(error: unknown, file: string): unknown {
  if (error instanceof RowDamage) return new DamageError({ part: 'accounts', file, place: error.message });
  return asDatabaseDamage(error, file, 'accounts');
}

/**
 * Writes the intact rows of a damaged `accounts.sqlite` to a new file. Page revisions are omitted, so that
 * the node restores every page from the other members before it sends them any.
 * @returns how many passphrases, passkeys and other wraps were kept
 */
export function salvageAccounts(from: string, to: string): number {
  using fresh = new DatabaseSync(to);
  fresh.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA secure_delete = ON');
  prepareAccountsDatabase(fresh);
  fresh.exec('BEGIN');
  for (const table of tablesOf(fresh).filter((name) => name !== 'pages')) {
    // A malformed page ends a scan, so scan in both directions to reach the rows beyond it.
    for (const order of ['ASC', 'DESC']) {
      for (const row of usableRows(from, table, columnsOf(fresh, table), order)) {
        const columns = Object.keys(row);
        const insert = `INSERT OR IGNORE INTO ${table} (${columns.join()}) VALUES (${columns.map(() => '?').join()})`;
        try {
          fresh.prepare(insert).run(...Object.values(row));
        } catch (error) {
          // Skip a row that violates a constraint: one that has no checksum may contain a value of the wrong
          // type.
          if (!(
            error instanceof Error &&
            'errcode' in error &&
            (Number(error.errcode) & 0xff) === SQLITE_CONSTRAINT
          ))
            throw error;
        }
      }
    }
  }
  fresh.exec('DELETE FROM doors WHERE wrap NOT IN (SELECT lookup FROM wraps); COMMIT');
  return Number(fresh.prepare('SELECT count(*) AS wraps FROM wraps').get()?.['wraps']);
}

function* usableRows(file: string, table: string, columns: readonly string[], order: string): Generator<Row> {
  try {
    using database = openReadOnly(file, { isAtRest: true });
    const verify = hasChecksums(database) ? createSalvageVerifier(database, file) : undefined;
    const select = database.prepare(`SELECT * FROM ${table} ORDER BY 1 ${order}`);
    for (const stored of select.iterate()) {
      // Name the values by their position, because the file's column names may be damaged.
      const row = Object.fromEntries(
        Object.entries(stored).map(([name, value], i) => [columns[i] ?? name, value] as const),
      );
      const isIntact = verify?.(table, row);
      // Keep damaged mail rows: dropping them would stop urgent email, and the address is in an authenticated
      // box anyway.
      if (table === 'mail' && !isIntact) yield { ...row, changed: UNVERIFIED_ADDRESS };
      else if (isIntact !== false || table === 'alert_patients') yield row;
    }
  } catch (error) {
    if (!(asAccountsDamage(error, file) instanceof DamageError)) throw error;
  }
}

/** Treats a row whose checksum is unreadable as damaged, so that the scan continues with the other rows. */
function createSalvageVerifier(database: DatabaseSync, file: string): (table: string, row: Row) => boolean {
  let verify: ReturnType<typeof createRowVerifier> | undefined;
  return (table, row) => {
    try {
      verify ??= createRowVerifier(database);
      return verify(table, row);
    } catch (error) {
      if (asAccountsDamage(error, file) instanceof DamageError) return false;
      throw error;
    }
  };
}

function requireKnownVersion(database: DatabaseSync): number {
  const version = Number(database.prepare('PRAGMA user_version').get()?.['user_version']);
  if (version === 0 || version === SCHEMA_VERSION) return version;
  throw new StorageError('schema-unknown', { facts: { version, known: SCHEMA_VERSION } });
}
