import { equalBytes } from '#crypto';
import { CUSTODIANS_MAX, DISMISSED_STANDING_MS } from '../../bounds.ts';
import type { Overlay } from '../../overlay.ts';
import {
  readAssignment,
  readCustodians,
  readDismissed,
  readKeyringEntries,
  readPerson,
  readRecoveredHeight,
  readRestartHeight,
  RULES,
  STATE,
  type Assignment,
  type AssignmentBody,
} from '../../schema/index.ts';
import { requireNewCare } from './care-entry.ts';
import { isReaderSince, requireRight, standingOf } from '../rights.ts';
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

function putAssignment(state: Overlay, assignment: Assignment): void {
  STATE.assignment.write(state, assignment.patient, assignment.doctor, assignment);
}

function putCustodians(state: Overlay, patient: Uint8Array, ids: Uint8Array[]): void {
  STATE.custodians.write(state, patient, { ids });
}

/**
 * The doctor, the patient or a guardian requests an assignment. The home institution must then propose it,
 * and the patient must accept it.
 */
const requestAssignment: Rule<'assignment.request'> = (run, { body }) => {
  const { sender, hash, context } = run;
  const patient = requirePatient(run, body.patient);
  if (sender.role === 'doctor') require(equalBytes(body.doctor, sender.id), 'not-permitted');
  else requireRight(run, body.patient, 'request');
  requireDoctor(run, body.doctor);
  begin(run, body, 'requested', ['ended']);
  const request = { id: hash, ...body, by: sender.id, height: context.height };
  STATE.assignmentRequest.write(run.state, hash, request);
  append(run.state, 'assignment-requests-at', patient.home, hash);
  return outcome(body);
};

/**
 * The patient's home institution proposes an assignment, with or without a request. It has no effect until
 * the patient accepts.
 */
const createAssignment: Rule<'assignment.create'> = (run, { body }) => {
  const patient = requirePatient(run, body.patient);
  require(equalBytes(patient.home, run.sender.home), 'other-institution');
  requireDoctor(run, body.doctor);
  begin(run, body, 'proposed', ['ended', 'requested']);
  return outcome(body);
};

/** Moves an assignment to `status`. An existing assignment must have one of the statuses in `from`. */
function begin(
  run: Run,
  body: AssignmentBody,
  status: 'requested' | 'proposed',
  from: readonly Assignment['status'][],
): void {
  const { state, sender, context } = run;
  requireNewCare(run, body.patient);
  const existing = readAssignment(state.get, body.patient, body.doctor);
  require(existing === undefined || from.includes(existing.status), 'assignment-exists');
  putAssignment(state, {
    patient: body.patient,
    doctor: body.doctor,
    status,
    createdBy: sender.id,
    createdHeight: context.height,
    changedHeight: context.height,
  });
  if (existing === undefined) {
    append(state, 'assignments-of', body.patient, body.doctor);
    append(state, 'patients-of', body.doctor, body.patient);
  }
}

/** Only the patient, or a guardian acting for the patient, can make a doctor a custodian. */
const acceptAssignment: Rule<'assignment.accept'> = (run, { body }) => {
  const { state, context } = run;
  requireRight(run, body.patient, 'manage');
  // A guardianship outlasts the ward's erasure, so check that the patient has not been erased.
  requirePatient(run, body.patient);
  requireNewCare(run, body.patient);
  const assignment = assignmentIn(run, body, ['proposed']);
  requireDoctor(run, body.doctor);
  const custodians = readCustodians(state.get, body.patient);
  require(custodians.length < CUSTODIANS_MAX, 'too-many-custodians', { max: CUSTODIANS_MAX });
  putAssignment(state, { ...assignment, status: 'active', changedHeight: context.height });
  putCustodians(state, body.patient, [...custodians, body.doctor]);
  return outcome(body);
};

/**
 * Either party, or an administrator of the patient's home institution, ends an assignment, a request or a
 * proposal.
 */
const endAssignment: Rule<'assignment.end'> = (run, { body }) => {
  const { state, sender, context } = run;
  const assignment = assignmentIn(run, body, ['requested', 'proposed', 'active']);
  if (sender.role === 'administrator') {
    const patient = readPerson(state.get, body.patient);
    require(patient !== undefined && equalBytes(patient.home, sender.home), 'other-institution');
  } else if (sender.role === 'doctor') {
    require(equalBytes(body.doctor, sender.id), 'not-permitted');
  } else {
    requireRight(run, body.patient, 'manage');
  }
  if (run.rules >= RULES.objections) noteDismissal(run, assignment);
  putAssignment(state, { ...assignment, status: 'ended', changedHeight: context.height });
  const left = readCustodians(state.get, body.patient).filter((id) => !equalBytes(id, body.doctor));
  putCustodians(state, body.patient, left);
  return outcome(body);
};

/**
 * A doctor who had the keys, and was not removed by a reader, keeps the right to object for a while (see
 * `readDismissed`). An account that restarted its keys may be controlled by administrators, so it cannot take this
 * right away.
 */
function noteDismissal(run: Run, assignment: Assignment): void {
  const { state, sender, context } = run;
  const { patient, doctor, status } = assignment;
  if (status !== 'active') return;
  const isImposed = !equalBytes(sender.id, doctor) && !isReaderSince(run, patient, 0);
  const known = readDismissed(state.get, patient, context.timeMs);
  const doctors = known.filter((one) => !equalBytes(one.doctor, doctor));
  if (isImposed) {
    if (!hadKeys(run, assignment)) return;
    if (doctors.length === CUSTODIANS_MAX) {
      // With a full list, refuse the dismissal if the account restarted its keys. Such an account can add
      // readers, so it could have filled the list with doctors whom it controls.
      require(readRestartHeight(state.get, patient) === 0, 'too-many-custodians', { max: CUSTODIANS_MAX });
      return;
    }
    doctors.push({ doctor, untilMs: context.timeMs + DISMISSED_STANDING_MS });
  } else if (doctors.length === known.length) return;
  STATE.dismissed.write(state, patient, { doctors });
}

/** Whether the doctor is a reader, or was one until the patient's keys were restarted. */
function hadKeys(run: Run, { patient, doctor, changedHeight }: Assignment): boolean {
  const { get } = run.state;
  const from = Math.max(changedHeight, readRecoveredHeight(get, doctor) + 1);
  return (
    standingOf(run, patient, doctor).scope === 'full' ||
    readKeyringEntries(get, patient, doctor).some(({ height }) => height >= from)
  );
}

function assignmentIn({ state }: Run, body: AssignmentBody, statuses: Assignment['status'][]): Assignment {
  const assignment = readAssignment(state.get, body.patient, body.doctor);
  if (assignment === undefined) refuse('assignment-unknown');
  require(statuses.includes(assignment.status), 'wrong-status', { status: assignment.status });
  return assignment;
}

function outcome({ patient, doctor }: AssignmentBody): Outcome {
  return { patient, persons: [patient, doctor], audit: { subject: doctor } };
}

export const ASSIGNMENT_RULES = {
  'assignment.request': requestAssignment,
  'assignment.create': createAssignment,
  'assignment.accept': acceptAssignment,
  'assignment.end': endAssignment,
};
