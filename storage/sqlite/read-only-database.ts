import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';

const BUSY_TIMEOUT_MS = 10_000;

export interface ReadOptions {
  /** Set this if no process is writing the database. Reading then leaves no `-wal` or `-shm` file behind. */
  readonly isAtRest?: boolean | undefined;
}

export function openReadOnly(file: string, { isAtRest = false }: ReadOptions = {}): DatabaseSync {
  const address = pathToFileURL(file);
  // After a crash the newest rows are in the log, which an immutable connection would ignore.
  if (isAtRest && !existsSync(`${file}-wal`)) address.searchParams.set('immutable', '1');
  return new DatabaseSync(address, { readOnly: true, timeout: BUSY_TIMEOUT_MS });
}
