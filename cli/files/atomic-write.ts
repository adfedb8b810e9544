import {
  closeSync,
  copyFileSync,
  existsSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  renameSync,
  rmSync,
  statSync,
  writeSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { syncDirectoryNow } from '#storage';
import { UsageError } from '../command.ts';

/** @throws UsageError if the path exists, or its directory does not */
export function requireUnusedPath(path: string): void {
  if (existsSync(path)) throw new UsageError(`${basename(path)} already exists, and is not overwritten`);
  if (!existsSync(dirname(path))) throw new UsageError(`there is no folder ${dirname(path)}`);
}

/** The path of a file while it is being written. */
export const partialFilePath = (file: string): string => `${file}.part`;

/**
 * Writes a file atomically, readable only by its owner.
 *
 * @param keptBytes the number of bytes to keep from an earlier partial file; if set, the partial file also
 * survives a failure
 * @throws UsageError if the file already exists
 */
export async function writeFileAtomically<T>(
  file: string,
  work: (write: (bytes: Uint8Array, position?: number) => void) => Promise<T>,
  keptBytes?: number,
): Promise<T> {
  requireUnusedPath(file);
  const part = partialFilePath(file);
  let end = keptBytes ?? 0;
  // Another command may still be writing to an existing partial file.
  if (end === 0) rmSync(part, { force: true });
  else replaceWithCopy(part);
  const handle = openSync(part, end === 0 ? 'wx' : 'r+', 0o600);
  const isOwn = (): boolean => statSync(part, { throwIfNoEntry: false })?.ino === fstatSync(handle).ino;
  try {
    ftruncateSync(handle, end);
    const result = await work((bytes, position = end) => {
      for (let at = 0; at < bytes.length;)
        at += writeSync(handle, bytes, at, bytes.length - at, position + at);
      end = Math.max(end, position + bytes.length);
    });
    fsyncSync(handle);
    requireUnusedPath(file);
    if (!isOwn()) throw new UsageError(`another command has replaced or removed ${basename(part)}`);
    renameSync(part, file);
    syncDirectoryNow(dirname(file));
    return result;
  } catch (error) {
    if ((keptBytes === undefined || end === 0) && isOwn()) rmSync(part, { force: true });
    throw error;
  } finally {
    closeSync(handle);
  }
}

function replaceWithCopy(file: string): void {
  const copy = `${file}.${crypto.randomUUID()}`;
  copyFileSync(file, copy);
  renameSync(copy, file);
}
