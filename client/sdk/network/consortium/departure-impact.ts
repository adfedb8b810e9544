import { toHex } from '#crypto';
import {
  CONSORTIUM,
  epochAt,
  holdersAmong,
  isLive,
  isReshareDue,
  listCountKey,
  listItemKey,
  readCount,
  readGrant,
  readHeld,
  readItem,
  stateKeys,
  type Get,
} from '#consensus/ledger';
import type { Connection } from '../connection.ts';
import type { CallOptions } from '../transport/call-options.ts';

/** The number of grants and deposits read at a time, which bounds the memory needed for a long list. */
const PAGE = 256;

/** The effect on grants and deposits if an institution leaves now. */
export interface DepartureImpact {
  /**
   * The number of grants and deposits that are not yet re-shared to the current members, and would be lost.
   * Wait until it is 0.
   */
  readonly waiting: number;
  /**
   * The number of grants and deposits whose threshold needs every institution. Any departure ends them, and
   * their owners must create them again.
   */
  readonly needingAll: number;
}

/**
 * Checks every grant and deposit of which institutions hold shares, using proven state.
 * @throws ClientError
 */
export async function assessDeparture(
  { state }: Pick<Connection, 'state'>,
  institution: Uint8Array,
  options: CallOptions,
): Promise<DepartureImpact> {
  const countKey = listCountKey('held', CONSORTIUM);
  const start = await state.read([countKey, stateKeys.schedule()], options);
  const epoch = epochAt(start.get, start.height + 1);
  const staying = epoch.members.filter(({ id }) => toHex(id) !== toHex(institution));
  const count = readCount(start.get, 'held', CONSORTIUM);
  const timeMs = start.header?.time ?? 0;
  const found = { waiting: 0, needingAll: 0 };
  for (let first = 0; first < count; first += PAGE) {
    const positions = Array.from({ length: Math.min(PAGE, count - first) }, (_, i) => first + i);
    const { ids, get } = await readHeldSharings(state, positions, options);
    for (const id of ids) {
      const held = readHeld(get, id);
      if (held === undefined || !isLive(get, held, timeMs)) continue;
      const isLost = holdersAmong(get, held, epoch.members) < held.threshold;
      if (isLost || holdersAmong(get, held, staying) >= held.threshold) continue;
      if (isReshareDue(get, held, epoch, timeMs)) found.waiting += 1;
      else found.needingAll += 1;
    }
  }
  return found;
}

/** Reads the ids at these list positions, and proves the corresponding grants, deposits and patients. */
async function readHeldSharings(
  state: Connection['state'],
  positions: readonly number[],
  options: CallOptions,
): Promise<{ ids: Uint8Array[]; get: Get }> {
  const items = await state.read(
    positions.map((at) => listItemKey('held', CONSORTIUM, at)),
    options,
  );
  const ids = positions.flatMap((at) => readItem(items.get, 'held', CONSORTIUM, at) ?? []);
  const own = await state.read(
    [...ids.map(stateKeys.depositor), ...ids.map(stateKeys.grant), stateKeys.formerNodeKeys()],
    options,
  );
  const patients = ids.flatMap(
    (id) => own.get(stateKeys.depositor(id)) ?? readGrant(own.get, id)?.patient ?? [],
  );
  const about = await state.read(
    patients.flatMap((id) => [stateKeys.person(id), stateKeys.sharing(id), stateKeys.recoverySharing(id)]),
    options,
  );
  return { ids, get: (key) => (own.values.has(toHex(key)) ? own.get(key) : about.get(key)) };
}
