import { offlineStoreIn, OUTBOX_TAG, type OfflineStore } from '#client/sdk';
import { NoStorageError, storeRequest } from './database.ts';

const store = offlineStoreIn(storeRequest, 'reports');

/**
 * Stores the outbox, queued audit entries and known accounts. They never expire, and they survive a sign-out.
 */
export const browserOfflineStore: OfflineStore = {
  ...store,
  // Rows that cannot be read never count as absent. A browser without storage is told only that it lacks an outbox.
  list: (prefix) =>
    store.list(prefix).catch((error: unknown) => {
      if (!(error instanceof NoStorageError) || prefix.startsWith(OUTBOX_TAG)) throw error;
      return new Map();
    }),
};
