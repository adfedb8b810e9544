/** Assignments, which put doctors in charge of a patient. */
import { CUSTODIANS_MAX } from '../bounds.ts';
import { idShape, listShape, objectShape, oneOf } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import { heightShape, SMALL, timeShape, type Id } from './field.ts';
import { kind, type BodyOf } from './kind.ts';

export const ASSIGNMENT_STATUSES = ['requested', 'proposed', 'active', 'ended'] as const;

const pair = { patient: idShape, doctor: idShape };

export const ASSIGNMENT_KINDS = {
  'assignment.request': kind({ by: ['patient', 'doctor'], body: pair }),
  'assignment.create': kind({ by: ['administrator'], body: pair }),
  'assignment.accept': kind({ by: ['patient'], body: pair }),
  'assignment.end': kind({ by: ['patient', 'doctor', 'administrator'], priority: true, body: pair }),
};
export type AssignmentBody = BodyOf<(typeof ASSIGNMENT_KINDS)['assignment.create']>;

export const ASSIGNMENT_STATE = {
  assignment: at<[patient: Id, doctor: Id]>('assignment', 2).holds(SMALL, {
    ...pair,
    status: oneOf(ASSIGNMENT_STATUSES),
    /** The requester while the status is `requested`, and afterwards the administrator who proposed it. */
    createdBy: idShape,
    createdHeight: heightShape,
    changedHeight: heightShape,
  }),
  /** A request that a doctor take charge of a patient. The assignment's status says whether it is still open. */
  assignmentRequest: at<[transaction: Id]>('assignment-request', 1).holds(SMALL, {
    id: idShape,
    ...pair,
    by: idShape,
    height: heightShape,
  }),
  custodians: at<[patient: Id]>('custodians', 1).holds(SMALL, { ids: listShape(idShape, 0, CUSTODIANS_MAX) }),
  /** See `readDismissed`. */
  dismissed: at<[patient: Id]>('dismissed', 1).holds(CUSTODIANS_MAX * 80, {
    doctors: listShape(objectShape({ doctor: idShape, untilMs: timeShape }), 0, CUSTODIANS_MAX),
  }),
};
/** The relationship between a patient and a doctor in charge, as the ledger records it. */
export type Assignment = EntryOf<typeof ASSIGNMENT_STATE.assignment>;
export type AssignmentRequest = EntryOf<typeof ASSIGNMENT_STATE.assignmentRequest>;
export const readAssignment = ASSIGNMENT_STATE.assignment.read;
export const readAssignmentRequest = ASSIGNMENT_STATE.assignmentRequest.read;

/** Doctors with an active assignment. */
export const readCustodians = (get: Get, patient: Id): Id[] =>
  ASSIGNMENT_STATE.custodians.read(get, patient)?.ids ?? [];

/**
 * Doctors who were readers until their assignment was ended by administrators, or by an account that
 * administrators recovered. They can still object on the patient's behalf at `timeMs`, so that administrators
 * cannot silence them by removing them.
 */
export const readDismissed = (get: Get, patient: Id, timeMs: number): { doctor: Id; untilMs: number }[] =>
  (ASSIGNMENT_STATE.dismissed.read(get, patient)?.doctors ?? []).filter(({ untilMs }) => timeMs < untilMs);
