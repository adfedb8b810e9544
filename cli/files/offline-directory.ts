import { existsSync } from 'node:fs';
import { directoryStore } from '#client/node';
import type { OfflineStore } from '#client/sdk';

/** Creates the directory on the first write, so that a read-only command leaves nothing behind. */
export function lazyOfflineDirectory(directory: string): OfflineStore {
  let store: OfflineStore | undefined;
  const open = (): OfflineStore => (store ??= directoryStore(directory));
  return {
    list: async (prefix) => (existsSync(directory) ? await open().list(prefix) : new Map()),
    put: async (name, box) => await open().put(name, box),
    delete: async (name) => await open().delete(name),
  };
}

/** Calls `warn` at the first write that fails, for stores whose failures the SDK tolerates. */
export function warningOnce(store: OfflineStore, warn: () => void): OfflineStore {
  let hasWarned = false;
  return {
    ...store,
    put: async (name, box) => {
      try {
        await store.put(name, box);
      } catch (error) {
        if (!hasWarned) warn();
        hasWarned = true;
        throw error;
      }
    },
  };
}
