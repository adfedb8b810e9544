import { equalBytes } from '#crypto';
import { COUNTERSIGN_WINDOW_MS } from './bounds.ts';
import { isMemberAt } from './membership.ts';
import {
  readCare,
  readEmergency,
  readKitSerial,
  readKitSince,
  readPerson,
  readSharing,
  RULES,
  rulesAt,
  type Emergency,
  type EmergencyReview,
  type EmergencySharing,
  type EmergencyVerdict,
  type Get,
  type Person,
} from './schema/index.ts';

/**
 * `waiting`: for the countersignature. `lapsed`: it did not come in time, nothing was ever open. `open`: nodes release.
 * `over`: ended, or expired by block time.
 */
export type EmergencyPhase = 'waiting' | 'lapsed' | 'open' | 'over';

/** What came of the reviews: one that is against it counts; null without any. */
export function verdictOf(reviews: readonly EmergencyReview[]): EmergencyVerdict | null {
  if (reviews.length === 0) return null;
  return reviews.every(({ verdict }) => verdict === 'justified') ? 'justified' : 'not-justified';
}

/** Where an emergency is at `timeMs` of block time. */
export function emergencyPhase(
  { status, timeMs: requestedMs, expiresAtMs, countersignedBy }: Emergency,
  timeMs: number,
): EmergencyPhase {
  if (status === 'requested') return timeMs < requestedMs + COUNTERSIGN_WINDOW_MS ? 'waiting' : 'lapsed';
  if (countersignedBy === null || expiresAtMs === null) return 'lapsed';
  return status === 'open' && timeMs < expiresAtMs ? 'open' : 'over';
}

/** Whether a key generation began after the deposit was made, so that the deposit opens nothing written now. */
export function isDepositOutdated(get: Get, { patient, height }: EmergencySharing): boolean {
  return height <= (readKitSince(get, patient, readKitSerial(get, patient)) ?? 0);
}

/**
 * Whether an emergency keeps a deposit from being renewed. Any doctor can send one request after another, so requests
 * that wait do so only for an hour from the first.
 */
export function holdsDeposit(
  emergency: Emergency,
  deposit: { readonly id: Uint8Array; readonly firstRequestMs: number | null },
  timeMs: number,
): boolean {
  if (!equalBytes(emergency.sharing, deposit.id)) return false;
  const phase = emergencyPhase(emergency, timeMs);
  if (phase !== 'waiting') return phase === 'open';
  return timeMs < (deposit.firstRequestMs ?? emergency.timeMs) + COUNTERSIGN_WINDOW_MS;
}

/**
 * Whether nodes still serve a delegate or a doctor of an emergency: staff of an institution that was removed act no more,
 * from the first height without it on, whatever was requested before.
 */
export function isServed(get: Get, person: Uint8Array, height: number): boolean {
  const found = readPerson(get, person);
  return found !== undefined && isMemberAt(get, height, found.home);
}

/**
 * All that a node asks of the state before it releases its part, `timeMs` and `height` being those of its newest
 * certified block: the emergency is open, its deposit is the patient's newest and not taken back, the doctor is active,
 * the record is open, and the doctor's institution, which vouched for him, belongs. Gives the emergency, or undefined.
 */
export function readReleasable(
  get: Get,
  id: Uint8Array,
  { timeMs, height }: { readonly timeMs: number; readonly height: number },
): Emergency | undefined {
  const emergency = readEmergency(get, id);
  if (emergency === undefined || emergencyPhase(emergency, timeMs) !== 'open') return undefined;
  const sharing = readSharing(get, emergency.patient);
  const isDeposited =
    sharing !== undefined && sharing.endedHeight === null && equalBytes(sharing.id, emergency.sharing);
  const rules = rulesAt(get, height + 1);
  const isOpen =
    isCaredFor(readPerson(get, emergency.patient), rules) &&
    (rules < RULES.oneModelOfCare || readCare(get, emergency.patient).closure === null);
  const isDoctorServed =
    readPerson(get, emergency.doctor)?.status === 'active' && isServed(get, emergency.doctor, height);
  return isDeposited && isOpen && isDoctorServed ? emergency : undefined;
}

/** Whether others can act on this patient's record. From version 5 a suspension stops only her own signature. */
export const isCaredFor = (patient: Person | undefined, rules: number): boolean =>
  patient?.status === 'active' || (patient?.status === 'suspended' && rules >= RULES.suspendedPatients);
