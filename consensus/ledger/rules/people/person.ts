import { equalBytes, toHex } from '#crypto';
import { approvalsNeeded } from '../../approvals.ts';
import { ADMINISTRATORS_MAX, SUSPENDED_ADMINISTRATORS_MAX } from '../../bounds.ts';
import { isMemberAt } from '../../membership.ts';
import type { Overlay } from '../../overlay.ts';
import {
  readAdministratorChanges,
  readIdentified,
  readIdentifiers,
  readInstitution,
  readPerson,
  RULES,
  STATE,
  type DecisionBody,
  type Person,
  type PersonStatus,
} from '../../schema/index.ts';
import { objectors } from '../rights.ts';
import {
  allDistinct,
  append,
  includesId,
  isInOffice,
  refuse,
  require,
  requirePatient,
  takeOut,
  type Outcome,
  type Rule,
  type Run,
} from '../rule.ts';
import { putPerson } from './person-entry.ts';

/** Anyone may apply, once; the applicant can do nothing until the home institution approves. */
const register: Rule<'person.register'> = ({ state, sender, context, rules }, { body }) => {
  require(body.role !== 'staff' || rules >= RULES.careTeams, 'rules-not-in-force', {
    since: RULES.careTeams,
  });
  require(readInstitution(state.get, body.home) !== undefined, 'institution-unknown', {
    institution: toHex(body.home),
  });
  require(isMemberAt(state.get, context.height, body.home), 'institution-not-member', {
    institution: toHex(body.home),
  });
  const pendingPosition = append(state, 'pending-at', body.home, sender.id);
  putPerson(state, { ...sender, registeredHeight: context.height, pendingPosition });
  return outcome(sender, sender.id);
};

const approve: Rule<'person.approve'> = (run, { body }) => {
  const person = personOfOwnInstitution(run, body, ['pending']);
  if (body.identifiers !== undefined) identify(run, person, body.identifiers);
  return addApproval(run, person, body);
};

/**
 * Assigns identity tags. Within an institution, a tag belongs to one patient until that patient is erased,
 * even after a refusal or suspension.
 */
export function identify(
  { state }: Pick<Run, 'state'>,
  person: Person,
  identifiers: readonly Uint8Array[],
): void {
  require(person.role === 'patient', 'identifier-not-allowed', { role: person.role });
  require(allDistinct(identifiers), 'duplicate');
  for (const identifier of identifiers) {
    const known = readIdentified(state.get, person.home, identifier);
    require(known === undefined, 'identifier-taken', { person: known === undefined ? null : toHex(known) });
  }
  for (const identifier of identifiers) STATE.identifier.write(state, person.home, identifier, person.id);
  STATE.identifiersOf.write(state, person.id, { ids: [...identifiers] });
}

const reinstate: Rule<'person.reinstate'> = (run, { body }) => {
  const person = personOfOwnInstitution(run, body, ['suspended']);
  return addApproval(run, person, body);
};

const refusePerson: Rule<'person.refuse'> = (run, { body }) => {
  const person = personOfOwnInstitution(run, body, ['pending']);
  return decide(run, person, body, 'refused', person.approvals);
};

/** Suspends an account. One administrator is enough, because a suspension only removes rights. */
const suspend: Rule<'person.suspend'> = (run, { body }) => {
  const person = personOfOwnInstitution(run, body, ['active']);
  return { ...decide(run, person, body, 'suspended', []), persons: objectors(run, person.id) };
};

/** Replaces a profile, and a patient's identity tags. Keys, status and rights stay as they are. */
const correct: Rule<'person.correct'> = (run, { body }) => {
  const { state, sender } = run;
  const isOwn = equalBytes(body.person, sender.id);
  require(!isOwn || mayNameSelf(sender), 'own-case');
  const person = isOwn ? sender : requirePatient(run, body.person);
  require(equalBytes(person.home, sender.home), 'other-institution');
  if (body.identifiers !== null) {
    dropIdentifiers(state, person);
    if (body.identifiers.length > 0) identify(run, person, body.identifiers);
  }
  putPerson(state, { ...person, profile: body.profile });
  return outcome(person, person.id);
};

