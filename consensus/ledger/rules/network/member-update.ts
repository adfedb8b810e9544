/**
 * Updates a member's node key, addresses or administrators. The steps are: propose, vote, wait for
 * objections, finish.
 */
import { equalBytes, personIdOf, toHex } from '#crypto';
import { quorum } from '../../../block.ts';
import {
  ADMINISTRATORS_MAX,
  APPOINTMENT_WINDOW_MS,
  INSTITUTIONS_MAX,
  MEMBERS_MIN,
  NODE_KEY_CHANGES_MAX,
  NODE_UPDATE_WINDOW_MS,
  OPEN_UPDATES_MAX,
  PROPOSAL_LIFETIME_MS,
} from '../../bounds.ts';
import { CHANGE_DELAY_HEIGHTS, epochAt, isMemberAt, readSchedule } from '../../membership.ts';
import { SMALL } from '../../schema/field.ts';
import {
  readFormerNodeKeys,
  readInstitution,
  readMemberUpdate,
  readPerson,
  readRecentUpdates,
  STATE,
  type InstitutionEntry,
  type MemberChange,
  type MembershipUpdateBody,
  type MemberUpdate,
  type Person,
} from '../../schema/index.ts';
import { tallyOf } from '../../tally.ts';
import { isOver, votesWith } from './ballot.ts';
import { putEpoch, requireMoved, requireUnusedNodeKey } from './epoch.ts';
import { requireKeyHolders } from '../keys/network-key.ts';
import { decide } from '../people/person.ts';
import { allDistinct, refuse, require, type Outcome, type Rule, type Run } from '../rule.ts';
import { firstAdministrator } from '../people/person-entry.ts';

const OUTCOME: Outcome = { patient: null, audit: null };
const NO_REASON = { reason: null };

const proposeUpdate: Rule<'membership.update'> = (run, { body }) => {
  const { state, context, sender, hash: id } = run;
  const { timeMs } = context;
  requireApplicable(run, body);
  const open = readRecentUpdates(state.get)
    .flatMap((other) => readMemberUpdate(state.get, other) ?? [])
    .filter((update) => !isOver(update, timeMs));
  const own = open.filter(({ voices: [first] }) => first && equalBytes(first.institution, sender.home));
  const hasRoom = own.length < OPEN_UPDATES_MAX && open.length < INSTITUTIONS_MAX * OPEN_UPDATES_MAX;
  require(hasRoom, 'proposal-open', { max: OPEN_UPDATES_MAX });
  const windowMs = body.change.kind === 'administrators' ? APPOINTMENT_WINDOW_MS : NODE_UPDATE_WINDOW_MS;
  STATE.memberUpdate.write(state, id, {
    ...body,
    id,
    voices: [{ institution: sender.home, administrator: sender.id }],
    finishFromMs: timeMs + windowMs,
    openUntilMs: timeMs + PROPOSAL_LIFETIME_MS,
    status: 'open',
    objectedBy: null,
  });
  STATE.recentUpdates.write(state, { ids: [...open.map((update) => update.id), id] });
  return OUTCOME;
};

/** A vote decides nothing yet: the votes are counted when somebody finishes the update. */
export function voteOnUpdate(run: Run, update: MemberUpdate): Outcome {
  const voices = votesWith(run, update);
  const own = voices.filter(({ institution }) => equalBytes(institution, run.sender.home));
  // Limit the votes per institution. It can create any number of administrators, and must not be able to
  // exceed the entry's size limit.
  require(own.length <= ADMINISTRATORS_MAX, 'already-decided-by-sender');
  return put(run, { ...update, voices });
}

/**
 * Any active administrator of the member can stop an update, and so can its proposer. A suspended
 * administrator cannot: the account may be stolen. But a colleague may also have suspended it to silence it,
 * so its objection still means that one vote is no longer enough for the member's agreement.
 */
const objectToUpdate: Rule<'membership.object'> = (run, { body }) => {
  const { sender } = run;
  const update = openUpdateOf(run, body.proposal);
  const isOwn = equalBytes(sender.home, update.institution);
  if (sender.status === 'active') {
    const [first] = update.voices;
    require(isOwn ||
      (first !== undefined && equalBytes(first.administrator, sender.id)), 'other-institution');
    return put(run, { ...update, status: 'stopped', objectedBy: sender.id });
  }
  require(isOwn, 'other-institution');
  require(update.objectedBy === null, 'wrong-status', { status: 'disputed' });
  return put(run, { ...update, objectedBy: sender.id });
};

const finishUpdate: Rule<'membership.finish'> = (run, { body }) => {
  const { state, context } = run;
  const update = openUpdateOf(run, body.proposal);
  const { change, finishFromMs } = update;
  const member = requireApplicable(run, update);
  const { missing } = tallyOf(state.get, epochAt(state.get, context.height).members, update);
  require(missing === 0, 'votes-missing', { missing });
  require(context.timeMs >= finishFromMs, 'window-open', { finishFromMs });
  if (change.kind === 'administrators') appoint(run, member, change);
  else if (change.kind === 'node-key') replaceNodeKey(run, member, change);
  else STATE.institution.write(state, member.id, updated(member, change));
  const persons =
    change.kind === 'administrators' ? [...change.appoint.map(personIdOf), ...change.suspend] : [];
  return { ...put(run, { ...update, status: 'decided' }), persons };
};

