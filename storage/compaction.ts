import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { syncDirectoryNow } from './durable-file.ts';
import { COMPACTED_FILE, DATABASE_FILE } from './ledger-schema.ts';
import { copyRows, removeCopy, type CopyStep } from './row-copy.ts';
import { StorageError } from './storage-error.ts';

/** https://www.sqlite.org/rescode.html */
const [SQLITE_BUSY, SQLITE_FULL] = [5, 13];

/**
 * Writes the database of a ledger that nobody has open once more, beside it, and puts that in its place: SQLite uses free pages
 * again but gives none back, and leaves those half empty from which rows went (https://www.sqlite.org/lang_vacuum.html). The
 * ledger is whole at every moment, and what was broken off goes on unless the ledger was opened since.
 * @throws StorageError `directory-locked` while a backup reads it; `disk-full`, `write-failed`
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
    // The node needs the room more.
    removeCopy(copy);
    throw new StorageError(code === SQLITE_FULL ? 'disk-full' : 'write-failed', { cause });
  }
}

/** A log of the old file must never lie beside the new one. Whoever opens the ledger next begins another. */
function leaveLog(file: string): void {
  using database = new DatabaseSync(file);
  const mode = database.prepare('PRAGMA journal_mode = DELETE').get()?.['journal_mode'];
  if (mode !== 'delete') throw new Error('the write-ahead log stays');
}