const setPhone: Rule<'person.phone'> = ({ state, sender }, { body }) => {
  STATE.phone.write(state, sender.id, body);
  return { patient: null, audit: null };
};

/**
 * Only founding administrators, who have no approvals, may set their own name. Everybody else keeps the name
 * that was approved.
 */
const mayNameSelf = ({ approvals }: Person): boolean => approvals.length === 0;

/** Removes a patient's identity tags at the home institution from the state. */
export function dropIdentifiers(state: Overlay, patient: Person): void {
  for (const identifier of readIdentifiers(state.get, patient.id))
    state.remove(STATE.identifier.key(patient.home, identifier));
  state.remove(STATE.identifiersOf.key(patient.id));
}

function personOfOwnInstitution(
  { state, sender }: Run,
  body: DecisionBody,
  statuses: PersonStatus[],
): Person {
  const person = readPerson(state.get, body.person);
  if (person === undefined || person.role === 'device')
    refuse('person-unknown', { person: toHex(body.person) });
  require(equalBytes(person.home, sender.home), 'other-institution');
  require(!equalBytes(person.id, sender.id), 'own-case');
  require(statuses.includes(person.status), 'wrong-status', { status: person.status });
  return person;
}

function addApproval(run: Run, person: Person, body: DecisionBody): Outcome {
  require(!includesId(person.approvals, run.sender.id), 'already-decided-by-sender');
  const standing = person.approvals.filter((by) => isInOffice(run, by));
  const approvals = [...standing, run.sender.id];
  const enough = approvals.length >= approvalsNeeded(person.role);
  return decide(run, person, body, enough ? 'active' : person.status, approvals);
}

/** Sets a person's status, and keeps the institution's lists in sync. */
export function decide(
  { state, context, rules }: Run,
  person: Person,
  body: Pick<DecisionBody, 'reason'>,
  status: PersonStatus,
  approvals: Uint8Array[],
): Outcome {
  if (person.role === 'administrator' && rules >= RULES.memberUpdates)
    noteAdministrator(state, person, status);
  const leaves = person.status === 'pending' && status !== 'pending' && person.pendingPosition !== null;
  if (leaves && person.pendingPosition !== null) closeApplication(state, person.home, person.pendingPosition);
  putPerson(state, {
    ...person,
    status,
    approvals,
    decidedHeight: context.height,
    reason: body.reason,
    pendingPosition: leaves ? null : person.pendingPosition,
  });
  return outcome(person, person.id);
}

function noteAdministrator(
  state: Overlay,
  { id, home, keys, status: before }: Person,
  status: PersonStatus,
): void {
  if ((before === 'active') === (status === 'active')) return;
  const { added, suspended } = readAdministratorChanges(state.get, home);
  const others = suspended.filter((other) => !equalBytes(other, id));
  STATE.administrators.write(state, home, {
    added: before === 'pending' ? [...added, keys].slice(-ADMINISTRATORS_MAX) : added,
    suspended: status === 'active' ? others : [...others, id].slice(-SUSPENDED_ADMINISTRATORS_MAX),
  });
}

function closeApplication(state: Overlay, home: Uint8Array, position: number): void {
  const moved = takeOut(state, 'pending-at', home, position);
  const other = moved === undefined ? undefined : readPerson(state.get, moved);
  if (other !== undefined) putPerson(state, { ...other, pendingPosition: position });
}

/**
 * A decision about a patient goes into that patient's audit list. Decisions about other people leave no audit
 * line.
 */
function outcome(person: Person, subject: Uint8Array): Outcome {
  const isPatient = person.role === 'patient';
  return {
    patient: isPatient ? person.id : null,
    persons: [person.id],
    audit: isPatient ? { subject } : null,
  };
}

export const PERSON_RULES = {
  'person.register': register,
  'person.approve': approve,
  'person.refuse': refusePerson,
  'person.suspend': suspend,
  'person.reinstate': reinstate,
  'person.correct': correct,
  'person.phone': setPhone,
};
