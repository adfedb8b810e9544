import type { ReportStore } from '#client/sdk';
import { ask } from './database.ts';
import type { KeptReport } from './database.ts';

/** Audit lines that wait for the network. They never expire, and signing out leaves them here. */
export const reportStore: ReportStore = {
  list: async (prefix) => {
    // Names are hex, so every name with the prefix sorts before this bound.
    const range = (): IDBKeyRange => IDBKeyRange.bound(prefix, `${prefix}g`);
    // A browser that keeps nothing has refused every `put` too.
    const rows = (await ask('reports', 'readonly', (reports) => reports.getAll(range())).catch(
      () => [],
    )) as KeptReport[];
    return new Map(rows.map(({ name, box }) => [name, box]));
  },
  put: async (name, box) => {
    await ask('reports', 'readwrite', (reports) => reports.put({ name, box } satisfies KeptReport));
  },
  delete: async (name) => {
    await ask('reports', 'readwrite', (reports) => reports.delete(name));
  },
};
