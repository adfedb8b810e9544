import { compareBytes, equalBytes, isSealPublicKey, personIdOf, toHex } from '#crypto';
import { ADMISSION_LIFETIME_MS_MAX, INSTITUTIONS_MAX, MEMBERS_MIN, SEATS_MAX } from '../../bounds.ts';
import { applicantId, applicantOf, CHANGE_DELAY_HEIGHTS, epochAt, readSchedule } from '../../membership.ts';
import type { Overlay } from '../../overlay.ts';
import {
  CONSORTIUM,
  readApplicant,
  readCount,
  readInstitution,
  readMemberUpdate,
  readPerson,
  readProposal,
  readProposalAbout,
  readRulesProposal,
  RULES,
  STATE,
  type Applicant,
  type Epoch,
  type EpochMember,
  type Proposal,
} from '../../schema/index.ts';
import type { Given } from '../../shape.ts';
import { isAgreed, isOver, openBallot, votesWith } from './ballot.ts';
import { putEpoch, requireMoved, requireUnusedNodeKey } from './epoch.ts';
import { voteOnUpdate } from './member-update.ts';
import { requireKeyHolders } from '../keys/network-key.ts';
import { voteOnRules } from './rule-versions.ts';
import { allDistinct, append, refuse, require, type Outcome, type Rule, type Run } from '../rule.ts';
import { firstAdministrator, putPerson } from '../people/person-entry.ts';

/**
 * Membership changes concern no patient and leave no audit line. The lists of proposals and institutions record them.
 */
const OUTCOME: Outcome = { patient: null, audit: null };

/** Proposes a new member. `verifyTransaction` has already checked that the applicant agrees and holds its keys. */
const proposeAdmission: Rule<'membership.admit'> = (run, { body }) => {
  const applicant = applicantOf(body);
  const institution = applicantId(applicant);
  // Check the seal key. Every grant seals a share to each member, so one unusable key would block all new
  // grants.
  if (run.rules >= RULES.usableMemberKeys) require(isSealPublicKey(applicant.sealKey), 'keys-invalid');
  requireNewInstitution(run, applicant);
  requireNewAdministrators(run.state, applicant);
  requireGood(run, applicant);
  propose(run, 'admit', institution, body.fromHeight);
  STATE.applicant.write(run.state, run.hash, applicant);
  return OUTCOME;
};

/** Proposes a member's removal, voluntary or not. Its own administrators may vote too. */
const proposeRemoval: Rule<'membership.remove'> = (run, { body }) => {
  const { state, context } = run;
  const { members } = epochAt(state.get, context.height);
  requireMember(members, body.institution);
  requireEnough(run, members.length - 1);
  propose(run, 'remove', body.institution, body.fromHeight);
  return OUTCOME;
};

/**
 * An institution's vote counts once two of its administrators have voted. The vote that completes the majority decides.
 */
const voteOnProposal: Rule<'membership.vote'> = (run, { body }) => {
  const { state } = run;
  const aboutRules = readRulesProposal(state.get, body.proposal);
  if (aboutRules !== undefined) return voteOnRules(run, aboutRules);
  const update = readMemberUpdate(state.get, body.proposal);
  if (update !== undefined) return voteOnUpdate(run, update);
  const proposal = readProposal(state.get, body.proposal);
  if (proposal === undefined) refuse('proposal-unknown', { proposal: toHex(body.proposal) });
  const voted: Proposal = { ...proposal, voices: votesWith(run, proposal) };
  if (isAgreed(run, voted.voices)) decide(run, voted);
  else putProposal(state, voted);
  return OUTCOME;
};

/**
 * Opens a proposal, with the proposer's vote as the first. Each institution can have one open proposal about a given
 * institution, but those of different proposers can coexist. Otherwise a member could block its own removal by
 * proposing it first, for a distant height.
 */
function propose(run: Run, kind: Proposal['kind'], institution: Uint8Array, fromHeight: number): void {
  const { state, context, sender } = run;
  const ballot = openBallot(run, fromHeight);
  const before = readProposalAbout(state.get, institution, sender.home);
  require(isOver(before, context.timeMs), 'proposal-open', { proposal: before ? toHex(before.id) : null });
  putProposal(state, { ...ballot, kind, institution });
  STATE.proposalAbout.write(state, institution, sender.home, ballot.id);
  append(state, 'proposals', CONSORTIUM, ballot.id);
}

function putProposal(state: Overlay, proposal: Proposal): void {
  STATE.proposal.write(state, proposal.id, proposal);
}

/**
 * Applies a proposal that has a majority, after checking its preconditions again. Only one change can be scheduled at a
 * time: until it is in force, a vote that would decide another is refused and must be sent again later.
 */
