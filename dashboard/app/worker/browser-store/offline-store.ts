import { offlineStoreIn, OUTBOX_TAG, type OfflineStore } from '#client/sdk';
import { storeRequest } from './database.ts';

/** Like `browserOfflineStore`, but every list rejects if the storage fails. */
export const strictOfflineStore = offlineStoreIn(storeRequest, 'reports');

/**
 * Stores the outbox, queued audit entries and known accounts. They never expire, and they survive a sign-out.
 */
export const browserOfflineStore: OfflineStore = {
  ...strictOfflineStore,
  // Signing in and saving must work without storage. But an outbox that cannot be read must not count as empty.
  list: (prefix) =>
    strictOfflineStore.list(prefix).catch((error: unknown) => {
      if (prefix.startsWith(OUTBOX_TAG)) throw error;
      return new Map();
    }),
};
