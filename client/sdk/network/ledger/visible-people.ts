import { readPerson, stateKeys, type Person } from '#consensus/ledger';
import { isOutsideScope } from '#node/api';
import type { CallOptions } from '../transport/call-options.ts';
import type { StateReader } from './follow-state.ts';

/**
 * The accounts that exist and that the caller may read. A patient's history can name somebody whose link to her is gone,
 * such as a guardian whom a restart has undone, and one such id would fail the whole request.
 */
export async function readVisiblePeople(
  state: StateReader,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<Person[]> {
  try {
    const { get } = await state.read(ids.map(stateKeys.person), options);
    return ids.flatMap((id) => readPerson(get, id) ?? []);
  } catch (error) {
    if (!isOutsideScope(error)) throw error;
    if (ids.length === 1) return [];
    const middle = ids.length >> 1;
    const first = await readVisiblePeople(state, ids.slice(0, middle), options);
    return [...first, ...(await readVisiblePeople(state, ids.slice(middle), options))];
  }
}
