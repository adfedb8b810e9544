import { closeSync, existsSync, openSync, rmSync, statSync } from 'node:fs';
import { DatabaseSync, type SQLInputValue } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { PAGE_BYTES } from './ledger-schema.ts';

/** Approximate bytes committed in each step, which bounds the work that an interruption loses. */
export const STEP_BYTES = 8 * 1024 * 1024;
/**
 * Maximum rows in a step. Rows range from empty to megabytes, so earlier rows do not predict the size of
 * later ones.
 */
const STEP_ROWS_MAX = 16_384;
const BUSY_TIMEOUT_MS = 10_000;
/** The name of a table that holds the source's fingerprint. It exists only until the copy is complete. */
const COPYING = 'copying';

/**
 * The copy's size so far, and the size of the source's used pages. The finished copy is at most slightly
 * larger than that.
 */
export interface CopyStep {
  readonly bytes: number;
  readonly total: number;
}

/**
 * Copies a consistent snapshot of a ledger's database, which another process may be writing. It goes row by
 * row, and so omits free pages. `VACUUM INTO` does the same in one step, but loses everything if interrupted
 * (https://www.sqlite.org/lang_vacuum.html). This copy resumes, even after a kill, unless the source has
 * changed.
 */
export function* copyRows(from: string, to: string, stepBytes = STEP_BYTES): Generator<CopyStep> {
  if (!(yield* goOn(from, to, stepBytes))) {
    removeCopy(to);
    yield* goOn(from, to, stepBytes);
  }
}

/** Whether `copyRows` finished writing this file. */
export function isCopyComplete(file: string): boolean {
  if (!existsSync(file)) return false;
  using copy = new DatabaseSync(file);
  return numberOf(copy, 'user_version') > 0;
}

/**
 * Deletes a copy. Its journal is deleted first, because it would otherwise be replayed into a new file of the
 * same name.
 */
export function removeCopy(file: string): void {
  for (const path of [`${file}-journal`, file]) rmSync(path, { force: true });
}

/** Starts or resumes the copy. @returns false if the existing file is a copy of another snapshot */
function* goOn(from: string, to: string, stepBytes: number): Generator<CopyStep, boolean> {
  closeSync(openSync(to, 'a', 0o600));
  using copy = new DatabaseSync(to, { timeout: BUSY_TIMEOUT_MS });
  copy.exec(`PRAGMA page_size = ${PAGE_BYTES}; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON`);
  if (numberOf(copy, 'user_version') > 0) return false;
  copy.prepare('ATTACH ? AS source').run(`${pathToFileURL(from).href}?mode=ro`);
  const tables = copy.prepare("SELECT name, sql FROM source.sqlite_schema WHERE type = 'table'").all();
  const isNew = numberOf(copy, 'page_count') === 0;
  if (isNew) {
    const all = tables.map(({ sql }) => `${String(sql)};`).join('');
    copy.exec(`BEGIN; ${all} CREATE TABLE ${COPYING} (stamp TEXT); COMMIT`);
  }
  // An open read keeps its snapshot across commits (https://www.sqlite.org/lang_transaction.html).
  const moment = copy.prepare('SELECT 1 FROM source.sqlite_schema').iterate();
  moment.next();
  const stamp = stampOf(from);
  if (isNew) copy.prepare(`INSERT INTO ${COPYING} VALUES (?)`).run(stamp);
  else if (copy.prepare(`SELECT 1 FROM ${COPYING} WHERE stamp = ?`).get(stamp) === undefined) return false;
  const used = numberOf(copy, 'source.page_count') - numberOf(copy, 'source.freelist_count');
  const total = used * numberOf(copy, 'source.page_size');
  for (const { name } of tables)
    for (const bytes of copyTable(copy, String(name), stepBytes)) yield { bytes, total };
  const version = numberOf(copy, 'source.user_version');
  const versionCopy = numberOf(copy, 'source.application_id');
  moment.return?.();
  const versions = `PRAGMA main.user_version = ${version}; PRAGMA main.application_id = ${versionCopy}`;
  copy.exec(`BEGIN; DROP TABLE ${COPYING}; ${versions}; COMMIT`);
  return true;
}

/**
 * Copies a table in key order, after the last row that the copy has. Yields the copy's size after each step.
 */
function* copyTable(copy: DatabaseSync, table: string, stepBytes: number): Generator<number> {
  const keys = copy
    .prepare("SELECT name FROM pragma_table_info(?, 'main') WHERE pk > 0 ORDER BY pk")
    .all(table);
  const insert = `INSERT INTO main.${table} SELECT * FROM source.${table}`;
  if (keys.length === 0) {
    // Tables without a primary key have only one row.
    copy.exec(`BEGIN; DELETE FROM main.${table}; ${insert}; COMMIT`);
    return;
  }
  const names = keys.map(({ name }) => String(name));
  const key = names.join(', ');
  const last = copy.prepare(
    `SELECT ${key} FROM main.${table} ORDER BY ${names.join(' DESC, ')} DESC LIMIT 1`,
  );
  const behind = `WHERE (${key}) > (${names.map(() => '?').join(', ')})`;
  const size = (): number => numberOf(copy, 'page_count') * PAGE_BYTES;
  for (let rows = 1, isOver = false; !isOver;) {
    const before = size();
    const after: SQLInputValue[] = Object.values(last.get() ?? {});
    const some = copy.prepare(`${insert} ${after.length > 0 ? behind : ''} ORDER BY ${key} LIMIT ${rows}`);
    copy.exec('BEGIN');
    isOver = some.run(...after).changes < rows;
    copy.exec('COMMIT');
    const fitting = Math.ceil((rows * stepBytes) / Math.max(1, size() - before));
    rows = Math.min(fitting, 16 * rows, STEP_ROWS_MAX);
    yield size();
  }
}

/** A fingerprint of the file's contents. Null while part of them is still in the write-ahead log. */
function stampOf(file: string): string | null {
  if ((statSync(`${file}-wal`, { throwIfNoEntry: false })?.size ?? 0) > 0) return null;
  const { dev, ino, size, mtimeNs } = statSync(file, { bigint: true });
  return `${dev} ${ino} ${size} ${mtimeNs}`;
}

const numberOf = (database: DatabaseSync, pragma: string): number =>
  Number(Object.values(database.prepare(`PRAGMA ${pragma}`).get() ?? {})[0]);