/** Checks that an update applies, both when it is proposed and when it is finished. Returns the member. */
function requireApplicable(run: Run, { institution, change }: MembershipUpdateBody): InstitutionEntry {
  const { state, context } = run;
  const member = readInstitution(state.get, institution);
  if (member === undefined || !isMemberAt(state.get, context.height, institution))
    refuse('institution-not-member', { institution: toHex(institution) });
  if (change.kind === 'administrators') requireAppointable(run, member, change);
  else
    require(STATE.institution.encode(updated(member, change)).length <= SMALL, 'malformed', {
      field: 'change',
    });
  if (change.kind === 'node-key') {
    requireUnusedNodeKey(run, change);
    require(readFormerNodeKeys(state.get).length < NODE_KEY_CHANGES_MAX, 'too-many-key-changes', {
      max: NODE_KEY_CHANGES_MAX,
    });
    // The other members must form a quorum, because they certify the blocks between the old key and the new one.
    const { length } = epochAt(state.get, context.height).members;
    require(quorum(length) < length, 'too-few-members', { least: MEMBERS_MIN });
  }
  return member;
}

/**
 * Only unregistered keys and this member's pending administrators can be appointed, so no existing account
 * changes hands.
 */
function requireAppointable(
  { state }: Run,
  member: InstitutionEntry,
  change: MemberChange<'administrators'>,
): void {
  const ids = change.appoint.map(personIdOf);
  require(allDistinct([...ids, ...change.suspend]), 'duplicate');
  const isAdministrator = ({ role, home }: Person): boolean =>
    role === 'administrator' && equalBytes(home, member.id);
  for (const id of ids) {
    const person = readPerson(state.get, id);
    require(person === undefined ||
      (isAdministrator(person) && person.status === 'pending'), 'already-registered');
  }
  for (const id of change.suspend) {
    const person = readPerson(state.get, id);
    require(person !== undefined && isAdministrator(person), 'person-unknown', { person: toHex(id) });
  }
}

function appoint(run: Run, member: InstitutionEntry, change: MemberChange<'administrators'>): void {
  const { state, context } = run;
  for (const keys of change.appoint) {
    const created = firstAdministrator(member.id, keys, context.height);
    const applicant = readPerson(state.get, created.id);
    if (applicant === undefined) STATE.nonce.write(state, created.id, { count: 1 });
    decide(
      run,
      applicant ?? { ...created, status: 'pending' },
      NO_REASON,
      'active',
      applicant?.approvals ?? [],
    );
  }
  for (const id of change.suspend) {
    const person = readPerson(state.get, id);
    if (person?.status === 'active') decide(run, person, NO_REASON, 'suspended', []);
  }
}

/**
 * The new key keeps the member's share index, and a new epoch makes the holders share everything again under fresh
 * polynomials. So a member's keys, old and new together, never hold two shares that can be combined.
 */
function replaceNodeKey(run: Run, member: InstitutionEntry, change: MemberChange<'node-key'>): void {
  const { state, context, sender } = run;
  // Only the member itself may finish the update, because its node is then disconnected until its operator
  // installs the new key.
  require(equalBytes(sender.home, member.id), 'other-institution');
  const { last } = readSchedule(state.get);
  require(last.fromHeight <= context.height, 'change-scheduled', { fromHeight: last.fromHeight });
  requireMoved(run, last);
  const others = last.members.filter((one) => !equalBytes(one.id, member.id));
  requireKeyHolders(run, others);
  const { id, validatorKey, peerId } = member;
  const epoch = last.number + 1;
  const members = last.members.map((one) =>
    equalBytes(one.id, id) ? { ...one, validatorKey: change.validatorKey } : one,
  );
  putEpoch(state, { number: epoch, fromHeight: context.height + CHANGE_DELAY_HEIGHTS, members }, last);
  STATE.institution.write(state, id, updated(member, change));
  const former = { institution: id, validatorKey, peerId, epoch, isLost: change.isLost };
  STATE.formerNodeKeys.write(state, { keys: [...readFormerNodeKeys(state.get), former] });
  if (change.isLost) state.remove(STATE.identityKey.key(id));
}

function updated(member: InstitutionEntry, change: MemberChange<'node-key' | 'addresses'>): InstitutionEntry {
  if (change.kind === 'addresses') return { ...member, addresses: [...change.addresses] };
  const { validatorKey, sealKey, peerId } = change;
  return { ...member, validatorKey, sealKey, peerId };
}

function openUpdateOf({ state, context }: Run, id: Uint8Array): MemberUpdate {
  const update = readMemberUpdate(state.get, id);
  if (update === undefined) refuse('proposal-unknown', { proposal: toHex(id) });
  require(!isOver(update, context.timeMs), 'proposal-over', { status: update.status });
  return update;
}

function put({ state }: Run, update: MemberUpdate): Outcome {
  STATE.memberUpdate.write(state, update.id, update);
  return OUTCOME;
}

export const MEMBER_UPDATE_RULES = {
  'membership.update': proposeUpdate,
  'membership.object': objectToUpdate,
  'membership.finish': finishUpdate,
};
