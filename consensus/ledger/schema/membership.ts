/** Who belongs to the consortium; a proposal is named by the hash of its transaction. */
import { ADMINISTRATORS_MAX, INSTITUTIONS_MAX } from '../bounds.ts';
import { idShape, listShape, objectShape, oneOf, publicKeysShape } from '../shape.ts';
import { at, type EntryOf, type Get } from './entry.ts';
import {
  BALLOT_BYTES_MAX,
  ballotFields,
  countShape,
  fromHeightShape,
  heightShape,
  nodeFields,
  seatShape,
  signatureShape,
  timeShape,
  type Id,
} from './field.ts';
import { kind, type BodyOf } from './kind.ts';

const EPOCH_BYTES_MAX = INSTITUTIONS_MAX * 128;

/** What an institution shows of itself before it joins: what the genesis names of the first ones. */
const applicantFields = {
  ...nodeFields,
  /** Its first administrators, two or more: one alone approves no doctor and has no voice in the next change. */
  administrators: listShape(publicKeysShape, 2, ADMINISTRATORS_MAX),
  /** Block time from which on nobody may propose or decide with this: what was signed once is not good for ever. */
  expiresAtMs: timeShape,
};
const by = ['administrator'] as const;

export const MEMBERSHIP_KINDS = {
  'membership.admit': kind({
    by,
    body: {
      ...applicantFields,
      /** The new validator key's over `admissionBytes`: nobody joins without wanting to, or another chain. */
      signature: signatureShape,
      fromHeight: fromHeightShape,
    },
  }),
  'membership.remove': kind({ by, body: { institution: idShape, fromHeight: fromHeightShape } }),
  'membership.vote': kind({ by, body: { proposal: idShape } }),
};
export type MembershipAdmitBody = BodyOf<(typeof MEMBERSHIP_KINDS)['membership.admit']>;
export type MembershipRemoveBody = BodyOf<(typeof MEMBERSHIP_KINDS)['membership.remove']>;

/** A set of institutions and the first height that it decides. Epoch 0 is the genesis, from height 1. */
const epochFields = {
  /** Counts the changes. */
  number: countShape,
  fromHeight: heightShape,
  /** Sorted by id: the place is the validator's index in votes and certificates. */
  members: listShape(
    objectShape({ id: idShape, validatorKey: idShape, index: seatShape }),
    1,
    INSTITUTIONS_MAX,
  ),
};
const epochShape = objectShape(epochFields);

export const MEMBERSHIP_STATE = {
  /** An epoch that was superseded, or the newest. */
  epoch: at<[number: number]>('epoch', 1).holds(EPOCH_BYTES_MAX, epochFields),
  /** The newest epoch, in force or to come, and the one before it (itself, when it is the first). */
  schedule: at<[]>('schedule', 0).holds(2 * EPOCH_BYTES_MAX, { last: epochShape, before: epochShape }),
  proposal: at<[id: Id]>('proposal', 1).holds(BALLOT_BYTES_MAX, {
    id: idShape,
    kind: oneOf(['admit', 'remove']),
    institution: idShape,
    ...ballotFields,
  }),
  /** What the institution of a proposal to admit has shown of itself. */
  applicant: at<[proposal: Id]>('applicant', 1).holds(64 * 1024, applicantFields),
  /** The newest proposal of an institution about another or itself; about CONSORTIUM, of new rules. */
  proposalAbout: at<[institution: Id, proposer: Id]>('proposal-about', 2).holdsId(),
};
export type Epoch = EntryOf<typeof MEMBERSHIP_STATE.epoch>;
export type EpochMember = Epoch['members'][number];
export type Schedule = EntryOf<typeof MEMBERSHIP_STATE.schedule>;
export type Proposal = EntryOf<typeof MEMBERSHIP_STATE.proposal>;
/** What proposals about members and about rules have in common. */
export type Ballot = Omit<Proposal, 'kind' | 'institution'>;
export type Voice = Ballot['voices'][number];
export type Applicant = EntryOf<typeof MEMBERSHIP_STATE.applicant>;
export const readEpoch = MEMBERSHIP_STATE.epoch.read;
export const readProposal = MEMBERSHIP_STATE.proposal.read;
export const readApplicant = MEMBERSHIP_STATE.applicant.read;

/** The newest proposal that an institution (`proposer`) has made about another or itself, whatever became of it. */
export function readProposalAbout(get: Get, institution: Id, proposer: Id): Proposal | undefined {
  const id = MEMBERSHIP_STATE.proposalAbout.read(get, institution, proposer);
  return id === undefined ? undefined : readProposal(get, id);
}
