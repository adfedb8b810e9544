import { equalBytes, toHex } from '#crypto';
import { COUNTERSIGN_WINDOW_MS, REVIEWS_MAX, REVIEWS_OF_PATIENT } from '../../bounds.ts';
import { emergencyPhase } from '../../emergency-phase.ts';
import { epochAt, isMemberAt } from '../../membership.ts';
import {
  CONSORTIUM,
  readEmergency,
  readEmergencyFor,
  readPerson,
  STATE,
  type Emergency,
  type EmergencyReview,
} from '../../schema/index.ts';
import { peopleWith } from '../../standing.ts';
import { endEmergencyCare } from '../care/care-entry.ts';
import { accessOf, EMERGENCY_DEPOSIT_RULES, noteRunning } from './emergency-deposit.ts';
import { momentOf, requireRight } from '../rights.ts';
import {
  append,
  refuse,
  require,
  requireDoctor,
  requirePatient,
  type Outcome,
  type Rule,
  type Run,
} from '../rule.ts';

/**
 * A doctor can have one emergency at a time for a patient. It opens nothing until the doctor's institution
 * countersigns.
 */
const requestEmergency: Rule<'emergency.request'> = (run, { body }) => {
  const { state, sender, context, hash: id } = run;
  const patient = requirePatient(run, body.patient);
  const sharing = accessOf(run, body.patient);
  const lastId = readEmergencyFor(state.get, body.patient, sender.id);
  const last = lastId === undefined ? undefined : readEmergency(state.get, lastId);
  const phase = last === undefined ? 'over' : emergencyPhase(last, context.timeMs);
  require(phase !== 'waiting' && phase !== 'open', 'emergency-open');
  putEmergency(run, {
    ...body,
    id,
    doctor: sender.id,
    sharing,
    height: context.height,
    timeMs: context.timeMs,
    status: 'requested',
    countersignedBy: null,
    countersignedHeight: null,
    expiresAtMs: null,
    endedBy: null,
    endedHeight: null,
    reviews: [],
  });
  STATE.emergencyFor.write(state, body.patient, sender.id, id);
  append(state, 'emergencies-of', body.patient, id);
  noteRunning(run, emergencyOf(run, id));
  append(state, 'emergencies-at', sender.home, id);
  const isOtherInstitution =
    !equalBytes(patient.home, sender.home) && isMemberAt(state.get, context.height, patient.home);
  append(state, 'emergencies-about', isOtherInstitution ? patient.home : CONSORTIUM, id);
  return outcome(run, body.patient, sender.id, id);
};

/** An administrator of the doctor's institution countersigns. The emergency's lifetime starts at this block's time. */
const countersignEmergency: Rule<'emergency.countersign'> = (run, { body }) => {
  const { sender, context } = run;
  const emergency = emergencyOf(run, body.emergency);
  const doctor = requireDoctor(run, emergency.doctor);
  require(equalBytes(doctor.home, sender.home), 'other-institution');
  require(emergency.status === 'requested', 'wrong-status', { status: emergency.status });
  const latest = emergency.timeMs + COUNTERSIGN_WINDOW_MS;
  require(context.timeMs < latest, 'emergency-expired', { expiresAtMs: latest });
  requirePatient(run, emergency.patient);
  require(equalBytes(accessOf(run, emergency.patient), emergency.sharing), 'sharing-off');
  putEmergency(run, {
    ...emergency,
    status: 'open',
    countersignedBy: sender.id,
    countersignedHeight: context.height,
    expiresAtMs: context.timeMs + emergency.lifetimeMs,
  });
  noteRunning(run, emergencyOf(run, emergency.id));
  return outcome(run, emergency.patient, emergency.doctor, emergency.id);
};

/**
 * The doctor, anybody with the `share` right, or an administrator of the doctor's or patient's institution
 * ends an emergency at once.
 */
