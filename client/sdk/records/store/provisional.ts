/** Tells a device whether it may replace its provisional records. */
import { toHex } from '#crypto';
import {
  readErasureRequests,
  readNextSequence,
  readProvisional,
  readRecord,
  STATE,
  withholds,
} from '#consensus/ledger';
import { followState, type StateReader } from '../../network/ledger/follow-state.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

interface ProvisionalQuery {
  readonly patient: Uint8Array;
  readonly writer: Uint8Array;
  readonly ids: readonly Uint8Array[];
}

/**
 * Counts a lane's provisional records, and those of them among `ids` that nobody has erased, asked to erase, withheld or
 * corrected. The ledger lets a device replace the others too, which would undo what a person decided.
 */
export function readProvisionalRecords(
  state: StateReader,
  { patient, writer, ids }: ProvisionalQuery,
  options: CallOptions,
): Promise<{ count: number; untouched: number }> {
  return followState(
    state,
    (get, { timeMs }) => {
      const next = readNextSequence(get, patient, writer);
      const from = readProvisional(get, patient, writer).from ?? next;
      const requests = ids.length === 0 ? [] : readErasureRequests(get, patient, timeMs);
      const requested = new Set(requests.flatMap(({ records }) => records ?? []).map((id) => toHex(id)));
      const untouched = ids.filter((id) => {
        const [entry, marked] = [readRecord(get, id), STATE.mark.read(get, patient, patient, id)];
        const isUnchanged = entry?.amendedBy === null && entry.erasedHeight === null;
        return isUnchanged && entry.sequence >= from && !withholds(marked?.mark) && !requested.has(toHex(id));
      });
      return { count: next - from, untouched: untouched.length };
    },
    options,
  );
}
