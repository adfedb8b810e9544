/** Drafts, keyrings and read marks are stored alike: as rows that are sealed under the keys of one account. */

import { draftKeys, draftSlot, openDraft, sealDraft, toHex, type DraftKeys, type PersonKeys } from '#crypto';
import type { StoreStep } from '#client/sdk';
import { storeRequest, type SealedRow, type SealedStore } from './database.ts';

/**
 * The encryption keys, or undefined if a lock has wiped the root key, since anybody could decrypt data
 * encrypted under zeroed keys. Never cache the result.
 */
export const keysOf = ({ root, id }: Pick<PersonKeys, 'root' | 'id'>): DraftKeys | undefined =>
  root.every((byte) => byte === 0) ? undefined : draftKeys(root, id);

/** @throws CryptoError `too-large` */
export function sealRow(keys: DraftKeys, name: string, plaintext: Uint8Array): SealedRow {
  const slot = draftSlot(keys, name);
  const box = sealDraft(keys, slot, plaintext);
  return { slot: toHex(slot), owner: toHex(keys.owner), box, savedAtMs: Date.now() };
}

export const getRow = (store: SealedStore, slot: string): Promise<SealedRow | undefined> =>
  storeRequest<SealedRow | undefined>(store, [{ kind: 'get', key: slot }]);

export const putRow = (store: SealedStore, row: SealedRow): Promise<unknown> =>
  storeRequest(store, [{ kind: 'put', row }]);

/** The slot of a large row's box. Its row has no owner, so that listing the owner's rows does not load it. */
export const apartSlot = (slot: string): string => `${slot}/apart`;

export const deletionSteps = (slot: string): StoreStep[] =>
  [slot, apartSlot(slot)].map((key) => ({ kind: 'delete', key }));

export const removeRow = (store: SealedStore, slot: string): Promise<unknown> =>
  storeRequest(store, deletionSteps(slot));

export const rowsOf = (store: SealedStore, owner: string): Promise<SealedRow[]> =>
  storeRequest<SealedRow[]>(store, [{ kind: 'range', index: 'owner', first: owner, last: owner }]);

/** Everybody's rows. The range covers all owners, because they are hex. */
export const ownedRows = (store: SealedStore): Promise<SealedRow[]> =>
  storeRequest<SealedRow[]>(store, [{ kind: 'range', index: 'owner', first: '0', last: 'g' }]);

/** Undefined when there is no such row. Rejects when these keys do not open it. */
export async function openRowBytes(
  store: SealedStore,
  keys: DraftKeys,
  name: string,
): Promise<{ bytes: Uint8Array; savedAtMs: number } | undefined> {
  const slot = draftSlot(keys, name);
  const row = await getRow(store, toHex(slot));
  return row && { bytes: openDraft(keys, slot, row.box), savedAtMs: row.savedAtMs };
}

/** Like `openRowBytes`, for a row that holds JSON. */
export async function openRow(
  store: SealedStore,
  keys: DraftKeys,
  name: string,
): Promise<{ value: unknown; savedAtMs: number } | undefined> {
  const row = await openRowBytes(store, keys, name);
  return row && { value: JSON.parse(new TextDecoder().decode(row.bytes)), savedAtMs: row.savedAtMs };
}
