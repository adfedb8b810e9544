import type { OfflineStore } from '#client/sdk';
import { storeRequest, type StoredReportRow } from './database.ts';

/**
 * Stores the outbox, queued audit entries and known accounts. They never expire, and they survive a sign-out.
 */
export const browserOfflineStore: OfflineStore = {
  list: async (prefix) => {
    // Names are hex, so every name with the prefix sorts before this bound.
    const range = (): IDBKeyRange => IDBKeyRange.bound(prefix, `${prefix}g`);
    // If the browser has no storage, every `put` failed too, so the list is empty.
    const rows = (await storeRequest('reports', 'readonly', (reports) => reports.getAll(range())).catch(
      () => [],
    )) as StoredReportRow[];
    return new Map(rows.map(({ name, box }) => [name, box]));
  },
  put: async (name, box) => {
    await storeRequest('reports', 'readwrite', (reports) =>
      reports.put({ name, box } satisfies StoredReportRow),
    );
  },
  delete: async (name) => {
    await storeRequest('reports', 'readwrite', (reports) => reports.delete(name));
  },
};
