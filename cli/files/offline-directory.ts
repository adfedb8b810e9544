import { randomUUID } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '#storage';
import type { OfflineStore } from '#client/sdk';

const PARTIAL = '.new';

/** Creates the directory on the first write, so that a read-only command leaves nothing behind. */
export function lazyOfflineDirectory(directory: string): OfflineStore {
  let store: OfflineStore | undefined;
  const open = (): OfflineStore => (store ??= openOfflineDirectory(directory));
  return {
    list: async (prefix) => (existsSync(directory) ? await open().list(prefix) : new Map()),
    put: async (name, box) => await open().put(name, box),
    delete: async (name) => await open().delete(name),
  };
}

/** Keeps each entry in a file of its own. Several accounts and processes may share the directory. */
export function openOfflineDirectory(directory: string): OfflineStore {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return {
    list: async (prefix) => {
      const boxes = new Map<string, Uint8Array>();
      // Partial files can be ignored, because a record is not shown until its audit entry has been written
      // completely.
      const names = (await readdir(directory)).filter(
        (name) => name.startsWith(prefix) && !name.endsWith(PARTIAL),
      );
      for (const name of names) {
        try {
          boxes.set(name, await readFile(join(directory, name)));
        } catch (error) {
          // Another process has just sent and removed this entry.
          if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
        }
      }
      return boxes;
    },
    // A partial file that a crash left must not block the next write of that name.
    put: (name, box) => replaceFile(join(directory, name), join(directory, randomUUID() + PARTIAL), box),
    delete: (name) => rm(join(directory, name), { force: true }),
  };
}