const endEmergency: Rule<'emergency.end'> = (run, { body }) => {
  const { sender, context } = run;
  const emergency = emergencyOf(run, body.emergency);
  if (sender.role === 'administrator') require(isOfEitherInstitution(run, emergency), 'other-institution');
  else if (!equalBytes(emergency.doctor, sender.id)) requireRight(run, emergency.patient, 'share');
  const phase = emergencyPhase(emergency, context.timeMs);
  require(phase === 'open' || phase === 'waiting', 'wrong-status', { status: phase });
  putEmergency(run, {
    ...emergency,
    status: 'ended',
    endedBy: sender.id,
    endedHeight: context.height,
  });
  endEmergencyCare(run, emergency.patient, emergency.doctor);
  return outcome(run, emergency.patient, emergency.doctor, emergency.id);
};

/**
 * Reviews an emergency that is over. The reviewer is the patient, a guardian, or an auditor or administrator of an
 * institution other than the doctor's, since that one vouched for the doctor. If there is no other institution, one of
 * its own who did not countersign may review. Each institution, each guardian and the patient can add one review, and
 * no review replaces another.
 */
const reviewEmergency: Rule<'emergency.review'> = (run, { body }) => {
  const { sender, context } = run;
  const emergency = emergencyOf(run, body.emergency);
  const home = sender.role === 'patient' ? null : sender.home;
  if (home === null) requireRight(run, emergency.patient, 'manage');
  else requireOther(run, emergency);
  const phase = emergencyPhase(emergency, context.timeMs);
  require(phase === 'over', 'wrong-status', { status: phase });
  const { reviews } = emergency;
  const isSame = (other: EmergencyReview): boolean =>
    home === null || other.home === null ? equalBytes(other.by, sender.id) : equalBytes(other.home, home);
  require(!reviews.some(isSame), 'already-decided-by-sender');
  const most = home === null ? REVIEWS_MAX : REVIEWS_MAX - REVIEWS_OF_PATIENT;
  const count = home === null ? reviews.length : reviews.filter((one) => one.home !== null).length;
  require(count < most, 'too-many-reviews', { max: most });
  const review = { by: sender.id, home, verdict: body.verdict, text: body.text, height: context.height };
  putEmergency(run, { ...emergency, reviews: [...reviews, review] });
  return outcome(run, emergency.patient, emergency.doctor, emergency.id);
};

/** An institution cannot review an emergency that it vouched for, unless it is the only member. @throws Refused */
function requireOther({ state, sender, context }: Run, { doctor, countersignedBy }: Emergency): void {
  const home = readPerson(state.get, doctor)?.home;
  if (home === undefined || !equalBytes(home, sender.home)) return;
  const { members } = epochAt(state.get, context.height);
  require(members.every(({ id }) => equalBytes(id, home)), 'own-case');
  require(countersignedBy === null || !equalBytes(countersignedBy, sender.id), 'own-case');
}

function putEmergency({ state }: Run, emergency: Emergency): void {
  STATE.emergency.write(state, emergency.id, emergency);
}

function emergencyOf({ state }: Run, id: Uint8Array): Emergency {
  const emergency = readEmergency(state.get, id);
  if (emergency === undefined) refuse('emergency-unknown', { emergency: toHex(id) });
  return emergency;
}

function isOfEitherInstitution({ state, sender }: Run, { patient, doctor }: Emergency): boolean {
  return [patient, doctor].some((id) => {
    const person = readPerson(state.get, id);
    return person !== undefined && equalBytes(person.home, sender.home);
  });
}

/** The patient, guardians, doctors in charge and the requesting doctor are notified of every step. */
function outcome(run: Run, patient: Uint8Array, doctor: Uint8Array, emergency: Uint8Array): Outcome {
  return {
    patient,
    persons: [doctor, ...peopleWith(run.state.get, patient, 'emergency-reason', momentOf(run))],
    audit: { subject: doctor, request: emergency },
  };
}

export const EMERGENCY_RULES = {
  ...EMERGENCY_DEPOSIT_RULES,
  'emergency.request': requestEmergency,
  'emergency.countersign': countersignEmergency,
  'emergency.end': endEmergency,
  'emergency.review': reviewEmergency,
};
