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
 * `waiting`: not countersigned yet. `lapsed`: not countersigned in time, so it never opened. `open`: nodes
 * release their key shares. `over`: ended, or expired by block time.
 */
export type EmergencyPhase = 'waiting' | 'lapsed' | 'open' | 'over';

/** The overall verdict: `not-justified` if any review says so, and null if there is no review. */
export function verdictOf(reviews: readonly EmergencyReview[]): EmergencyVerdict | null {
  if (reviews.length === 0) return null;
  return reviews.every(({ verdict }) => verdict === 'justified') ? 'justified' : 'not-justified';
}

/** The phase of an emergency at the block time `timeMs`. */
export function emergencyPhase(
  { status, timeMs: requestedMs, expiresAtMs, countersignedBy }: Emergency,
  timeMs: number,
): EmergencyPhase {
  if (status === 'requested') return timeMs < requestedMs + COUNTERSIGN_WINDOW_MS ? 'waiting' : 'lapsed';
  if (countersignedBy === null || expiresAtMs === null) return 'lapsed';
  return status === 'open' && timeMs < expiresAtMs ? 'open' : 'over';
}

/**
 * Whether a key generation began after the deposit was made. If so, the deposit cannot open newly written
 * records.
 */
export function isDepositOutdated(get: Get, { patient, height }: EmergencySharing): boolean {
  return height <= (readKitSince(get, patient, readKitSerial(get, patient)) ?? 0);
}

/**
 * Whether an emergency blocks the renewal of a deposit. Any doctor can send requests indefinitely, so pending
 * requests block it for only an hour after the first one.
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
 * Whether nodes still use their shares for a person. Staff of a removed institution are refused from the first height
 * without it, even for requests that were committed earlier. Its patients, who may be guardians, keep their access.
 */
export function isServed(get: Get, person: Uint8Array, height: number): boolean {
  const found = readPerson(get, person);
  return found !== undefined && (found.role === 'patient' || isMemberAt(get, height, found.home));
}

/**
 * Returns the emergency if a node may release its part of the deposit, and undefined otherwise. The emergency must be
 * open, its deposit must be the patient's newest and not withdrawn, the record must be open, the doctor must be active,
 * and the institution that vouched for the doctor must be a member. `timeMs` and `height` are those of the node's
 * newest certified block.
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

/**
 * Whether others can act on this patient's record. From version 5, a suspension blocks only the patient's own
 * transactions.
 */
export const isCaredFor = (patient: Person | undefined, rules: number): boolean =>
  patient?.status === 'active' || (patient?.status === 'suspended' && rules >= RULES.suspendedPatients);
