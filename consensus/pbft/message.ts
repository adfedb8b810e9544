import type { VoteKind } from '../block.ts';

/** A block hash as 64 lowercase hex characters. The core uses it for comparisons and map keys. */
export type BlockHash = string & { readonly brand: 'BlockHash' };

/**
 * A vote as signed. `hash` is the block voted for; in a ROUND-CHANGE it is the prepared block (or null), and
 * `preparedRound` the round it was prepared in (null in every other kind). The signature covers chain id, kind,
 * height, round, hash and preparedRound (`voteBytes`).
 */
export interface SignedVote {
  readonly kind: VoteKind;
  readonly height: number;
  readonly round: number;
  readonly hash: BlockHash | null;
  readonly preparedRound: number | null;
  /** Index in the validator set. */
  readonly validator: number;
  readonly signature: Uint8Array;
}

/** An unsigned vote. */
export type Vote = Omit<SignedVote, 'signature'>;

/** A block as the core sees it: identity and linkage; the body is opaque. */
export interface Proposal<B> {
  readonly hash: BlockHash;
  readonly height: number;
  readonly parent: BlockHash;
  readonly body: B;
}

/** PRE-PREPARE: a block and, above round 0, the round changes that justify it with their prepares. */
export interface UnverifiedPrePrepare<B> {
  readonly kind: 'pre-prepare';
  readonly vote: SignedVote;
  readonly block: Proposal<B>;
  readonly roundChanges: readonly SignedVote[];
  readonly prepares: readonly SignedVote[];
}

/** PREPARE or COMMIT, which carries only a vote. */
export interface UnverifiedBallot {
  readonly kind: 'prepare' | 'commit';
  readonly vote: SignedVote;
}

/** ROUND-CHANGE. If a block was prepared, it includes that block and the prepares that prove it. */
export interface UnverifiedRoundChange<B> {
  readonly kind: 'round-change';
  readonly vote: SignedVote;
  readonly prepares: readonly SignedVote[];
  readonly block: Proposal<B> | null;
}

/** A well-formed message whose signatures have not been verified. */
export type UnverifiedMessage<B> = UnverifiedPrePrepare<B> | UnverifiedBallot | UnverifiedRoundChange<B>;

declare const verified: unique symbol;
interface Verified {
  readonly [verified]: true;
}

/** A message whose signatures and hashes have all been checked. Only `verifyMessage` creates one. */
export type PrePrepare<B> = UnverifiedPrePrepare<B> & Verified;
export type Ballot = UnverifiedBallot & Verified;
export type RoundChange<B> = UnverifiedRoundChange<B> & Verified;
export type Message<B> = PrePrepare<B> | Ballot | RoundChange<B>;

/** A message that a validator is about to sign. Its vote has no signature yet. */
export type Draft<B> =
  | (Omit<UnverifiedPrePrepare<B>, 'vote'> & { readonly vote: Vote })
  | (Omit<UnverifiedBallot, 'vote'> & { readonly vote: Vote })
  | (Omit<UnverifiedRoundChange<B>, 'vote'> & { readonly vote: Vote });

/** The COMMIT votes that decide a block: all from one round, and from distinct validators. */
export interface Certificate {
  readonly height: number;
  readonly round: number;
  readonly hash: BlockHash;
  readonly votes: readonly SignedVote[];
}

/** The block that a node is locked on, with a quorum of prepares from one round. */
export interface Lock<B> {
  readonly height: number;
  readonly round: number;
  readonly block: Proposal<B>;
  readonly prepares: readonly SignedVote[];
}

/** A record that must be on disk before a vote is sent. It is read back at startup. */
export type JournalRecord<B> =
  | { readonly kind: 'cast'; readonly message: Message<B> }
  | { readonly kind: 'lock'; readonly lock: Lock<B> };

/** Whether two votes are equal, ignoring their signatures. */
export function sameVote(a: Vote, b: Vote): boolean {
  return (
    a.kind === b.kind &&
    a.height === b.height &&
    a.round === b.round &&
    a.hash === b.hash &&
    a.preparedRound === b.preparedRound &&
    a.validator === b.validator
  );
}
