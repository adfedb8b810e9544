import { equalBytes, toHex } from '#crypto';
import { MOVE_WINDOW_MS } from '../bounds.ts';
import { isMemberAt } from '../membership.ts';
import {
  readCustodians,
  readInstitution,
  readMove,
  readRecovery,
  STATE,
  type Person,
} from '../schema/index.ts';
import { dropIdentifiers, identify, putPerson } from './person.ts';
import { requireRight } from './rights.ts';
import { append, refuse, require, requirePatient, type Outcome, type Rule, type Run } from './rule.ts';

/**
 * The patient's side asks a member to be her home; the newest wish counts, and one for her present home takes it back.
 * Nothing follows before that institution receives her.
 */
const moveHome: Rule<'person.move'> = (run, { body }) => {
  const { state, context } = run;
  const patient = requireActivePatient(run, body.patient);
  requireRight(run, body.patient, 'manage');
  requireNoRecovery(run, patient.id);
  const before = readMove(state.get, patient.id);
  if (equalBytes(body.home, patient.home)) {
    require(before !== undefined, 'move-unknown');
    state.remove(STATE.move.key(patient.id));
    return outcome(run, patient.id);
  }
  const institution = toHex(body.home);
  require(readInstitution(state.get, body.home) !== undefined, 'institution-unknown', { institution });
  require(isMemberAt(state.get, context.height, body.home), 'institution-not-member', { institution });
  const move = {
    person: patient.id,
    home: body.home,
    profile: body.profile,
    height: context.height,
    receiveFromMs: context.timeMs + MOVE_WINDOW_MS,
  };
  STATE.move.write(state, patient.id, move);
  append(state, 'moves-to', body.home, patient.id);
  return outcome(run, patient.id);
};

/**
 * By an administrator of the institution that she asked, whose patient she is from this block on. Her former home has
 * had time to suspend her, whose key may be in other hands, or to recover her; one that belongs no more has no say.
 */
const receivePerson: Rule<'person.receive'> = (run, { body }) => {
  const { state, sender, context } = run;
  const found = readMove(state.get, body.person);
  if (found === undefined) refuse('move-unknown');
  require(equalBytes(found.home, sender.home), 'other-institution');
  const patient = requireActivePatient(run, body.person);
  requireNoRecovery(run, patient.id);
  const isLeft = !isMemberAt(state.get, context.height, patient.home);
  require(isLeft || context.timeMs >= found.receiveFromMs, 'window-open', {
    finishFromMs: found.receiveFromMs,
  });
  dropIdentifiers(state, patient);
  const moved = {
    ...patient,
    home: found.home,
    profile: found.profile ?? patient.profile,
    approvals: [sender.id],
    decidedHeight: context.height,
    reason: null,
  };
  if (body.identifiers.length > 0) identify(run, moved, body.identifiers);
  state.remove(STATE.move.key(patient.id));
  putPerson(state, moved);
  return outcome(run, patient.id);
};

/** A suspension is how her home stops a move that was asked for with a stolen key. @throws Refused */
function requireActivePatient(run: Run, id: Uint8Array): Person {
  const patient = requirePatient(run, id);
  require(patient.status === 'active', 'person-not-active', { status: patient.status });
  return patient;
}

/** Who recovers a lost key is of her home: neither is pulled away from under the other. @throws Refused */
function requireNoRecovery({ state }: Run, person: Uint8Array): void {
  require(readRecovery(state.get, person)?.status !== 'open', 'recovery-open');
}

/** Her doctors in charge are told. */
function outcome({ state }: Run, patient: Uint8Array): Outcome {
  const persons = [patient, ...readCustodians(state.get, patient)];
  return { patient, persons, audit: { subject: patient } };
}

export const MOVE_RULES = {
  'person.move': moveHome,
  'person.receive': receivePerson,
};
