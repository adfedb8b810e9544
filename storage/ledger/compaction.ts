import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { asDatabaseDamage, DamageError } from '../damage.ts';
import { syncDirectoryNow } from '../files/durable-file.ts';
import { COMPACTED_FILE, DATABASE_FILE } from './ledger-schema.ts';
import { copyRows, removeCopy, type CopyStep } from './row-copy.ts';
import { StorageError } from '../storage-error.ts';

/** https://www.sqlite.org/rescode.html */
const [SQLITE_BUSY, SQLITE_FULL] = [5, 13];

/**
 * Compacts a closed ledger's database by copying it and replacing the original. SQLite reuses free pages but
 * never returns them, and leaves pages half empty after deletions (https://www.sqlite.org/lang_vacuum.html).
 * The ledger is intact at every moment, and an interrupted run resumes unless the ledger was opened since.
 * @throws StorageError `directory-locked` while a backup reads it; `disk-full`, `write-failed`; DamageError
 */
export function* compactDatabase(directory: string, stepBytes?: number): Generator<CopyStep> {
  const [file, copy] = [join(directory, DATABASE_FILE), join(directory, COMPACTED_FILE)];
  try {
    leaveLog(file);
    yield* copyRows(file, copy, stepBytes);
    renameSync(copy, file);
    syncDirectoryNow(directory);
  } catch (cause) {
    const code = cause instanceof Error && 'errcode' in cause ? cause.errcode : undefined;
    if (code === SQLITE_BUSY) throw new StorageError('directory-locked', { cause });
    // Delete the partial copy, because the node needs the disk space.
    removeCopy(copy);
    const error = asDatabaseDamage(cause, file);
    if (error instanceof DamageError) throw error;
    throw new StorageError(code === SQLITE_FULL ? 'disk-full' : 'write-failed', { cause });
  }
}

/**
 * Leaves WAL mode, so that the old file's log cannot end up beside the new file. The next open starts a new
 * log.
 */
function leaveLog(file: string): void {
  using database = new DatabaseSync(file);
  const mode = database.prepare('PRAGMA journal_mode = DELETE').get()?.['journal_mode'];
  if (mode !== 'delete') throw new Error('the write-ahead log stays');
}
