import { join } from 'node:path';
import { Chain } from './chain.ts';
import { asDatabaseDamage, DamageError } from '../damage.ts';
import { DATABASE_FILE, LEDGER_SCHEMA_VERSION, schemaVersionOf } from './ledger-schema.ts';
import type { LedgerStore } from './ledger-store.ts';
import { PrivateRows } from './private-rows.ts';
import { openReadOnly, type ReadOptions } from '../sqlite/read-only-database.ts';
import { CHECKED_TABLES, verifyRow, verifyRowCount, type CheckedTable } from '../sqlite/row-checksum.ts';
import { StateRows } from './state-rows.ts';
import { StorageError } from '../storage-error.ts';

/**
 * A read-only view of a ledger that its node may be writing. The height is fixed when it is opened; rows may
 * be newer.
 */
export interface LedgerReader
  extends Pick<LedgerStore, 'blockAt' | 'get' | 'range' | 'stateRows'>, Disposable {
  readonly height: number;
}

interface ReaderOptions extends ReadOptions {
  /** Fixes the rows too. The node cannot empty its write-ahead log until the reader is closed. */
  readonly isPinned?: boolean;
}

/** @throws DamageError; StorageError `schema-unknown` if the node runs another release */
export function openLedgerReader(directory: string, options?: ReaderOptions): LedgerReader {
  const file = join(directory, DATABASE_FILE);
  try {
    return openReader(file, options);
  } catch (error) {
    throw asDatabaseDamage(error, file);
  }
}

/** Whether an earlier release wrote this ledger, so that it has to be migrated before it can be read. */
export function isLedgerOutdated(directory: string, options?: ReadOptions): boolean {
  const file = join(directory, DATABASE_FILE);
  try {
    using database = openReadOnly(file, options);
    return schemaVersionOf(database) < LEDGER_SCHEMA_VERSION;
  } catch (error) {
    if (asDatabaseDamage(error, file) instanceof DamageError) return false;
    throw error;
  }
}

function openReader(file: string, options?: ReaderOptions): LedgerReader {
  using resources = new DisposableStack();
  const database = resources.use(openReadOnly(file, options));
  database.exec('BEGIN');
  const version = schemaVersionOf(database);
  if (version !== LEDGER_SCHEMA_VERSION)
    throw new StorageError('schema-unknown', { facts: { version, known: LEDGER_SCHEMA_VERSION } });
  const rows = new PrivateRows(database);
  const chain = resources.adopt(new Chain(database, file, 'read'), (it) => it.close());
  // An open transaction would prevent the node from truncating its write-ahead log.
  if (options?.isPinned !== true) database.exec('COMMIT');
  const owned = resources.move();
  return {
    height: chain.height,
    stateRows: new StateRows(database, chain),
    blockAt: (height) => chain.at(height),
    get: (namespace, key) => rows.get(namespace, key),
    range: (namespace, prefix, limit, from = prefix) => rows.range(namespace, prefix, limit, from),
    [Symbol.dispose]: () => owned.dispose(),
  };
}

/**
 * Verifies every row and block of a ledger that its node may be writing. After each, it yields the name of
 * the part being read.
 * @throws DamageError for the first damage
 */
export function* verifyLedgerFiles(directory: string, options?: ReadOptions): Generator<string> {
  const file = join(directory, DATABASE_FILE);
  using resources = new DisposableStack();
  try {
    const database = resources.use(openReadOnly(file, options));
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
    // Blocks that a snapshot skipped may not have been backfilled yet.
    const { baseHeight } = new StateRows(database, chain);
    database.exec('COMMIT');
    for (let height = 1; height <= chain.height; height += 1) {
      if (!chain.has(height) && height > baseHeight)
        throw new DamageError({ part: 'indexes', file, place: `position of block ${height}` });
      yield `block ${height} of ${chain.height}`;
    }
  } catch (error) {
    throw asDatabaseDamage(error, file);
  }
}
