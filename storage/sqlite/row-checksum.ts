/** SQLite does not checksum what it stores, so every row of the ledger database ends with a CRC-32 of its other columns. */
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import { crc32 } from 'node:zlib';
import { DamageError } from '../damage.ts';

type Column = SQLOutputValue | Uint8Array;
export type Row = Record<string, SQLOutputValue>;

/** The columns that each table's checksum covers, and whether the table is derived from the chain or a part of it. */
export const CHECKED_TABLES = {
  blocks: { part: 'chain', columns: ['height', 'block', 'certificate'] },
  changes: { part: 'chain', columns: ['height', 'rows'] },
  state: { part: 'chain', columns: ['key', 'value'] },
  base: { part: 'chain', columns: ['height'] },
  coming: { part: 'indexes', columns: ['key', 'value'] },
  chain_file: { part: 'indexes', columns: ['name'] },
  positions: { part: 'indexes', columns: ['height', 'position'] },
  transactions: { part: 'indexes', columns: ['hash', 'height', 'position'] },
  recent: { part: 'indexes', columns: ['number', 'rows'] },
  private: { part: 'indexes', columns: ['room', 'key', 'value'] },
} as const;
export type CheckedTable = keyof typeof CHECKED_TABLES;

/**
 * Computes a row's CRC-32, including each column's type and length, which SQLite stores separately from its
 * bytes. The result is signed, so that it fits in four bytes.
 */
export function checksumOf(...columns: (Column | undefined)[]): number {
  let sum = 0;
  for (const column of columns) {
    const data = column instanceof Uint8Array ? column : `${typeof column} ${column}`;
    sum = (sum + data.length + 1) >>> 0;
    // zlib resets the sum when given an empty array without a backing buffer.
    if (data.length > 0) sum = crc32(data, sum);
  }
  return sum | 0;
}

/** The values to insert for a row with these columns. */
export const withChecksum = (...columns: Column[]): Column[] => [...columns, checksumOf(...columns)];

export const isRowIntact = (table: CheckedTable, row: Row): boolean =>
  row['checksum'] === checksumOf(...CHECKED_TABLES[table].columns.map((name) => row[name]));

/** Returns a row of `SELECT *` if it is intact or absent. @throws DamageError */
export function verifyRow<T extends Row | undefined>(database: DatabaseSync, table: CheckedTable, row: T): T {
  if (row === undefined || isRowIntact(table, row)) return row;
  const label = String(row['number'] ?? row['height'] ?? row['room'] ?? '');
  // A damaged label may include bytes of the key, so report it only if it looks valid.
  throw tableDamage(database, table, /^[\w-]{1,32}$/.test(label) ? `row ${label}` : 'one row');
}

export function tableDamage(database: DatabaseSync, table: CheckedTable, detail: string): DamageError {
  const { part } = CHECKED_TABLES[table];
  return new DamageError({ part, file: database.location() ?? '', place: `table ${table}, ${detail}` });
}

/**
 * Verifies the number of private rows, because a checksum cannot detect a missing row.
 * @throws DamageError
 */
export function verifyRowCount(database: DatabaseSync, table: 'recent' | 'private', found: number): void {
  if (database.prepare('SELECT * FROM row_counts').get()?.[table] !== found)
    throw tableDamage(database, table, 'number of rows');
}
