/** Reads a damaged ledger database. A malformed page ends a scan, but a lookup can reach the rows beyond it. */
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { asDatabaseDamage, DamageError, isDatabaseUnreadable } from '../damage.ts';
import { CHECKED_TABLES, isRowIntact, type CheckedTable, type Row } from '../sqlite/row-checksum.ts';
import { afterPrefix } from './private-rows.ts';
import { decodeRows, type PrivateRow } from './row-log.ts';

const FORWARDS = 'WHERE room = ? AND key >= ? ORDER BY key';
const BACKWARDS = 'WHERE room = ? AND key >= ? AND key < ? ORDER BY key DESC';
/** Bounds the search for log entries, because their stored count has no checksum. */
const LOG_ENTRIES_MAX = 2 ** 19;
/** Bounds the attempts of a scan that steps over unreadable values, because each starts from the first row again. */
const FAILED_SCANS_MAX = 512;

const INITIALS = 'abcdefghijklmnopqrstuvwxyz'.split('');

type Visit = (row: Row) => unknown;

/**
 * Opens a database to salvage its rows. If its write-ahead log is unreadable, the database is read without it. If its
 * own first sector is, it counts as empty.
 */
export function openDamagedDatabase(file: string): DatabaseSync {
  return (
    openIfReadable(file) ??
    openIfReadable(new URL('?immutable=1', pathToFileURL(file))) ??
    new DatabaseSync(':memory:')
  );
}

function openIfReadable(location: string | URL): DatabaseSync | undefined {
  let database: DatabaseSync | undefined;
  try {
    database = new DatabaseSync(location, { defensive: false });
    // Without this, SQLite reads nothing from a file that was cut short or has a malformed schema.
    database.exec('PRAGMA writable_schema = ON');
    // This reads the log and the first page.
    database.exec('PRAGMA schema_version');
    return database;
  } catch (error) {
    if (isDatabaseUnreadable(error)) {
      database?.close();
      return undefined;
    }
    // Other damage shows again in the scans, which read around it.
    if (database === undefined) throw error;
    return database;
  }
}

/** Replays the intact writes to the given namespaces, oldest first. A write may be repeated. */
export function replayIntactRows(
  old: DatabaseSync,
  keep: readonly string[],
  write: (row: PrivateRow) => void,
): void {
  const visit: Visit = (row) => {
    if (keep.includes(String(row['room'])) && isRowIntact('private', row))
      write([row['room'], row['key'], row['value']] as PrivateRow);
  };
  if (!scanReadableValues(old, visit)) for (const namespace of keep) scanAroundDamage(old, namespace, visit);
  for (const entry of intactLogEntries(old))
    for (const row of decodeRows(entry)) if (keep.includes(row[0])) write(row);
}

/** `OFFSET` steps over a row without reading its value. Returns false if a damaged page of the tree ended the scan. */
function scanReadableValues(old: DatabaseSync, visit: Visit, clause = '', ...values: string[]): boolean {
  let offset = 0;
  const advance: Visit = (row) => {
    offset += 1;
    visit(row);
  };
  let failedAt = -1;
  for (let failures = 0; failures < FAILED_SCANS_MAX; failures += 1) {
    if (tryScan(old, 'private', advance, `${clause} LIMIT -1 OFFSET ?`, ...values, offset)) return true;
    // A read error may pass, so each row gets a second try.
    if (offset !== failedAt) {
      failedAt = offset;
      continue;
    }
    if (tryGet(old, `SELECT 1 FROM private ${clause} LIMIT 1 OFFSET ?`, ...values, offset) === undefined)
      break;
    offset += 1;
  }
  return false;
}

