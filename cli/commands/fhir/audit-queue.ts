import { mkdirSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '#storage';
import type { ReportStore } from '#client/sdk';

const PARTIAL = '.new';

/** Keeps each queued audit line in a file of its own. Several accounts and processes may share the directory. */
export function createAuditQueueDirectory(directory: string): ReportStore {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  return {
    list: async (prefix) => {
      const boxes = new Map<string, Uint8Array>();
      // Nothing was released on the strength of a partial file.
      const names = (await readdir(directory)).filter(
        (name) => name.startsWith(prefix) && !name.endsWith(PARTIAL),
      );
      for (const name of names) {
        try {
          boxes.set(name, await readFile(join(directory, name)));
        } catch (error) {
          // Another process has just sent it.
          if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
        }
      }
      return boxes;
    },
    put: (name, box) => replaceFile(join(directory, name), join(directory, name + PARTIAL), box),
    delete: (name) => rm(join(directory, name), { force: true }),
  };
}
