import { toHex } from '#crypto';
import type { GuardianshipAt } from '#consensus/ledger';

/** `over`: its time is up, and nobody ended it. */
export type GuardianshipState = GuardianshipAt['status'] | 'over';

/** One guardianship, as far as everybody can read it. Ids are hex. */
export interface GuardianshipRow {
  patient: string;
  guardian: string;
  state: GuardianshipState;
  /** When a guardianship that is `waiting` starts, unless somebody objects. */
  fromMs: number;
  untilMs: number;
  changedHeight: number;
}

/** Newest change first; `nowMs` is block time. */
export function guardianshipRows(
  patient: Uint8Array,
  guardianships: readonly GuardianshipAt[],
  nowMs: number,
): GuardianshipRow[] {
  return guardianships
    .map(({ guardian, status, fromMs, untilMs, changedHeight }) => ({
      patient: toHex(patient),
      guardian: toHex(guardian),
      state: status !== 'ended' && nowMs >= untilMs ? ('over' as const) : status,
      fromMs,
      untilMs,
      changedHeight,
    }))
    .toSorted((a, b) => b.changedHeight - a.changedHeight);
}
