import { indexedDbRequests, type MemberTrust } from '#client/sdk';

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
  /** Set if the box holds a patient's keys: her id and the keys' scope, sealed like the box. */
  label?: Uint8Array;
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

/** Unsent forms, re-encrypted keyrings, and read marks for messages. */
export const SEALED_STORES = ['drafts', 'keyrings', 'marks'] as const;
export type SealedStore = (typeof SEALED_STORES)[number];

const NAME = 'phr-mesh';
/** The database version. Version 2 added keyrings, version 3 read marks, and version 4 reports. */
const VERSION = 4;

export const storeRequest = indexedDbRequests<SealedStore | 'heights' | 'reports'>(
  NAME,
  VERSION,
  (database) => {
    for (const name of SEALED_STORES)
      if (!database.objectStoreNames.contains(name))
        database.createObjectStore(name, { keyPath: 'slot' }).createIndex('owner', 'owner');
    if (!database.objectStoreNames.contains('heights'))
      database.createObjectStore('heights', { keyPath: 'chain' });
    if (!database.objectStoreNames.contains('reports'))
      database.createObjectStore('reports', { keyPath: 'name' });
  },
);
