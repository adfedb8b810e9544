import { equalBytes, toHex } from '#crypto';
import { COUNTERSIGN_WINDOW_MS, REVIEWS_MAX, REVIEWS_OF_PATIENT } from '../bounds.ts';
import { emergencyPhase } from '../emergency-phase.ts';
import { epochAt, isMemberAt } from '../membership.ts';
import {
  CONSORTIUM,
  readEmergency,
  readEmergencyFor,
  readPerson,
  STATE,
  type Emergency,
  type EmergencyReview,
} from '../schema/index.ts';
import { peopleWith } from '../standing.ts';
import { endEmergencyCare } from './care-entry.ts';
import { accessOf, EMERGENCY_DEPOSIT_RULES, noteRunning } from './emergency-deposit.ts';
import { momentOf, requireRight } from './rights.ts';
import {
  append,
  refuse,
  require,
  requireDoctor,
  requirePatient,
  type Outcome,
  type Rule,
  type Run,
} from './rule.ts';

/** One at a time for a doctor and patient. It opens nothing before the doctor's institution has countersigned. */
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
  const isAbroad =
    !equalBytes(patient.home, sender.home) && isMemberAt(state.get, context.height, patient.home);
  append(state, 'emergencies-about', isAbroad ? patient.home : CONSORTIUM, id);
  return outcome(run, body.patient, sender.id, id);
};

/** By an administrator of the doctor's institution: from this block's time on it runs. */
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

/** By the doctor, the patient's side, or an administrator of either's institution; from this block on it is over. */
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
 * Once it is over: by the patient or a guardian, or by an auditor or administrator of another institution than the
 * doctor's, which has vouched for him; only where there is no other, by one of its own who did not countersign. Every
 * institution, and each on the patient's side, has one voice; none takes the place of another.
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

/** Nobody judges what his own institution has vouched for, unless there is no other. @throws Refused */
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

/** Patient, guardians and doctors in charge are told of every step, and so is the doctor. */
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
