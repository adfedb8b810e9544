import { listCountKey, listItemKey, readCount, readItem, type ListName } from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { EntryKind } from './proven-state.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { uniqueIds } from '../collections.ts';

/** The newest entries of a list, and the number of older ones. */
export interface NewestItems<T> {
  /** Newest first. */
  readonly entries: readonly T[];
  /** The number of entries that were not read because `limit` was reached. */
  readonly older: number;
}

export interface NewestOptions extends CallOptions {
  /** Default: all entries. */
  readonly limit?: number;
}

export interface OwnedList {
  readonly list: Exclude<ListName, 'audit'>;
  readonly owner: Uint8Array;
}

/**
 * Reads all items of a counted list in the state, in order. The count is proven, so the node cannot omit any.
 * An item that is removed between the two reads, such as an application that was just decided, is left out.
 */
export async function readCountedList(
  connection: Connection,
  list: Exclude<ListName, 'audit'>,
  owner: Uint8Array,
  options: CallOptions,
): Promise<Uint8Array[]> {
  const { state } = connection;
  const first = await state.read([listCountKey(list, owner)], options);
  const count = readCount(first.get, list, owner);
  if (count === 0) return [];
  const positions = Array.from({ length: count }, (_, i) => i);
  const proven = await state.read(
    positions.map((i) => listItemKey(list, owner, i)),
    options,
  );
  return positions.flatMap((i) => readItem(proven.get, list, owner, i) ?? []);
}

/** The entries whose ids a counted list holds, in its order. */
export async function readListedEntries<T>(
  connection: Connection,
  kind: EntryKind<Uint8Array, T>,
  list: OwnedList['list'],
  owner: Uint8Array,
  options: CallOptions,
): Promise<T[]> {
  return await connection.state.entries(
    kind,
    await readCountedList(connection, list, owner, options),
    options,
  );
}

/**
 * Reads the newest items of several lists, at most `limit` of each. The cost does not depend on their length.
 */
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
  const slots = lists.flatMap(({ list, owner }) => {
    const count = readCount(counts.get, list, owner);
    const first = Math.max(0, count - limit);
    older += first;
    return Array.from({ length: count - first }, (_, i) => ({ list, owner, position: count - 1 - i }));
  });
  if (slots.length === 0) return { entries: [], older };
  const proven = await state.read(
    slots.map(({ list, owner, position }) => listItemKey(list, owner, position)),
    options,
  );
  const items = slots.flatMap(
    ({ list, owner, position }) => readItem(proven.get, list, owner, position) ?? [],
  );
  return { entries: uniqueIds(items), older };
}
