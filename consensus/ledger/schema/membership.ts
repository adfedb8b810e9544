/** Membership of the consortium. A proposal's id is the hash of its transaction. */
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

/** The details with which an institution applies to join. They match what the genesis lists for a founding member. */
const applicantFields = {
  ...nodeFields,
  /**
   * The applicant's first administrators. It needs at least two, because one alone can neither approve a
   * doctor nor cast its vote.
   */
  administrators: listShape(publicKeysShape, 2, ADMINISTRATORS_MAX),
  /** The block time at which the application expires. After that, nobody can propose or approve it. */
  expiresAtMs: timeShape,
};
const by = ['administrator'] as const;

export const MEMBERSHIP_KINDS = {
  'membership.admit': kind({
    by,
    body: {
      ...applicantFields,
      /**
       * The new validator key's signature over `admissionBytes`. It proves that the applicant wants to join this chain.
       */
      signature: signatureShape,
      fromHeight: fromHeightShape,
    },
  }),
  'membership.remove': kind({ by, body: { institution: idShape, fromHeight: fromHeightShape } }),
  'membership.vote': kind({ by, body: { proposal: idShape } }),
};
export type MembershipAdmitBody = BodyOf<(typeof MEMBERSHIP_KINDS)['membership.admit']>;
export type MembershipRemoveBody = BodyOf<(typeof MEMBERSHIP_KINDS)['membership.remove']>;

/**
 * An epoch: a set of institutions, and the first height at which they are the validators. Epoch 0 is the
 * genesis set, from height 1.
 */
const epochFields = {
  /** The number of changes since the genesis. */
  number: countShape,
  fromHeight: heightShape,
  /** Sorted by id. A member's position is its validator index in votes and certificates. */
  members: listShape(
    objectShape({ id: idShape, validatorKey: idShape, index: seatShape }),
    1,
    INSTITUTIONS_MAX,
  ),
};
const epochShape = objectShape(epochFields);

export const MEMBERSHIP_STATE = {
  /** Every epoch, by number. */
  epoch: at<[number: number]>('epoch', 1).holds(EPOCH_BYTES_MAX, epochFields),
  /** The newest epoch, which may not be in force yet, and its predecessor. The first epoch is its own predecessor. */
  schedule: at<[]>('schedule', 0).holds(2 * EPOCH_BYTES_MAX, { last: epochShape, before: epochShape }),
  proposal: at<[id: Id]>('proposal', 1).holds(BALLOT_BYTES_MAX, {
    id: idShape,
    kind: oneOf(['admit', 'remove']),
    institution: idShape,
    ...ballotFields,
  }),
  /** The application that belongs to an admission proposal. */
  applicant: at<[proposal: Id]>('applicant', 1).holds(64 * 1024, applicantFields),
  /** A proposer's newest proposal about an institution. Proposals of new rules are filed under CONSORTIUM. */
  proposalAbout: at<[institution: Id, proposer: Id]>('proposal-about', 2).holdsId(),
};
export type Epoch = EntryOf<typeof MEMBERSHIP_STATE.epoch>;
export type EpochMember = Epoch['members'][number];
export type Schedule = EntryOf<typeof MEMBERSHIP_STATE.schedule>;
export type Proposal = EntryOf<typeof MEMBERSHIP_STATE.proposal>;
/** The fields that proposals about members and proposals about rules have in common. */
export type Ballot = Omit<Proposal, 'kind' | 'institution'>;
export type Voice = Ballot['voices'][number];
export type Applicant = EntryOf<typeof MEMBERSHIP_STATE.applicant>;
export const readEpoch = MEMBERSHIP_STATE.epoch.read;
export const readProposal = MEMBERSHIP_STATE.proposal.read;
export const readApplicant = MEMBERSHIP_STATE.applicant.read;

/** The newest proposal that `proposer` made about `institution`, whatever its status. */
export function readProposalAbout(get: Get, institution: Id, proposer: Id): Proposal | undefined {
  const id = MEMBERSHIP_STATE.proposalAbout.read(get, institution, proposer);
  return id === undefined ? undefined : readProposal(get, id);
}
