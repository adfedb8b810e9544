/**
 * Checksums for the rows of a small SQLite database, kept in a separate table. Each row has a digest there,
 * so a changed row has no matching digest, and a missing row leaves an extra one. Temporary triggers keep the
 * digests current, so the tables stay compatible with earlier releases and the code that writes them needs no
 * changes. A digest covers the names of the table and its columns, so a migration that changes those must
 * recompute it.
 */
import { hash } from 'node:crypto';
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import type { Row } from './row-checksum.ts';

const TABLE = 'checksums';
const DIGEST_BYTES = 12;

/**
 * Thrown for a row that does not match its checksum, or a table that has lost a row. The message includes no
 * keys or contents.
 */
export class RowDamage extends Error {}

export const hasChecksums = (database: DatabaseSync): boolean =>
  database.prepare('SELECT 1 FROM sqlite_schema WHERE name = ?').get(TABLE) !== undefined;

/**
 * Maintains the checksums for every write through this connection. It also adds checksums for rows from an
 * earlier release.
 */
export function maintainChecksums(database: DatabaseSync): void {
  database.function('row_digest', { varargs: true }, digestOf);
  // Without this, the row that REPLACE removes fires no trigger.
  database.exec('PRAGMA recursive_triggers = ON');
  const tables = tablesOf(database).map((table) => {
    const names = columnsOf(database, table);
    const digest = (row: string): string =>
      `row_digest('${labelOf(table, names)}', ${names.map((name) => `${row}."${name}"`).join(', ')})`;
    return { table, digest };
  });
  if (!hasChecksums(database))
    database.exec(`
      BEGIN IMMEDIATE;
      CREATE TABLE ${TABLE} (digest BLOB PRIMARY KEY) STRICT, WITHOUT ROWID;
      ${tables.map(({ table, digest }) => `INSERT INTO ${TABLE} SELECT ${digest(table)} FROM ${table};`).join('')}
      COMMIT`);
  // An update of a damaged row finds no digest to replace, so the damage stays visible.
  for (const { table, digest } of tables)
    database.exec(`
      CREATE TEMP TRIGGER ${table}_inserted AFTER INSERT ON main.${table}
        BEGIN INSERT OR IGNORE INTO ${TABLE} VALUES (${digest('new')}); END;
      CREATE TEMP TRIGGER ${table}_updated AFTER UPDATE ON main.${table}
        BEGIN UPDATE ${TABLE} SET digest = ${digest('new')} WHERE digest = ${digest('old')}; END;
      CREATE TEMP TRIGGER ${table}_deleted AFTER DELETE ON main.${table}
        BEGIN DELETE FROM ${TABLE} WHERE digest = ${digest('old')}; END`);
}

/** Returns a function that verifies a row from `SELECT *`. */
export function createRowVerifier(database: DatabaseSync): (table: string, row: Row) => boolean {
  const select = database.prepare(`SELECT 1 FROM ${TABLE} WHERE digest = ?`);
  return (table, row) =>
    select.get(digestOf(labelOf(table, Object.keys(row)), ...Object.values(row))) !== undefined;
}

/**
 * Verifies every row, and yields after each. The caller holds a transaction if others write meanwhile.
 * @throws RowDamage
 */
export function* verifyChecksums(database: DatabaseSync): Generator<string> {
  const isIntact = createRowVerifier(database);
  let count = 0;
  for (const table of tablesOf(database)) {
    const select = database.prepare(`SELECT * FROM "${table}"`);
    for (const row of select.iterate()) {
      if (!isIntact(table, row)) throw new RowDamage(`table ${table}, one row`);
      yield `table ${table}, row ${(count += 1)}`;
    }
  }
  if (database.prepare(`SELECT count(*) AS digests FROM ${TABLE}`).get()?.['digests'] !== count)
    throw new RowDamage('number of rows');
}

export const tablesOf = (database: DatabaseSync): string[] =>
  database
    .prepare("SELECT name FROM sqlite_schema WHERE type = 'table' AND name != ?")
    .all(TABLE)
    .map(({ name }) => String(name));

export const columnsOf = (database: DatabaseSync, table: string): string[] =>
  database
    .prepare('SELECT name FROM pragma_table_info(?)')
    .all(table)
    .map(({ name }) => String(name));

const labelOf = (table: string, columns: readonly string[]): string => `${table}(${columns.join()})`;

function digestOf(...values: SQLOutputValue[]): Uint8Array {
  const fields = values.map((value) => (value instanceof Uint8Array ? [hash('sha256', value)] : value));
  return hash('sha256', JSON.stringify(fields), 'buffer').subarray(0, DIGEST_BYTES);
}
