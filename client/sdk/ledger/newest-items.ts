import { toHex } from '#crypto';
import { listCountKey, listItemKey, readCount, readItem, type ListName } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** The newest entries of a list, and the number of older ones. */
export interface NewestItems<T> {
  /** Newest first. */
  readonly entries: readonly T[];
  /** Entries that were not looked at because `limit` was reached. */
  readonly older: number;
}

export interface NewestOptions extends CallOptions {
  /** All, when it is absent. */
  readonly limit?: number;
}

export interface OwnedList {
  readonly list: Exclude<ListName, 'audit'>;
  readonly owner: Uint8Array;
}

/** The newest items of each of some lists, at most `limit` of one: as quick in a long list as in a short one. */
export async function readNewest(
  { state }: Connection,
  lists: readonly OwnedList[],
  { limit = Number.POSITIVE_INFINITY, ...options }: NewestOptions,
): Promise<NewestItems<Uint8Array>> {
  const counts = await state.read(
    lists.map(({ list, owner }) => listCountKey(list, owner)),
    options,
  );
  let older = 0;
  const places = lists.flatMap(({ list, owner }) => {
    const count = readCount(counts.get, list, owner);
    const first = Math.max(0, count - limit);
    older += first;
    return Array.from({ length: count - first }, (_, i) => ({ list, owner, position: count - 1 - i }));
  });
  if (places.length === 0) return { entries: [], older };
  const proven = await state.read(
    places.map(({ list, owner, position }) => listItemKey(list, owner, position)),
    options,
  );
  const items = places.flatMap(
    ({ list, owner, position }) => readItem(proven.get, list, owner, position) ?? [],
  );
  return { entries: [...new Map(items.map((id) => [toHex(id), id])).values()], older };
}
