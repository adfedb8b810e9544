/** `phr-mesh/node`: the part of the SDK that needs Node's file system. */
import { randomUUID } from 'node:crypto';
import { mkdirSync } from 'node:fs';
import { readdir, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { ClientError } from '#node/api';
// oxlint-disable-next-line no-restricted-imports -- A client's files must survive a power cut as a node's do.
import { replaceFile } from '#storage';
import type { OfflineStore } from './sdk/network/offline/offline-store.ts';

const PARTIAL = '.new';

/**
 * An `offlineStore` for Node, from `phr-mesh/node`. It creates the directory, and keeps each entry in a file of its own.
 * Several accounts and processes may share it.
 */
export function directoryStore(directory: string): OfflineStore {
  if (typeof directory !== 'string')
    throw new ClientError('input-invalid', { what: 'directory must be a string', argument: 'directory' });
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const pathOf = (name: string): string => {
    if (basename(name) !== name) throw new TypeError('The name of an entry must not be a path.');
    return join(directory, name);
  };
  return {
    list: async (prefix) => {
      const boxes = new Map<string, Uint8Array>();
      // Partial files can be ignored, because a record is not shown until its audit entry has been written
      // completely.
      const names = (await readdir(directory, { withFileTypes: true }))
        .flatMap((entry) => (entry.isDirectory() ? [] : entry.name))
        .filter((name) => name.startsWith(prefix) && !name.endsWith(PARTIAL));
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
    put: async (name, box) => await replaceFile(pathOf(name), join(directory, randomUUID() + PARTIAL), box),
    delete: async (name) => await rm(pathOf(name), { force: true }),
  };
}
