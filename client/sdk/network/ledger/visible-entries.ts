import type { Get } from '#consensus/ledger';
import { isOutsideScope } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import type { StateReader } from './follow-state.ts';

interface EntryKind<T> {
  key(id: Uint8Array): Uint8Array;
  read(get: Get, id: Uint8Array): T | undefined;
}

/**
 * The entries that exist and that the caller may read. A patient's chart or history can name somebody whose link to her
 * is gone, such as a guardian whom a restart has undone, and one such id would fail the whole request.
 */
export async function readVisibleEntries<T>(
  state: StateReader,
  kind: EntryKind<T>,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<T[]> {
  try {
    const { get } = await state.read(
      ids.map((id) => kind.key(id)),
      options,
    );
    return ids.map((id) => kind.read(get, id)).filter((entry) => entry !== undefined);
  } catch (error) {
    if (!isOutsideScope(error)) throw error;
    if (ids.length <= 1) return [];
    const middle = ids.length >> 1;
    const first = await readVisibleEntries(state, kind, ids.slice(0, middle), options);
    return [...first, ...(await readVisibleEntries(state, kind, ids.slice(middle), options))];
  }
}
