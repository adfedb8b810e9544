import type { MemberTrust, StoreRequest } from '#client/sdk';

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
  /** Set for a draft without clinical content, which may be deleted unseen. */
  expires?: true;
  /** Set if the box holds a patient's keys: her id and the keys' scope, sealed like the box. */
  label?: Uint8Array;
}

/** The start of the fragment in which a stand-in's page hands back unfinished work. */
export const WORK_FRAGMENT = '#work=';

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

export type StoreName = SealedStore | 'heights' | 'reports';

/** The browser gives these pages no storage at all. Unlike after a failure, no row can be overwritten unseen. */
export class NoStorageError extends Error {
  constructor() {
    super('no storage');
  }
}

let connected: StoreRequest<StoreName> | undefined;

/** Sets who runs the worker's requests; see `page-database.ts`. */
export function connectDatabase(request: StoreRequest<StoreName> | undefined): void {
  connected = request;
}

export const storeRequest: StoreRequest<StoreName> = (...request) =>
  connected?.(...request) ?? Promise.reject(new NoStorageError());
