import { closeSync, fsyncSync, openSync, renameSync, unlinkSync, writeFileSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Makes the entries of a directory durable: a rename or a new file survives a power cut only after this. */
export async function syncDirectory(directory: string): Promise<void> {
  // Windows cannot open a directory for syncing; its rename is journalled by the file system.
  if (process.platform === 'win32') return;
  const handle = await open(directory, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** `syncDirectory` for synchronous code. */
export function syncDirectoryNow(directory: string): void {
  if (process.platform === 'win32') return;
  let fd: number | undefined;
  try {
    fd = openSync(directory, 'r');
    fsyncSync(fd);
  } catch (error) {
    // A folder that a user names may be write-only, or on a share that cannot sync folders.
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'EACCES' && code !== 'EINVAL') throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}

/**
 * Atomically replaces the file at `path` with `bytes`, even across a crash. It writes to `temporary` (on the
 * same file system), syncs the data, renames the file and syncs the directory. The temporary file is removed
 * on failure.
 */
export async function replaceFile(path: string, temporary: string, bytes: Uint8Array): Promise<void> {
  try {
    const handle = await open(temporary, 'wx', 0o600);
    try {
      await handle.writeFile(bytes);
      await handle.datasync();
    } finally {
      await handle.close();
    }
    await rename(temporary, path);
  } catch (error) {
    await rm(temporary, { force: true });
    throw error;
  }
  await syncDirectory(dirname(path));
}

/** `replaceFile` for synchronous code, by way of `<path>.new`. */
export function replaceFileNow(path: string, contents: string | Uint8Array, mode = 0o600): void {
  const temporary = `${path}.new`;
  try {
    writeFileSync(temporary, contents, { mode, flush: true });
    renameSync(temporary, path);
  } catch (error) {
    try {
      unlinkSync(temporary);
    } catch {
      // The first error says more.
    }
    throw error;
  }
  syncDirectoryNow(dirname(path));
}
