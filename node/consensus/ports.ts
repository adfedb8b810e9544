/** The interfaces between the consensus driver and the ledger, journal and transport around it. */

import type { Backend } from '#crypto';
import type { Block, CommitCertificate, ValidatorSet } from '#consensus';
import type { Journal } from '#storage';
import type { Clock } from '../runtime/clock.ts';
import type { ClockGuard } from './clock-guard.ts';
import type { Fork } from '../evidence/fork-detector.ts';
import type { GossipVerdict } from '../network/network.ts';
import type { Logger } from '../runtime/logger.ts';

export type BlockVerdict = { readonly ok: true } | { readonly ok: false; readonly code: string };

/** An administrator's approval to decide the next height again in a new term. */
export interface RestartApproval {
  readonly term: number;
  readonly institution: Uint8Array;
  /** Id of the vote journal that the institution's node had when its administrator approved. */
  readonly journal: Uint8Array;
}

/**
 * The ledger's interface to consensus. Unless stated otherwise, its methods concern the height after
 * `head()`.
 */
export interface ConsensusApplication {
  head(): { height: number; hash: Uint8Array; time: number; certificate: CommitCertificate | null };
  /** The validators of a height, sorted by id. They are known up to two heights above the head. */
  validatorsAt(height: number): ValidatorSet;
  /**
   * False if the next block follows rules that this release does not know. The node must then be upgraded.
   */
  knowsRules(): boolean;
  /** Whether a block is needed, for transactions or as a heartbeat. */
  hasWork(): boolean;
  /** Verified approvals of one term, from more than two thirds of the members; empty while there is no such agreement. */
  agreedRestart(): readonly RestartApproval[];
  /** Term of the newest restart on the ledger after a block that `validate` has accepted; 0 when there is none. */
  restartTermAfter(block: Block): number;
  build(args: {
    height: number;
    parentHash: Uint8Array;
    time: number;
    proposer: number;
    lastCommit: CommitCertificate | null;
  }): Block | Promise<Block>;
  /**
   * Checks structure, transactions and roots in an overlay. The time of a `certified` block is not checked.
   */
  validate(block: Block, certified?: boolean): BlockVerdict | Promise<BlockVerdict>;
  /** Durably stores the block, certificate and state in one transaction. `bytes` is the block's encoding. */
  commit(block: Block, certificate: CommitCertificate, bytes?: Uint8Array): Promise<void>;
  blockAt(height: number): { block: Uint8Array; certificate: Uint8Array } | undefined;
}

/** Messages between validators. Each arrives at most once. `from` is authenticated. */
export interface ConsensusTransport {
  send(to: Uint8Array, message: Uint8Array): void;
  broadcast(message: Uint8Array, except?: readonly Uint8Array[]): void;
  /** Whether earlier messages are still waiting for the line to this peer. */
  isCongested?(to: Uint8Array): boolean;
  onMessage(fn: (from: Uint8Array, message: Uint8Array) => void): void;
}

export interface ConsensusPorts {
  readonly backend: Backend;
  /** Node id and validator key (Ed25519). While the node is outside the set, it follows and never votes. */
  readonly identity: {
    readonly id: Uint8Array;
    readonly publicKey: Uint8Array;
    readonly secretKey: Uint8Array;
  };
  readonly chainId: Uint8Array;
  readonly clock: Clock;
  /** If omitted, the node keeps voting after a clock jump. */
  readonly clockGuard?: Pick<ClockGuard, 'isPaused' | 'compare'>;
  readonly journal: Pick<Journal, 'append' | 'sync' | 'replay' | 'rewrite' | 'bytes'>;
  /**
   * Set if the validator key has never been used, so that an empty journal does not indicate lost votes.
   * Defaults to false.
   */
  readonly isNewKey?: boolean;
  readonly transport: ConsensusTransport;
  /** Publishes a certified block by gossip. Without it, nodes that miss the votes rely on catch-up. */
  readonly publishBlock?: (message: Uint8Array) => Promise<void>;
  readonly application: ConsensusApplication;
  readonly logger: Logger;
  /** Timeout of round 0 in ms. Defaults to `ROUND_TIMEOUT_MS`. */
  readonly roundTimeoutMs?: number;
}

export interface PeerHead {
  readonly id: Uint8Array;
  readonly height: number;
  /** When the peer's last statement arrived, by this node's clock. */
  readonly seenAtMs: number;
  /** The peer reports that it is abstaining because it may have lost votes. */
  readonly isSilent: boolean;
  /** The peer reports that it is abstaining because its clock has jumped. */
  readonly isPaused: boolean;
  /** How far the peer's clock is ahead of this node's; undefined without a fresh statement. */
  readonly aheadMs: number | undefined;
}

export interface DriverStatus {
  /** Committed height. */
  readonly height: number;
  /** Term, round within the term, and phase of the height being decided. */
  readonly term: number;
  readonly round: number;
  readonly phase: 'idle' | 'proposing' | 'preparing' | 'committing' | 'deciding';
  /** The network is known to be ahead, so the node fetches blocks and signs nothing. */
  readonly syncing: boolean;
  /** The node signs nothing at present, for example because it is behind or may have lost votes. */
  readonly abstains: boolean;
  /**
   * Whether the node may have lost votes, and is waiting for the network to pass the heights at which it may
   * have cast them.
   */
  readonly recalls: boolean;
  /** Id of the vote journal; undefined before the start. */
  readonly journal: Uint8Array | undefined;
  /** Time since the last commit or the start, counted by timers so that a change of the clock does not affect it. */
  readonly sinceCommitMs: number;
  /** How far the other clocks are ahead of this node's; 0 if fewer than two peers have reported. */
  readonly othersAheadMs: number;
  readonly lastSeen: readonly PeerHead[];
}

export interface HeadFreshness {
  /**
   * The number of validators, including this one, that have reported within 5 s and are not ahead of this
   * node.
   */
  readonly statements: number;
  /** The highest height that any of these validators reported. */
  readonly newest: number;
}

/** The next block that can still take a transaction. */
export interface OpenBlock {
  readonly height: number;
  /** The id of the block's proposer. */
  readonly proposer: Uint8Array;
  /**
   * False while the previous block is still in its prepare phase, during which more transactions may arrive.
   */
  readonly isNear: boolean;
}

export interface ConsensusDriver {
  /**
   * Replays the journal and starts the driver. Rejects with `journal-foreign` or with the journal's own
   * error.
   */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** Signals that there is new work. `from` is the member that forwarded it. */
  notifyWork(from?: Uint8Array): void;
  /** Validates a gossiped block, applies it if it is new, and returns whether to forward it. */
  receiveGossip(from: Uint8Array, message: Uint8Array): GossipVerdict;
  status(): DriverStatus;
  freshness(): HeadFreshness;
  /** Undefined if this node cannot tell, because it is behind or a round has failed. */
  openBlock(): OpenBlock | undefined;
  /** Called when this node votes to commit a block, shortly before the next block is built. */
  onLock(listener: (block: Block) => void): void;
  onCommit(listener: (block: Block, certificate: CommitCertificate) => void): void;
  /** `evidence` is encoded as in a block (see `decodeEvidence`), and `validator` is the accused node's id. */
  onEvidence(listener: (evidence: Uint8Array, validator: Uint8Array) => void): void;
  /** Called once, when a second certified block is seen at one height. */
  onFork(listener: (fork: Fork) => void): void;
  /**
   * Resolves with the cause if the driver has to stop, as after a failed disk sync or a block that does not
   * apply.
   */
  readonly failure: Promise<unknown>;
}
