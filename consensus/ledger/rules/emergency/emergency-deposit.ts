/** The deposit for emergencies: turning it on and off, renewing it, and confirming the summary that it opens. */
import { equalBytes } from '#crypto';
import { RUNNING_EMERGENCIES_MAX } from '../../bounds.ts';
import { emergencyPhase, holdsDeposit, isDepositOutdated } from '../../emergency-phase.ts';
import { epochAt } from '../../membership.ts';
import { reshareThreshold } from '../../resharing.ts';
import {
  EMERGENCY_READER,
  readCare,
  readCount,
  readEmergency,
  readItem,
  readKitSerial,
  readRunningEmergencies,
  readSharing,
  RULES,
  STATE,
  type Emergency,
  type EmergencyShareBody,
  type EmergencySharing,
} from '../../schema/index.ts';
import { endEmergencyCare, requireNewCare, requireOpenRecord, updateCare } from '../care/care-entry.ts';
import { endDeposit, makeDeposit, putDeposit } from '../keys/deposit.ts';
import { storeLockedBoxes } from '../keys/locked-box.ts';
import { may, requireRight } from '../rights.ts';
import { refuse, require, requirePatient, type Rule, type Run } from '../rule.ts';

/**
 * Deposits a box for every institution (SCHEME 7), replacing the previous deposit. Only the patient and
 * guardians can turn emergency access on or choose its threshold. A deposit from a doctor is always a
 * renewal.
 */
const shareForEmergency: Rule<'emergency.share'> = (run, { body }) => {
  const { renewsFor, ...deposit } = body;
  const { patient } = body;
  const isDoctor = run.sender.role !== 'patient';
  if (run.rules < RULES.currentSummary) {
    require(!isDoctor, 'role-not-allowed', { role: 'doctor', kind: 'emergency.share' });
    require(renewsFor === undefined, 'rules-not-in-force', { since: RULES.currentSummary });
    requirePatient(run, patient);
    requireRight(run, patient, 'manage');
    makeDeposit(run, 'emergency', deposit);
    return { patient, audit: {} };
  }
  requirePatient(run, patient);
  requireRight(run, patient, 'read');
  requireNewCare(run, patient);
  const waiting = isDoctor || renewsFor !== undefined ? requireRenewal(run, body) : [];
  makeDeposit(run, 'emergency', deposit);
  endEmergencyCare(run, patient);
  // A request that no longer delays the renewal can still be countersigned, and then opens the new deposit.
  const { id: sharing } = sharingOf(run, patient);
  for (const one of waiting) STATE.emergency.write(run.state, one.id, { ...one, sharing });
  STATE.runningEmergencies.write(run.state, patient, {
    ids: waiting.map(({ id }) => id),
    firstRequestMs: null,
  });
  return { patient, audit: {} };
};

/**
 * Checks that a renewal keeps the patient's choices and interrupts no emergency. Returns the waiting requests.
 * @throws Refused
 */
function requireRenewal(run: Run, { patient, threshold, renewsFor }: EmergencyShareBody): Emergency[] {
  const { state, context } = run;
  const sharing = sharingOf(run, patient);
  const newThreshold = reshareThreshold(
    context.genesis,
    sharing,
    epochAt(state.get, context.height).members.length,
  );
  require(threshold === newThreshold, 'threshold-wrong', { least: newThreshold, most: newThreshold });
  const current = readKitSerial(state.get, patient);
  if (renewsFor !== undefined)
    require(renewsFor === current, 'kit-serial-wrong', { current, given: renewsFor });
  const running = runningUnder(run, patient, sharing.id);
  const firstRequestMs = readRunningEmergencies(state.get, patient)?.firstRequestMs ?? null;
  const isHeld = running.some((one) => holdsDeposit(one, { id: sharing.id, firstRequestMs }, context.timeMs));
  require(!isHeld, 'emergency-open');
  return running;
}

/** Turns emergency access off. Nodes delete their shares, and no emergency can open anything. */
const unshareForEmergency: Rule<'emergency.unshare'> = (run, { body }) => {
  const { patient } = body;
  const { role } = run.sender;
  require(role === 'patient' || run.rules >= RULES.careTeams, 'role-not-allowed', {
    role,
    kind: 'emergency.unshare',
  });
  if (!may(run, patient, 'consent')) requireRight(run, patient, 'manage');
  if (readCare(run.state.get, patient).emergency !== null) endEmergencyCare(run, patient);
  else putDeposit(run, 'emergency', { ...sharingOf(run, patient), endedHeight: run.context.height });
  return { patient, audit: {} };
};

