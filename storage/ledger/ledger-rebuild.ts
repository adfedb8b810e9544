import { linkSync, renameSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { ChainFile, findChainFile } from './chain-file.ts';
import { DamageError } from '../damage.ts';
import { syncDirectoryNow } from '../files/durable-file.ts';
import { openDamagedDatabase, replayIntactRows, tryScan } from './intact-rows.ts';
import { DATABASE_FILE, migrate, PAGE_BYTES } from './ledger-schema.ts';
import { CHECKED_TABLES, isRowIntact, verifyRow, withChecksum } from '../sqlite/row-checksum.ts';
import { removeCopy } from './row-copy.ts';
import type { PrivateRow } from './row-log.ts';

/**
 * The last damaged database is set aside until the node has fully recovered, since it may hold rows that the
 * chain cannot restore.
 */
export const DAMAGED_DATABASE_FILE = 'damaged.sqlite';
const REBUILT_FILE = 'rebuilt.sqlite';
const CHAIN_TABLES = ['blocks', 'changes', 'state', 'base'] as const;

export interface RebuildOptions {
  /** Namespaces that the chain cannot restore. Their intact rows are kept, and all other private rows are dropped. */
  readonly keep: readonly string[];
  /** Returns the extra rows to add, given the height of the chain. */
  readonly rowsAt: (height: number) => readonly PrivateRow[];
  /** Called with the bytes of the chain file that have been read, and its size. */
  readonly onProgress?: ProgressListener | undefined;
}

type ProgressListener = (done: number, all: number) => void;

/**
 * Replaces the database of a closed ledger with one that has no derived rows. It is written as a new file,
 * because SQLite cannot delete from a malformed table. A crash leaves either the old database or the new one.
 * @throws DamageError if the chain itself is damaged, in which case nothing has changed
 */
export function rebuildLedgerDatabase(directory: string, options: RebuildOptions): void {
  const [file, rebuilt] = [join(directory, DATABASE_FILE), join(directory, REBUILT_FILE)];
  const aside = join(directory, DAMAGED_DATABASE_FILE);
  removeCopy(rebuilt);
  try {
    writeRebuilt(directory, options);
    rmSync(aside, { force: true });
    linkSync(file, aside);
  } catch (error) {
    removeCopy(rebuilt);
    throw error;
  }
  // Delete the old write-ahead log, which must never be replayed into the new file. If the database was
  // readable, closing it has already checkpointed the log.
  for (const suffix of ['-wal', '-shm']) rmSync(`${file}${suffix}`, { force: true });
  syncDirectoryNow(directory);
  renameSync(rebuilt, file);
  syncDirectoryNow(directory);
}

function writeRebuilt(directory: string, { keep, rowsAt, onProgress }: RebuildOptions): void {
  using old = openDamagedDatabase(join(directory, DATABASE_FILE));
  using fresh = createEmptyDatabase(join(directory, REBUILT_FILE));
  fresh.exec('BEGIN');
  copyLocalRows(old, fresh, keep, rowsAt(copyChain(directory, old, fresh, onProgress)));
  fresh.exec('COMMIT');
}

export function createEmptyDatabase(file: string): DatabaseSync {
  const database = new DatabaseSync(file);
  database.exec(`PRAGMA page_size = ${PAGE_BYTES}; PRAGMA synchronous = FULL; PRAGMA secure_delete = ON`);
  migrate(database);
  return database;
}

/** Copies the intact private rows of the given namespaces, and adds the extra rows. */
export function copyLocalRows(
  old: DatabaseSync,
  fresh: DatabaseSync,
  keep: readonly string[],
  added: readonly PrivateRow[],
): void {
  const insert = fresh.prepare('INSERT OR REPLACE INTO private VALUES (?, ?, ?, ?)');
  const remove = fresh.prepare('DELETE FROM private WHERE room = ? AND key = ?');
  const write = ([namespace, key, value]: PrivateRow): void =>
    void (value === null ? remove.run(namespace, key) : insert.run(...withChecksum(namespace, key, value)));
  replayIntactRows(old, keep, write);
  added.forEach(write);
  fresh.exec('UPDATE row_counts SET private = (SELECT count(*) FROM private)');
}

/** Returns the height of the chain. */
function copyChain(
  directory: string,
  old: DatabaseSync,
  fresh: DatabaseSync,
  onProgress?: ProgressListener,
): number {
  const numberOf = (sql: string): number => Number(Object.values(fresh.prepare(sql).get() ?? {})[0]);
  const chainFile = findChainFile(directory);
  const inFile = chainFile === undefined ? 0 : indexChainFile(chainFile, fresh, onProgress);
  let known = 0;
  tryScan(old, 'positions', (row) => {
    if (isRowIntact('positions', row)) known = Math.max(known, Number(row['height']));
  });
  if (inFile < known)
    throw new DamageError({ part: 'chain', file: chainFile ?? directory, place: `after block ${inFile}` });

  const damaged = CHAIN_TABLES.find((table) => {
    const insert = fresh.prepare(
      `INSERT OR REPLACE INTO ${table} VALUES (${'?, '.repeat(CHECKED_TABLES[table].columns.length)}?)`,
    );
    return !tryScan(old, table, (row) => insert.run(...Object.values(verifyRow(old, table, row))));
  });
  if (damaged !== undefined) {
    const isFileComplete = inFile > 0 && numberOf('SELECT count(*) FROM positions') === inFile;
    if (!isFileComplete)
      throw new DamageError({
        part: 'chain',
        file: join(directory, DATABASE_FILE),
        place: `table ${damaged}`,
      });
    for (const table of CHAIN_TABLES) fresh.exec(`DELETE FROM ${table}`);
  }
  return Math.max(inFile, numberOf('SELECT max(height) FROM blocks'));
}

/** Records the position of each block in the file, and returns the last height. */
function indexChainFile(path: string, fresh: DatabaseSync, onProgress?: ProgressListener): number {
  fresh.prepare('INSERT INTO chain_file VALUES (?, ?)').run(...withChecksum(basename(path)));
  const insert = fresh.prepare('INSERT INTO positions VALUES (?, ?, ?)');
  const file = new ChainFile(path, 'r+');
  try {
    file.syncNow();
    const { size } = statSync(path);
    let last = 0;
    for (const [height, position] of file.positions()) {
      insert.run(...withChecksum(height, position));
      onProgress?.(position, size);
      last = height;
    }
    return last;
  } finally {
    file.close();
  }
}
