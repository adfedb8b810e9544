import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import type { GuardianshipAt } from '#consensus/ledger';
import type { ListedGuardianship } from '#client/sdk';

/** How long before the end of a guardianship the pages suggest renewing it. */
const RENEWAL_REMINDER_MS = 30 * DAY_MS;

/** `over` means that it expired without anybody ending it. */
export type GuardianshipState = GuardianshipAt['status'] | 'over';

/** The public details of a guardianship. Ids are hex. */
export interface GuardianshipRow {
  patient: string;
  guardian: string;
  state: GuardianshipState;
  /** When a guardianship that is `waiting` starts, unless somebody objects. */
  fromMs: number;
  untilMs: number;
  changedHeight: number;
  isEnding: boolean;
  /** A proposed extension, awaiting a second administrator and then the patient or a doctor. */
  renewal: { state: 'proposed' | 'confirmed'; untilMs: number } | null;
}

export const isRenewalDue = ({ status, untilMs }: GuardianshipAt, nowMs: number): boolean =>
  status === 'active' && nowMs < untilMs && untilMs - nowMs < RENEWAL_REMINDER_MS;

/** `nowMs` is block time. */
export function guardianshipRow(
  patient: Uint8Array,
  one: ListedGuardianship,
  nowMs: number,
): GuardianshipRow {
  const { guardian, status, fromMs, untilMs, changedHeight, renewal } = one;
  return {
    patient: toHex(patient),
    guardian: toHex(guardian),
    state: status !== 'ended' && nowMs >= untilMs ? 'over' : status,
    fromMs,
    untilMs,
    changedHeight,
    isEnding: isRenewalDue(one, nowMs),
    renewal: renewal
      ? { state: renewal.confirmedHeight === null ? 'proposed' : 'confirmed', untilMs: renewal.untilMs }
      : null,
  };
}

/** Newest change first. */
export function guardianshipRows(
  patient: Uint8Array,
  guardianships: readonly ListedGuardianship[],
  nowMs: number,
): GuardianshipRow[] {
  return guardianships
    .map((one) => guardianshipRow(patient, one, nowMs))
    .toSorted((a, b) => b.changedHeight - a.changedHeight);
}
