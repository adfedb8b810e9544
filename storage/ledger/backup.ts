import { chmod, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setImmediate } from 'node:timers/promises';
import { importChainFile } from './chain.ts';
import { asDatabaseDamage } from '../damage.ts';
import type { StoredBlock } from './ledger-store.ts';
import { openReadOnly } from '../sqlite/read-only-database.ts';
import { copyRows, isCopyComplete, type CopyStep } from './row-copy.ts';
import { StorageError } from '../storage-error.ts';

/** Number of ledger blocks to copy before yielding to the event loop, so that Ctrl-C is handled. */
const BLOCKS_AT_ONCE = 16;

/**
 * Copies a consistent snapshot of a small database that another process may be writing, without its log.
 * @throws StorageError `write-failed`
 */
export async function copyDatabase(from: string, to: string): Promise<void> {
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  try {
    using database = new DatabaseSync(from, { readOnly: true, timeout: 10_000 });
    database.prepare('VACUUM INTO ?').run(to);
    await chmod(to, 0o600);
    await syncFile(to);
  } catch (cause) {
    throw new StorageError('write-failed', { cause });
  }
}

interface LedgerCopyOptions {
  readonly signal?: AbortSignal | undefined;
  readonly onRows?: (step: CopyStep) => void;
  readonly onHeight?: (height: number, last: number) => void;
  readonly stepBytes?: number | undefined;
}

/**
 * Copies a consistent snapshot of a ledger, including its blocks, into one database. An interrupted copy
 * resumes if its rows are complete, or if the ledger has not changed.
 * @throws StorageError `write-failed`
 */
export async function copyLedger(
  from: string,
  to: string,
  { signal, onRows, onHeight, stepBytes }: LedgerCopyOptions = {},
): Promise<void> {
  await mkdir(dirname(to), { recursive: true, mode: 0o700 });
  try {
    for (const step of isCopyComplete(to) ? [] : copyRows(from, to, stepBytes)) {
      onRows?.(step);
      await setImmediate();
      signal?.throwIfAborted();
    }
    using copy = new DatabaseSync(to);
    copy.exec('PRAGMA synchronous = FULL; PRAGMA fullfsync = ON');
    for (const [height, last] of importChainFile(copy, from, stepBytes)) {
      onHeight?.(height, last);
      if (height % BLOCKS_AT_ONCE === 0) await setImmediate();
      signal?.throwIfAborted();
    }
  } catch (cause) {
    signal?.throwIfAborted();
    throw new StorageError('write-failed', { cause: asDatabaseDamage(cause, from) });
  }
}

/**
 * Reads the highest block of a copy that `copyLedger` made. It reads in place, and leaves no files behind.
 */
export function readLedgerHead(file: string): StoredBlock | undefined {
  const database = openReadOnly(file, { isAtRest: true });
  try {
    const row = database.prepare('SELECT * FROM blocks ORDER BY height DESC LIMIT 1').get();
    if (row === undefined) return undefined;
    const { height, block, certificate } = row;
    if (typeof height === 'number' && block instanceof Uint8Array && certificate instanceof Uint8Array)
      return { height, block, certificate };
    throw new StorageError('read-failed', { facts: { column: 'blob' } });
  } finally {
    database.close();
  }
}

/**
 * Returns SQLite's description of the damage in a database that nobody is writing; undefined if it is intact.
 */
export function checkDatabaseIntegrity(file: string): string | undefined {
  try {
    const database = openReadOnly(file, { isAtRest: true });
    try {
      const [found] = Object.values(database.prepare('PRAGMA quick_check(1)').get() ?? {});
      return found === 'ok' ? undefined : String(found).split('\n')[0];
    } finally {
      database.close();
    }
  } catch (error) {
    return error instanceof Error ? error.message : 'not readable';
  }
}

async function syncFile(path: string): Promise<void> {
  const handle = await open(path, 'r+');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