/** Makes the emergency service a reader of the summary scope. That replaces a deposit, and needs no re-sharing of its own. */
const allowEmergency: Rule<'emergency.allow'> = (run, { body }) => {
  const { state, context, hash } = run;
  const { patient } = body;
  requirePatient(run, patient);
  requireOpenRecord(run, patient);
  require(may(run, patient, 'consent'), 'not-permitted');
  require(body.locked.some(({ reader }) => equalBytes(reader, EMERGENCY_READER)), 'readers-changed');
  endDeposit(run, 'emergency', patient);
  updateCare(run, patient, {
    emergency: readCare(state.get, patient).emergency ?? hash,
    emergencyHeight: context.height,
  });
  storeLockedBoxes(run, body);
  return { patient, audit: {} };
};

/**
 * The id of what an emergency opens: the patient's emergency access, or else the patient's deposit.
 * @throws Refused
 */
export function accessOf(run: Run, patient: Uint8Array): Uint8Array {
  const access = readCare(run.state.get, patient).emergency ?? sharingOf(run, patient).id;
  // A record that was closed before version 5 may still have its deposit.
  requireNewCare(run, patient);
  return access;
}

/**
 * Records a reader's statement of how many records the summary covers. Lanes only grow, so if an emergency
 * doctor finds the same number on the ledger, nothing has been written since.
 */
const confirmSummary: Rule<'emergency.confirm'> = (run, { body: { patient, ...coverage } }) => {
  const { state, context } = run;
  requirePatient(run, patient);
  requireRight(run, patient, 'read');
  const isOutdated =
    readCare(state.get, patient).emergency === null && isDepositOutdated(state.get, sharingOf(run, patient));
  require(equalBytes(accessOf(run, patient), coverage.sharing) && !isOutdated, 'sharing-off');
  STATE.summaryCoverage.write(state, patient, { ...coverage, height: context.height });
  return { patient: null, audit: null };
};

/** Tracks an emergency that was just requested or countersigned. A request never evicts an open emergency. */
export function noteRunning(run: Run, emergency: Emergency): void {
  if (run.rules < RULES.currentSummary) return;
  const { state } = run;
  const { patient } = emergency;
  const others = runningUnder(run, patient, emergency.sharing).filter(
    ({ id }) => !equalBytes(id, emergency.id),
  );
  const newThreshold = [emergency, ...others]
    .toSorted((a, b) => (b.expiresAtMs ?? 0) - (a.expiresAtMs ?? 0))
    .slice(0, RUNNING_EMERGENCIES_MAX);
  STATE.runningEmergencies.write(state, patient, {
    ids: newThreshold.map(({ id }) => id),
    firstRequestMs: readRunningEmergencies(state.get, patient)?.firstRequestMs ?? emergency.timeMs,
  });
}

/** The pending and open emergencies under a deposit. */
function runningUnder(run: Run, patient: Uint8Array, sharing: Uint8Array): Emergency[] {
  const { get } = run.state;
  const ids = readRunningEmergencies(get, patient)?.ids ?? newestRequests(run, patient);
  return ids
    .flatMap((id) => readEmergency(get, id) ?? [])
    .filter((one) => equalBytes(one.sharing, sharing))
    .filter((one) => ['waiting', 'open'].includes(emergencyPhase(one, run.context.timeMs)));
}

/**
 * The patient's most recent emergency requests. This is the fallback for earlier rules, which did not track
 * running emergencies.
 */
function newestRequests({ state }: Run, patient: Uint8Array): Uint8Array[] {
  const count = readCount(state.get, 'emergencies-of', patient);
  const positions = Array.from({ length: Math.min(count, RUNNING_EMERGENCIES_MAX) }, (_, i) => count - 1 - i);
  return positions.flatMap((position) => readItem(state.get, 'emergencies-of', patient, position) ?? []);
}

/** Returns the patient's deposit, which must exist and not be withdrawn. @throws Refused */
function sharingOf({ state }: Run, patient: Uint8Array): EmergencySharing {
  const sharing = readSharing(state.get, patient);
  if (sharing === undefined || sharing.endedHeight !== null) refuse('sharing-off');
  return sharing;
}

export const EMERGENCY_DEPOSIT_RULES = {
  'emergency.share': shareForEmergency,
  'emergency.allow': allowEmergency,
  'emergency.unshare': unshareForEmergency,
  'emergency.confirm': confirmSummary,
};
