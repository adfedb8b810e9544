import { equalBytes } from '#crypto';
import { readCovers, standing, stateKeys, type Cover, type Get } from '#consensus/ledger';
import type { Connection } from '../../network/connection.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { followState } from '../../network/ledger/follow-state.ts';

/** A patient for whom the caller is currently a covering doctor. */
export interface CoveredPatient extends Cover {
  readonly patient: Uint8Array;
  /** False if the covering doctor was named but not given the keys. */
  readonly hasKeys: boolean;
}

/**
 * Reads the caller's cover for each of these patients. It skips expired cover, and cover named by a person
 * who is no longer in charge.
 */
export async function readStandingCovers(
  { state, keys, clock }: Connection,
  patients: readonly Uint8Array[],
  options: CallOptions,
): Promise<CoveredPatient[]> {
  if (patients.length === 0) return [];
  const nowMs = clock.now();
  const running = (get: Get, patient: Uint8Array): Cover[] =>
    readCovers(get, patient).filter(({ doctor, untilMs }) => equalBytes(doctor, keys.id) && nowMs < untilMs);
  // The second read must see the same covers as the first.
  const once = { known: new Map(), ...options };
  const first = await state.read(patients.map(stateKeys.covers), once);
  const named = patients.filter((patient) => running(first.get, patient).length > 0);
  if (named.length === 0) return [];
  return await followState(
    state,
    (get, { height }) =>
      named.flatMap((patient) => {
        const { grounds, hasKeys } = standing(get, patient, keys.id, { timeMs: nowMs, height });
        const [longest] = running(get, patient).toSorted((a, b) => b.untilMs - a.untilMs);
        return longest && grounds.includes('cover') ? { ...longest, patient, hasKeys } : [];
      }),
    { ...once, from: first },
  );
}
