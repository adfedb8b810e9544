import { equalBytes } from '#crypto';
import { quorum, termOf } from '#consensus';
import type { BlockBody, JournalRecord, SignedVote } from '#consensus/pbft';
import type { HeadStatements } from './head-statements.ts';
import type { VoteJournal } from './vote-journal.ts';
import type { ConsensusPorts, RestartApproval } from './ports.ts';
import type { ValidatorIndex } from './validator-index.ts';

/**
 * The number of ticks for which a node must be in contact with a quorum after start-up, before it signs
 * anything. This gives the other validators time to resend the votes that it cast before it went down.
 * Without a quorum the wait costs nothing, since no block can be decided anyway.
 */
const LISTENING_TICKS = 2;

export interface DoubleSignGuardInit {
  readonly ports: ConsensusPorts;
  readonly validatorIndex: ValidatorIndex;
  readonly heads: HeadStatements;
  readonly votes: VoteJournal;
}

/**
 * Stops the node from voting at heights where it may have cast votes that it no longer has a record of. That
 * can happen when its journal is lost, or its ledger is older than its journal. The guard also detects a peer
 * resending one of this node's votes that the journal lacks. That means the whole data directory is an old
 * copy, or a second process is signing with the same key.
 */
export class DoubleSignGuard {
  readonly #init: DoubleSignGuardInit;
  #silentThrough: number | 'unknown' = 0;
  #toRemember: number | undefined;
  #listened = 0;
  /** Validators that already have a block at the height that the pending restart would decide again. */
  readonly #overtakers = new Set<number>();

  constructor(init: DoubleSignGuardInit) {
    this.#init = init;
  }

  /** Returns this node's votes and locks above the head. Throws what `VoteJournal.open` throws. */
  async open(): Promise<readonly JournalRecord<BlockBody>[]> {
    const { records, silentThrough } = await this.#init.votes.open();
    this.#silentThrough = silentThrough;
    return records;
  }

  tick(): void {
    if (this.#init.heads.heard().length >= this.#needed()) this.#listened++;
  }

  /** Whether this node must not sign anything for the next height. */
  isSilent(): boolean {
    const { height } = this.#init.ports.application.head();
    if (this.#needed() > 0 && this.#listened < LISTENING_TICKS) return true;
    if (this.#silentThrough === 'unknown') this.#learn(height);
    return this.silentThrough() !== undefined;
  }

  /**
   * The height through which this node must not sign, because it may already have; undefined if it may sign.
   */
  silentThrough(): number | 'unknown' | undefined {
    if (this.#silentThrough === 'unknown') return 'unknown';
    return this.#init.ports.application.head().height < this.#silentThrough ? this.#silentThrough : undefined;
  }

  /**
   * Whether other nodes must ignore this node's head when they compute how long to abstain. This is also true
   * during a pending restart, because its head then says nothing about the old term.
   */
  hasLostVotes(): boolean {
    return this.silentThrough() !== undefined || this.#init.votes.isRestartPending;
  }

  /**
   * Handles one of this node's own votes that a peer has resent. Returns true if the journal has no record of
   * it.
   */
  recalled({ height, ...vote }: SignedVote): boolean {
    const { ports, votes } = this.#init;
    // Votes of an earlier term cannot conflict with anything that this node signs from now on.
    if (termOf(vote.round) < votes.term()) return false;
    const known = this.#silentThrough === 'unknown' || height <= this.#silentThrough;
    if (known || height <= ports.application.head().height || votes.remembers({ height, ...vote }))
      return false;
    this.#stay(height);
    ports.logger.error({ through: height }, 'own-vote-forgotten-not-voting');
    return true;
  }

  /**
   * Joins the restart that the members agreed on, and returns whether it was new. A silent node votes again
   * only if its own administrator approved after the journal was created. Otherwise it may have voted in that
   * same term and lost the vote.
   */
  async joinRestart(approvals: readonly RestartApproval[]): Promise<boolean> {
    const { ports, votes } = this.#init;
    const term = approvals[0]?.term ?? 0;
    if (term <= votes.highestTerm()) return false;
    const isApprovedHere = approvals.some(
      ({ institution, journal }) =>
        equalBytes(institution, ports.identity.id) && votes.id !== undefined && equalBytes(journal, votes.id),
    );
    this.#overtakers.clear();
    await votes.joinRestart(term, isApprovedHere);
    if (isApprovedHere) {
      this.#silentThrough = 0;
      this.#toRemember = undefined;
    }
    ports.logger.warn({ term, height: ports.application.head().height }, 'network-restarted');
    return true;
  }

  /**
   * Records that a peer has a block of the old term directly after this node's head. Such a validator never
   * joins this restart.
   * @returns whether the remaining validators are too few for a quorum, which means that the restart has
   * failed
   */
  overtakenBy(peer: number): boolean {
    const { ports, validatorIndex, votes } = this.#init;
    if (!votes.mayLeaveRestart || validatorIndex.indexAt(ports.application.head().height + 1, peer) < 0)
      return false;
    const { length: n } = validatorIndex.present();
    return this.#overtakers.add(peer).size > n - quorum(n);
  }

  /** Leaves a failed restart, unless this node has since voted to commit. Returns whether it left. */
  async leaveRestart(): Promise<boolean> {
    const { ports, votes } = this.#init;
    if (!votes.mayLeaveRestart) return false;
    await votes.leaveRestart();
    this.#silentThrough = 'unknown';
    this.#toRemember = undefined;
    ports.logger.warn({ height: ports.application.head().height }, 'restart-overtaken');
    return true;
  }

  /** Whether this node is the vote's signer. */
  isOwn({ height, validator }: Pick<SignedVote, 'height' | 'validator'>): boolean {
    const { ports, validatorIndex } = this.#init;
    const id = validatorIndex.setAt(height)?.[validator]?.id;
    return id !== undefined && equalBytes(id, ports.identity.id);
  }

  get hasNews(): boolean {
    return this.#toRemember !== undefined;
  }

  /** Saves the height through which this node stays silent, in case it restarts before then. */
  async remember(): Promise<void> {
    const through = this.#toRemember;
    this.#toRemember = undefined;
    if (through !== undefined) await this.#init.votes.staySilentThrough(through);
  }

  #needed(): number {
    return quorum(this.#init.validatorIndex.present().length) - 1;
  }

  /**
   * Sets the height through which this node abstains, once it has caught up with enough validators that still
   * have their votes. One of those validators signed the newest certified block and is at most one block
   * behind it, so this node may have voted up to two heights above its head. Silent validators do not count,
   * since they may all have been restored from old backups. If no validator has a block, the network is new
   * and there is no need to abstain.
   */
  #learn(height: number): void {
    const { ports, heads, validatorIndex } = this.#init;
    const reached = heads.heard().filter((peer) => peer.height <= height);
    const isNew = height === 0 && reached.length === validatorIndex.present().length - 1;
    if (!isNew && reached.filter(({ isSilent }) => !isSilent).length < this.#needed()) return;
    this.#stay(height === 0 ? 0 : height + 2);
    if (height > 0) ports.logger.warn({ through: height + 2 }, 'journal-lost-not-voting');
  }

  #stay(through: number): void {
    this.#silentThrough = through;
    this.#toRemember = through;
  }
}
