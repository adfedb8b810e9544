import { mkdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { StorageError } from '../storage-error.ts';

/** https://www.sqlite.org/rescode.html */
const [SQLITE_BUSY, SQLITE_NOTADB] = [5, 26];
export const LOCK_FILE = 'lock.sqlite';
const HOLDER_FILE = 'lock.holder';
/** The holder's file has its pid in this many characters, and then its `startOf`. */
const PID_LENGTH = 16;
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
    throw new StorageError('directory-locked', { cause: error, facts: { pid: readHolder(holder).pid } });
  }
  HELD.set(database, resolve(directory));
  try {
    writeFileSync(holder, `${String(process.pid).padEnd(PID_LENGTH)}${startOf(process.pid)}\n`, {
      mode: 0o600,
    });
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
  const { pid, start } = readHolder(join(directory, HOLDER_FILE));
  // After a crash, another process may have the holder's id.
  if (start !== '' && ![start, ''].includes(startOf(pid))) return undefined;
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

function readHolder(path: string): { pid: number; start: string } {
  const text = textOf(path);
  const pid = Number(text.slice(0, PID_LENGTH).trim());
  return { pid: Number.isSafeInteger(pid) && pid > 0 ? pid : 0, start: text.slice(PID_LENGTH).trim() };
}

/** The boot and clock tick at which a process started (proc_pid_stat(5), field 22). Empty if the system does not say. */
function startOf(pid: number): string {
  // The second field is the program's name in brackets, which may contain anything.
  const tick = textOf(`/proc/${pid}/stat`).split(') ').at(-1)?.split(' ')[19];
  const boot = textOf('/proc/sys/kernel/random/boot_id').trim();
  return tick === undefined || boot === '' ? '' : `${boot} ${tick}`;
}

function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
