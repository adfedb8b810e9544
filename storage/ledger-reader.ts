import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { Chain } from './chain.ts';
import { asDatabaseDamage, DamageError } from './damage.ts';
import { DATABASE_FILE, LEDGER_SCHEMA_VERSION, schemaVersionOf } from './ledger-schema.ts';
import type { LedgerStore } from './ledger-store.ts';
import { PrivateRows } from './private-rows.ts';
import { CHECKED_TABLES, verifyRow, verifyRowCount, type CheckedTable } from './row-checksum.ts';
import { StateRows } from './state-rows.ts';
import { StorageError } from './storage-error.ts';

const BUSY_TIMEOUT_MS = 10_000;

/** A read-only view of a ledger that its node may be writing. The height is that of the opening; rows may be newer. */
export interface LedgerReader
  extends Pick<LedgerStore, 'blockAt' | 'get' | 'range' | 'stateRows'>, Disposable {
  readonly height: number;
}

/** @throws DamageError; StorageError `schema-unknown` if the node runs another release */
export function openLedgerReader(directory: string): LedgerReader {
  const file = join(directory, DATABASE_FILE);
  using resources = new DisposableStack();
  const database = resources.use(openReadOnly(file));
  database.exec('BEGIN');
  const version = schemaVersionOf(database);
  if (version !== LEDGER_SCHEMA_VERSION)
    throw new StorageError('schema-unknown', { facts: { version, known: LEDGER_SCHEMA_VERSION } });
  const rows = new PrivateRows(database);
  const chain = resources.adopt(new Chain(database, file, 'read'), (it) => it.close());
  // An open transaction would keep the node from emptying its write-ahead log.
  database.exec('COMMIT');
  const kept = resources.move();
  return {
    height: chain.height,
    stateRows: new StateRows(database, chain),
    blockAt: (height) => chain.at(height),
    get: (namespace, key) => rows.get(namespace, key),
    range: (namespace, prefix, limit, from = prefix) => rows.range(namespace, prefix, limit, from),
    [Symbol.dispose]: () => kept.dispose(),
  };
}

/**
 * Verifies every row and every block of a ledger, which its node may be writing. Yields after each, with what it is reading.
 * @throws DamageError for the first damage
 */
export function* verifyLedgerFiles(directory: string): Generator<string> {
  const file = join(directory, DATABASE_FILE);
  using resources = new DisposableStack();
  try {
    const database = resources.use(openReadOnly(file));
    database.exec('BEGIN');
    for (const table of Object.keys(CHECKED_TABLES) as CheckedTable[]) {
      const statement = database.prepare(`SELECT * FROM ${table}`);
      let count = 0;
      for (const row of statement.iterate()) {
        verifyRow(database, table, row);
        count += 1;
        yield `table ${table}, row ${count}`;
      }
      if (table === 'recent' || table === 'private') verifyRowCount(database, table, count);
    }
    const chain = resources.adopt(new Chain(database, file, 'read'), (it) => it.close());
    // Blocks that a snapshot skipped may still be on their way.
    const { baseHeight } = new StateRows(database, chain);
    database.exec('COMMIT');
    for (let height = 1; height <= chain.height; height += 1) {
      if (chain.at(height) === undefined && height > baseHeight)
        throw new DamageError({ part: 'indexes', file, place: `position of block ${height}` });
      yield `block ${height} of ${chain.height}`;
    }
  } catch (error) {
    throw asDatabaseDamage(error, file);
  }
}

const openReadOnly = (file: string): DatabaseSync =>
  new DatabaseSync(file, { readOnly: true, timeout: BUSY_TIMEOUT_MS });