/** After each failure, seeks ahead in growing steps, and then reads back to the damaged page. */
function scanAroundDamage(old: DatabaseSync, namespace: string, visit: Visit): void {
  let from: Uint8Array | undefined = Uint8Array.of(0);
  let previous: Uint8Array = new Uint8Array(0);
  while (from !== undefined) {
    let last: Uint8Array = from;
    const advance: Visit = (row) => {
      const key = row['key'] as Uint8Array;
      if (isRowIntact('private', row) && Buffer.compare(key, last) > 0) last = key;
      visit(row);
    };
    tryScan(old, 'private', visit, BACKWARDS, namespace, previous, from);
    if (tryScan(old, 'private', advance, FORWARDS, namespace, from)) break;
    previous = last;
    from = afterPrefix(last);
  }
  const hasFailed = previous.length > 0;
  if (hasFailed) scanFromOutside(old, namespace, visit);
}

/**
 * A seek reads the whole of each row that it compares, so one unreadable value makes every seek near it fail. Stepping
 * compares nothing, so this enters the namespace at both ends, from the nearest place where a seek works. The `+` makes
 * SQLite test the far bound on that column alone.
 */
function scanFromOutside(old: DatabaseSync, namespace: string, visit: Visit): void {
  const starts = (clause: string, ...values: string[]): boolean => {
    let hasRows = false;
    const note: Visit = (row) => {
      hasRows = true;
      visit(row);
    };
    return scanReadableValues(old, note, clause, ...values) || hasRows;
  };
  for (const letter of INITIALS.filter((one) => one <= namespace).toReversed())
    if (starts('WHERE room >= ? AND +room <= ? ORDER BY room, key', letter, namespace)) break;
  for (const bound of [`${namespace}\u0001`, ...INITIALS.filter((one) => one > namespace)])
    if (starts('WHERE +room >= ? AND room < ? ORDER BY room DESC, key DESC', namespace, bound)) return;
  starts('WHERE +room >= ? ORDER BY room DESC, key DESC', namespace);
}

/** The entries of the row log, oldest first. Their numbers are consecutive. */
function intactLogEntries(old: DatabaseSync): Uint8Array[] {
  const entries = new Map<number, Uint8Array>();
  let [first, last] = [Infinity, 0];
  const visit: Visit = (row) => {
    if (!isRowIntact('recent', row)) return;
    const number = Number(row['number']);
    entries.set(number, row['rows'] as Uint8Array);
    [first, last] = [Math.min(first, number), Math.max(last, number)];
  };
  if (!tryScan(old, 'recent', visit)) {
    tryScan(old, 'recent', visit, 'ORDER BY number DESC');
    // Either end may be damaged too, so look as far as the log can reach from the entries that were found.
    const count = Math.min(
      Number(tryGet(old, 'SELECT recent FROM row_counts')?.['recent']) || 0,
      LOG_ENTRIES_MAX,
    );
    const from = Math.max(1, Math.min(first, last - count));
    for (let number = from; number <= Math.max(last, (entries.size > 0 ? first : 0) + count); number += 1)
      if (!entries.has(number)) tryScan(old, 'recent', visit, 'WHERE number = ?', number);
  }
  return [...entries].toSorted(([a], [b]) => a - b).map(([, rows]) => rows);
}

/** Visits the rows of a table in order, and returns false if damage ended the scan. */
export function tryScan(
  database: DatabaseSync,
  table: CheckedTable,
  visit: Visit,
  clause = '',
  ...values: SQLInputValue[]
): boolean {
  try {
    const columns = CHECKED_TABLES[table].columns.join(', ');
    const select = database.prepare(`SELECT ${columns}, checksum FROM ${table} ${clause}`);
    for (const row of select.iterate(...values)) visit(row);
    return true;
  } catch (error) {
    if (asDatabaseDamage(error, '') instanceof DamageError) return false;
    throw error;
  }
}

export function tryGet(old: DatabaseSync, sql: string, ...values: SQLInputValue[]): Row | undefined {
  try {
    return old.prepare(sql).get(...values);
  } catch (error) {
    if (asDatabaseDamage(error, '') instanceof DamageError) return undefined;
    throw error;
  }
}
