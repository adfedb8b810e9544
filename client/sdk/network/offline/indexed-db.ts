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

/** One step of a transaction. It is plain data, so that a worker can ask its page to run it. @internal */
export type StoreStep =
  | { readonly kind: 'get' | 'delete'; readonly key: string }
  | { readonly kind: 'put'; readonly row: object }
  | { readonly kind: 'keys' }
  | { readonly kind: 'range'; readonly first: string; readonly last: string; readonly index?: string };

/** Runs steps on one object store. Once their transaction is complete, it resolves with the last result. @internal */
export type StoreRequest<Store extends string> = <T>(
  store: Store,
  steps: readonly StoreStep[],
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
      const rows = await request<{ name: string; box: Uint8Array }[]>(store, [
        // Names are hex, so every name with the prefix sorts before this bound.
        { kind: 'range', first: prefix, last: `${prefix}g` },
      ]);
      return new Map(rows.map(({ name, box }) => [name, box]));
    },
    put: async (name, box) => {
      await request(store, [{ kind: 'put', row: { name, box } }], DURABLE);
    },
    delete: (name) => request(store, [{ kind: 'delete', key: name }], DURABLE),
  };
}

/** Opens a database with its first request, and again after a failure, an upgrade or a lost connection. @internal */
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
  const attempt: StoreRequest<Store> = async (...request) => {
    const used = (opening ??= open());
    let database: IDBDatabase | undefined;
    try {
      database = await used;
      return await transact(database, ...request);
    } catch (error) {
      if (opening === used && (database === undefined || isConnectionLost(error))) {
        opening = undefined;
        database?.close();
      }
      throw error;
    }
  };
  return withDeadline(async <T>(...request: Parameters<StoreRequest<Store>>): Promise<T> => {
    try {
      return await attempt(...request);
    } catch (error) {
      // Every step can safely be repeated.
      if (isConnectionLost(error)) return await attempt(...request);
      throw error;
    }
  });
}

/** A browser can close a connection without an event, as iOS does for a page in the background. */
const isConnectionLost = (error: unknown): boolean =>
  error instanceof DOMException && ['InvalidStateError', 'UnknownError', 'AbortError'].includes(error.name);

function transact<T>(
  database: IDBDatabase,
  ...[store, steps, options]: Parameters<StoreRequest<string>>
): Promise<T> {
  return new Promise((resolve, reject) => {
    const isWriting = steps.some(({ kind }) => kind === 'put' || kind === 'delete');
    const transaction = database.transaction(store, isWriting ? 'readwrite' : 'readonly', options);
    const last = steps.map((step) => runStep(transaction.objectStore(store), step)).at(-1);
    // Otherwise the commit waits for this thread, which blocks the store if it is frozen or ended meanwhile.
    transaction.commit();
    transaction.addEventListener('complete', () => resolve(last?.result as T));
    transaction.addEventListener('abort', () => reject(transaction.error ?? new Error('storage refused')));
  });
}

function runStep(objects: IDBObjectStore, step: StoreStep): IDBRequest {
  if (step.kind === 'put') return objects.put(step.row);
  if (step.kind === 'keys') return objects.getAllKeys();
  if (step.kind !== 'range') return objects[step.kind](step.key);
  const source = step.index === undefined ? objects : objects.index(step.index);
  return source.getAll(IDBKeyRange.bound(step.first, step.last));
}

/** Counted in ticks, so that a thread that was busy or asleep first gets the answers that are waiting for it. */
const DEADLINE = { ticks: 15, tickMs: 1_000 };

/**
 * WebKit can leave a store blocked after a worker that used it has ended. Callers cope with storage that fails, but
 * would wait forever for this. So a request fails after a deadline, and later ones at once, until the store answers.
 */
function withDeadline<Store extends string>(send: StoreRequest<Store>): StoreRequest<Store> {
  const blocked = new Set<Store>();
  return <T>(...[store, ...rest]: Parameters<StoreRequest<Store>>) =>
    new Promise<T>((resolve, reject) => {
      const fail = (): void => reject(new Error('storage does not answer'));
      if (blocked.has(store)) return fail();
      let ticks = 0;
      const timer = setInterval(() => {
        if (++ticks < DEADLINE.ticks) return;
        clearInterval(timer);
        blocked.add(store);
        fail();
      }, DEADLINE.tickMs);
      void send<T>(store, ...rest)
        .finally(() => {
          clearInterval(timer);
          blocked.delete(store);
        })
        .then(resolve, reject);
    });
}