function decide(run: Run, proposal: Proposal): void {
  const { state, context } = run;
  const { height } = context;
  const { last } = readSchedule(state.get);
  require(last.fromHeight <= height, 'change-scheduled', { fromHeight: last.fromHeight });
  const effectiveHeight = Math.max(proposal.fromHeight, height + CHANGE_DELAY_HEIGHTS);
  const members =
    proposal.kind === 'admit'
      ? admitted(run, proposal, last, effectiveHeight)
      : removed(run, proposal, last, effectiveHeight);
  putEpoch(state, { number: last.number + 1, fromHeight: effectiveHeight, members }, last);
  putProposal(state, { ...proposal, status: 'decided', decidedHeight: height, effectiveHeight });
}

function admitted(run: Run, proposal: Proposal, last: Epoch, fromHeight: number): EpochMember[] {
  const { state, context } = run;
  const applicant = readApplicant(state.get, proposal.id);
  if (applicant === undefined) refuse('proposal-unknown', { proposal: toHex(proposal.id) });
  const index = readCount(state.get, 'institutions', CONSORTIUM) + 1;
  const isFree = last.members.length < INSTITUTIONS_MAX && index <= SEATS_MAX;
  require(isFree, 'too-many-members', { members: last.members.length });
  requireNewInstitution(run, applicant);
  requireNewAdministrators(state, applicant);
  requireGood(run, applicant);
  const { administrators, expiresAtMs: _, ...shown } = applicant;
  const id = proposal.institution;
  append(state, 'institutions', CONSORTIUM, id);
  const entry = { ...shown, id, index, fromHeight, untilHeight: null };
  STATE.institution.write(state, id, entry);
  for (const keys of administrators) {
    const administrator = firstAdministrator(id, keys, context.height);
    putPerson(state, administrator);
    STATE.nonce.write(state, administrator.id, { count: 1 });
  }
  const member = { id, validatorKey: applicant.validatorKey, index };
  return [...last.members, member].toSorted((a, b) => compareBytes(a.id, b.id));
}

function removed(run: Run, proposal: Proposal, last: Epoch, untilHeight: number): EpochMember[] {
  const { state } = run;
  requireMember(last.members, proposal.institution);
  requireEnough(run, last.members.length - 1);
  requireMoved(run, last);
  const leaver = readInstitution(state.get, proposal.institution);
  if (leaver === undefined) refuse('institution-unknown', { institution: toHex(proposal.institution) });
  const staying = last.members.filter(({ id }) => !equalBytes(id, leaver.id));
  requireKeyHolders(run, staying, leaver.id);
  STATE.institution.write(state, leaver.id, { ...leaver, untilHeight });
  return staying;
}

/** A network that has four members keeps at least four. Until then, a pilot keeps as many as it began with. */
function requireEnough({ context, rules }: Run, staying: number): void {
  const hasGrown = rules >= RULES.pilotGrowth && staying + 1 >= MEMBERS_MIN;
  const least = hasGrown ? MEMBERS_MIN : Math.min(MEMBERS_MIN, context.genesis.institutions.length);
  require(staying >= least, 'too-few-members', { least });
}

function requireMember(members: readonly EpochMember[], institution: Uint8Array): void {
  const isMember = members.some(({ id }) => equalBytes(id, institution));
  require(isMember, 'institution-not-member', { institution: toHex(institution) });
}

function requireNewInstitution(run: Run, applicant: Given<Applicant>): void {
  const institution = applicantId(applicant);
  require(readInstitution(run.state.get, institution) === undefined, 'institution-known', {
    institution: toHex(institution),
  });
  if (run.rules >= RULES.memberUpdates) requireUnusedNodeKey(run, applicant);
}

/** Checks that the application has not expired, and that its expiry is not too far ahead. */
function requireGood({ context }: Run, { expiresAtMs }: Given<Applicant>): void {
  const latest = context.timeMs + ADMISSION_LIFETIME_MS_MAX;
  require(context.timeMs < expiresAtMs && expiresAtMs <= latest, 'expiry-wrong', { expiresAtMs, latest });
}

/**
 * The applicant's administrators must be distinct and not registered yet, so that each account has only one
 * role.
 */
function requireNewAdministrators(state: Overlay, { administrators }: Given<Applicant>): void {
  const ids = administrators.map((keys) => personIdOf(keys));
  require(allDistinct(ids), 'duplicate');
  for (const id of ids) require(readPerson(state.get, id) === undefined, 'already-registered');
}

export const MEMBERSHIP_RULES = {
  'membership.admit': proposeAdmission,
  'membership.remove': proposeRemoval,
  'membership.vote': voteOnProposal,
};
