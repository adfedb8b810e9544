import type { MemberTrust } from '#client/sdk';

/**
 * The data that this browser stores between visits. It is either encrypted for an account or not sensitive.
 */
export interface SealedRow {
  /** The row's hex key, which does not reveal which form it belongs to. */
  slot: string;
  /** Hex; the same for all drafts of one person. */
  owner: string;
  box: Uint8Array;
  savedAtMs: number;
}

export interface StoredHeightRow {
  /** Chain id, hex. */
  chain: string;
  /** The newest height whose certificate was verified here. */
  height: number;
  /** The term of that height, once the network has been restarted. */
  term?: number;
  /** The newest members that were verified here. Absent in entries that earlier releases wrote. */
  trust?: MemberTrust | null;
}

/** An entry of the SDK's `OfflineStore`. */
export interface StoredReportRow {
  name: string;
  box: Uint8Array;
}

/** Unsent forms, re-encrypted keyrings, and read marks for messages. */
export const SEALED_STORES = ['drafts', 'keyrings', 'marks'] as const;
export type SealedStore = (typeof SEALED_STORES)[number];

const NAME = 'phr-mesh';
/** The database version. Version 2 added keyrings, version 3 read marks, and version 4 reports. */
const VERSION = 4;
let opening: Promise<IDBDatabase> | undefined;

function open(): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(NAME, VERSION);
    request.addEventListener('upgradeneeded', () => {
      const { result } = request;
      for (const name of SEALED_STORES)
        if (!result.objectStoreNames.contains(name))
          result.createObjectStore(name, { keyPath: 'slot' }).createIndex('owner', 'owner');
      if (!result.objectStoreNames.contains('heights'))
        result.createObjectStore('heights', { keyPath: 'chain' });
      if (!result.objectStoreNames.contains('reports'))
        result.createObjectStore('reports', { keyPath: 'name' });
    });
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
}

/** Runs one request on one store. Rejects if the browser has no storage, as in some private windows. */
export async function storeRequest<T>(
  store: SealedStore | 'heights' | 'reports',
  mode: IDBTransactionMode,
  request: (objects: IDBObjectStore) => IDBRequest<T>,
): Promise<T> {
  opening ??= open();
  let database: IDBDatabase;
  try {
    database = await opening;
  } catch (error) {
    opening = undefined;
    throw error;
  }
  return new Promise((resolve, reject) => {
    const transaction = database.transaction(store, mode, {
      // A record is shown only after its audit entry is stored, so that write must survive a power cut.
      durability: store === 'reports' ? 'strict' : 'default',
    });
    const asked = request(transaction.objectStore(store));
    transaction.addEventListener('complete', () => resolve(asked.result));
    transaction.addEventListener('abort', () => reject(transaction.error ?? new Error('storage refused')));
  });
}
