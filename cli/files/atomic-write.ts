import {
  closeSync,
  existsSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { basename, dirname } from 'node:path';
import { UsageError } from '../command.ts';

/** @throws UsageError when there is something of that name, or no place for it */
export function requireUnusedPath(path: string): void {
  if (existsSync(path)) throw new UsageError(`${basename(path)} already exists, and is not overwritten`);
  if (!existsSync(dirname(path))) throw new UsageError(`there is no folder ${dirname(path)}`);
}

/** Where a file is until it is whole. */
export const partialFilePath = (file: string): string => `${file}.part`;

/**
 * A file that is there whole or not at all, for its owner alone.
 * @param keptBytes so much of an earlier part stays, and the part outlives a failure
 * @throws UsageError when there is one already
 */
export async function writeFileAtomically<T>(
  file: string,
  work: (write: (bytes: Uint8Array, position?: number) => void) => Promise<T>,
  keptBytes?: number,
): Promise<T> {
  requireUnusedPath(file);
  const part = partialFilePath(file);
  let end = keptBytes ?? 0;
  const handle = openSync(part, end === 0 ? 'w' : 'r+', 0o600);
  try {
    ftruncateSync(handle, end);
    const result = await work((bytes, position = end) => {
      for (let at = 0; at < bytes.length;)
        at += writeSync(handle, bytes, at, bytes.length - at, position + at);
      end = Math.max(end, position + bytes.length);
    });
    fsyncSync(handle);
    renameSync(part, file);
    return result;
  } catch (error) {
    if (keptBytes === undefined || end === 0) rmSync(part, { force: true });
    throw error;
  } finally {
    closeSync(handle);
  }
}
