import type { OfflineStore } from './offline-store.ts';

/**
 * An `offlineStore` for browsers, in an IndexedDB database of its own. Several accounts and tabs may share it. Its calls
 * reject if the browser has no storage, as in some private windows.
 */
export function indexedDbStore(name = 'phr-mesh-offline'): OfflineStore {
  const request = indexedDbRequests(name, 1, (database) =>
    database.createObjectStore('entries', { keyPath: 'name' }),
  );
  return offlineStoreIn(request, 'entries');
}

/** Runs one request on one object store, and resolves when its transaction is complete. @internal */
export type StoreRequest<Store extends string> = <T>(
  store: Store,
  mode: IDBTransactionMode,
  request: (objects: IDBObjectStore) => IDBRequest<T>,
  options?: IDBTransactionOptions,
) => Promise<T>;

/** A record is shown only after its audit entry is stored, so that write must survive a power cut. */
const DURABLE = { durability: 'strict' } as const;

/** An `OfflineStore` in an object store whose key path is `name`. @internal */
export function offlineStoreIn<Store extends string>(
  request: StoreRequest<Store>,
  store: Store,
): OfflineStore {
  return {
    list: async (prefix) => {
      const rows = await request<{ name: string; box: Uint8Array }[]>(store, 'readonly', (objects) =>
        // Names are hex, so every name with the prefix sorts before this bound.
        objects.getAll(IDBKeyRange.bound(prefix, `${prefix}g`)),
      );
      return new Map(rows.map(({ name, box }) => [name, box]));
    },
    put: async (name, box) => {
      await request(store, 'readwrite', (objects) => objects.put({ name, box }), DURABLE);
    },
    delete: (name) => request(store, 'readwrite', (objects) => objects.delete(name), DURABLE),
  };
}

/** Opens a database with its first request, and again after a failure or an upgrade. @internal */
export function indexedDbRequests<Store extends string>(
  name: string,
  version: number,
  upgrade: (database: IDBDatabase) => void,
): StoreRequest<Store> {
  let opening: Promise<IDBDatabase> | undefined;
  const open = (): Promise<IDBDatabase> =>
    new Promise((resolve, reject) => {
      const request = indexedDB.open(name, version);
      request.addEventListener('upgradeneeded', () => upgrade(request.result));
      request.addEventListener('success', () => {
        // Close the database so that a newer page in another window can upgrade it.
        request.result.addEventListener('versionchange', () => {
          request.result.close();
          opening = undefined;
        });
        resolve(request.result);
      });
      request.addEventListener('error', () => reject(request.error ?? new Error('no storage')));
      request.addEventListener('blocked', () => reject(new Error('storage is held by an older page')));
    });
  const send: StoreRequest<Store> = async (store, mode, request, options) => {
    const database = await (opening ??= open()).catch((error: unknown) => {
      opening = undefined;
      throw error;
    });
    return await new Promise((resolve, reject) => {
      const transaction = database.transaction(store, mode, options);
      const asked = request(transaction.objectStore(store));
      // Otherwise the commit waits for this thread, and a worker that is frozen or ended meanwhile blocks the store.
      transaction.commit();
      transaction.addEventListener('complete', () => resolve(asked.result));
      transaction.addEventListener('abort', () => reject(transaction.error ?? new Error('storage refused')));
    });
  };
  return withDeadline(send);
}

/** Counted in ticks, so that a thread that was busy or asleep first gets the answers that are waiting for it. */
const DEADLINE = { ticks: 15, tickMs: 1_000 };

/**
 * WebKit can leave a store blocked after the previous page's worker has ended. Callers cope with storage that fails, but
 * would wait forever for this. So a request fails after a deadline, and later ones at once, until the store answers.
 */
function withDeadline<Store extends string>(send: StoreRequest<Store>): StoreRequest<Store> {
  const blocked = new Set<Store>();
  return (store, ...rest) =>
    new Promise((resolve, reject) => {
      const fail = (): void => reject(new Error('storage does not answer'));
      if (blocked.has(store)) return fail();
      let ticks = 0;
      const timer = setInterval(() => {
        if (++ticks < DEADLINE.ticks) return;
        clearInterval(timer);
        blocked.add(store);
        fail();
      }, DEADLINE.tickMs);
      void send(store, ...rest)
        .finally(() => {
          clearInterval(timer);
          blocked.delete(store);
        })
        .then(resolve, reject);
    });
}
