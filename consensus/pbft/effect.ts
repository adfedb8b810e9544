import type {
  BlockHash,
  Certificate,
  Draft,
  JournalRecord,
  Message,
  Proposal,
  SignedVote,
} from './message.ts';

/** The core's inputs. Their content has already been verified. */
export type Event<B> =
  | { readonly kind: 'start' }
  | { readonly kind: 'message'; readonly message: Message<B> }
  /** The answer to `sign`, given before any other event. */
  | { readonly kind: 'signed'; readonly message: Message<B> }
  /** There is something to decide: transactions are pending, or a heartbeat block is due. */
  | { readonly kind: 'work' }
  | { readonly kind: 'timeout'; readonly height: number; readonly round: number }
  | { readonly kind: 'resend'; readonly height: number; readonly round: number; readonly count: number }
  /**
   * A validator that was silent is reachable again. This node's last messages are resent only to that
   * validator.
   */
  | { readonly kind: 'returned'; readonly validator: number }
  | {
      readonly kind: 'built';
      readonly height: number;
      readonly round: number;
      readonly block: Proposal<B> | null;
    }
  | { readonly kind: 'validated'; readonly height: number; readonly hash: BlockHash; readonly ok: boolean }
  /** A block that `needBlock` requested. Its hash has been checked. */
  | { readonly kind: 'block'; readonly block: Proposal<B> }
  /** A block with its checked certificate, from a peer. */
  | { readonly kind: 'certified'; readonly block: Proposal<B>; readonly certificate: Certificate }
  /** The block, its certificate and the state are durable. `next` is this node's seat at the next height. */
  | {
      readonly kind: 'committed';
      readonly height: number;
      readonly hash: BlockHash;
      readonly next: Seat;
    }
  /**
   * The members agreed to decide the current height again in a later term. The journal has already recorded
   * this.
   */
  | { readonly kind: 'restart'; readonly term: number }
  /** While on, the node signs nothing, because it is catching up or may have lost its record of earlier votes. */
  | { readonly kind: 'abstain'; readonly on: boolean };

/**
 * The core's outputs, to be carried out in order. The driver must write every `persist` to disk before it carries out
 * any later effect that others can observe (`send`, `decided`, `answer`).
 */
export type Effect<B> =
  | { readonly kind: 'persist'; readonly record: JournalRecord<B> }
  | { readonly kind: 'sign'; readonly draft: Draft<B> }
  | { readonly kind: 'send'; readonly to: number | 'all'; readonly message: Message<B> }
  | {
      readonly kind: 'timer';
      readonly name: 'round';
      readonly height: number;
      readonly round: number;
      readonly afterMs: number;
    }
  | {
      readonly kind: 'timer';
      readonly name: 'resend';
      readonly height: number;
      readonly round: number;
      readonly count: number;
      readonly afterMs: number;
    }
  | { readonly kind: 'build'; readonly height: number; readonly round: number; readonly parent: BlockHash }
  /** A `fresh` block must also meet the time bounds. A re-proposed block was already accepted by a quorum. */
  | {
      readonly kind: 'validate';
      readonly block: Proposal<B>;
      readonly round: number;
      readonly fresh: boolean;
    }
  | { readonly kind: 'needBlock'; readonly height: number; readonly hash: BlockHash }
  | { readonly kind: 'decided'; readonly block: Proposal<B>; readonly certificate: Certificate }
  | { readonly kind: 'evidence'; readonly first: SignedVote; readonly second: SignedVote }
  /**
   * `validator` (in that height's set) sent a message for a height that this node has not reached. This is only a
   * claim.
   */
  | { readonly kind: 'syncFrom'; readonly validator: number; readonly height: number }
  /**
   * `validator` (in that height's set) is still working on a height that this node has committed, so send it the block.
   */
  | { readonly kind: 'answer'; readonly validator: number; readonly height: number };

/** The core's current position, for operators and for invariant checks. */
export interface CoreStatus {
  readonly height: number;
  readonly round: number;
  readonly phase: 'idle' | 'proposing' | 'preparing' | 'committing' | 'deciding';
  readonly lockedRound: number | null;
  readonly buffered: number;
  readonly abstains: boolean;
}

/** A node's position among the validators of one height. */
export interface Seat {
  /** Index in the validator set; -1 for an observer, which never votes. */
  readonly self: number;
  readonly validatorCount: number;
  /** The term in which the height is decided; 0 when absent. */
  readonly term?: number;
}

/** The core's initial state. The seat and `records` belong to the height after `head`; other records are ignored. */
export interface CoreInit<B> extends Seat {
  readonly head: { readonly height: number; readonly hash: BlockHash };
  readonly records: Iterable<JournalRecord<B>>;
}

/** Effects that are observable or slow. They are carried out only after every earlier `persist` is on disk. */
export type Outward<B> = Exclude<Effect<B>, { readonly kind: 'persist' | 'sign' }>;
