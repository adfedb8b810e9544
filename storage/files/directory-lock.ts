import { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { StorageError } from '../storage-error.ts';

/** https://www.sqlite.org/rescode.html */
const [SQLITE_BUSY, SQLITE_NOTADB] = [5, 26];
export const LOCK_FILE = 'lock.sqlite';
const HOLDER_FILE = 'lock.holder';
const HOLDER_TEXT_MAX = 16;
/**
 * This process's locks, with their directories. The garbage collector would otherwise close a database and
 * release its lock.
 */
const HELD = new Map<DatabaseSync, string>();

/**
 * Locks the data directory for this process, so that two processes never sign from one journal.
 *
 * The lock is the file lock that SQLite takes for an exclusive transaction. The system releases it however
 * the process ends, so a lock is never stale and a reused pid cannot be mistaken for the holder. The holder's
 * pid is written to a separate file, only so that errors can name it.
 *
 * @returns the release function; calling it twice is harmless.
 * @throws StorageError `directory-locked` with fact `pid` (0 when the holder has not written it yet);
 * `write-failed`
 */
export function lockDirectory(directory: string): () => void {
  mkdirSync(directory, { recursive: true });
  const holder = join(directory, HOLDER_FILE);
  const database = new DatabaseSync(join(directory, LOCK_FILE), { timeout: 0 });
  try {
    database.exec('BEGIN EXCLUSIVE');
  } catch (error) {
    database.close();
    if (hasCode(error, SQLITE_NOTADB)) {
      // The lock file is always empty, so any content is corruption and can be discarded.
      truncateSync(join(directory, LOCK_FILE));
      return lockDirectory(directory);
    }
    if (!hasCode(error, SQLITE_BUSY)) throw new StorageError('write-failed', { cause: error });
    throw new StorageError('directory-locked', { cause: error, facts: { pid: readPid(holder) } });
  }
  HELD.set(database, resolve(directory));
  try {
    writeFileSync(holder, `${process.pid}\n`, { mode: 0o600 });
  } catch {
    // On a full disk the lock works without the pid file, and must still be released.
  }
  return () => {
    if (!HELD.delete(database)) return;
    rmSync(holder, { force: true });
    database.exec('ROLLBACK');
    database.close();
  };
}

/**
 * The process that holds a data directory, according to its pid file. It takes no lock and writes nothing.
 */
export function lockHolderPid(directory: string): number | undefined {
  const pid = readPid(join(directory, HOLDER_FILE));
  // In a new container, this process gets the id of the one that crashed in the last.
  if (pid === process.pid && ![...HELD.values()].includes(resolve(directory))) return undefined;
  try {
    return pid > 0 && process.kill(pid, 0) ? pid : undefined;
  } catch (error) {
    // EPERM means that the process exists but belongs to another user.
    return error instanceof Error && 'code' in error && error.code === 'EPERM' ? pid : undefined;
  }
}

function hasCode(error: unknown, code: number): boolean {
  return error instanceof Error && 'errcode' in error && error.errcode === code;
}

function readPid(path: string): number {
  try {
    const pid = Number(readFileSync(path, 'utf8').slice(0, HOLDER_TEXT_MAX).trim());
    return Number.isSafeInteger(pid) && pid > 0 ? pid : 0;
  } catch {
    return 0;
  }
}
