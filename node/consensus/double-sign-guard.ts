import { equalBytes } from '#crypto';
import { quorum, termOf } from '#consensus';
import type { BlockBody, JournalRecord, SignedVote } from '#consensus/pbft';
import type { HeadStatements } from './head-statements.ts';
import type { VoteJournal } from './vote-journal.ts';
import type { ConsensusPorts, RestartApproval } from './ports.ts';
import type { ValidatorIndex } from './validator-index.ts';

/**
 * After its start a node listens for so many ticks in which it hears a quorum before it signs: time for the others to
 * repeat what it said before it went down. Nothing can be decided without a quorum in reach, so nothing is held up.
 */
const LISTENING_TICKS = 2;

export interface DoubleSignGuardInit {
  readonly ports: ConsensusPorts;
  readonly validatorIndex: ValidatorIndex;
  readonly heads: HeadStatements;
  readonly votes: VoteJournal;
}

/**
 * What this node may have signed and no longer knows, and so the heights at which it stays silent: its journal is gone,
 * its ledger is older than its journal, or a peer shows a vote of its own that the journal does not hold, because the
 * whole data directory is an old copy, or a second process signs with the same key.
 */
export class DoubleSignGuard {
  readonly #init: DoubleSignGuardInit;
  #silentThrough: number | 'unknown' = 0;
  #toRemember: number | undefined;
  #listened = 0;
  /** Validators that have shown the block which the joined restart would abandon. */
  readonly #overtakers = new Set<number>();

  constructor(init: DoubleSignGuardInit) {
    this.#init = init;
  }

  /** Own votes and locks of the height after the head. Throws what `VoteJournal.open` throws. */
  async open(): Promise<readonly JournalRecord<BlockBody>[]> {
    const { records, silentThrough } = await this.#init.votes.open();
    this.#silentThrough = silentThrough;
    return records;
  }

  tick(): void {
    if (this.#init.heads.heard().length >= this.#needed()) this.#listened++;
  }

  /** Must this node sign nothing for the height after its head? */
  isSilent(): boolean {
    const { height } = this.#init.ports.application.head();
    if (this.#needed() > 0 && this.#listened < LISTENING_TICKS) return true;
    if (this.#silentThrough === 'unknown') this.#learn(height);
    return this.silentThrough() !== undefined;
  }

  /** Up to which height this node signs nothing because it may have done so before; undefined while it may sign. */
  silentThrough(): number | 'unknown' | undefined {
    if (this.#silentThrough === 'unknown') return 'unknown';
    return this.#init.ports.application.head().height < this.#silentThrough ? this.#silentThrough : undefined;
  }

  /** Whether others must not take their bound from this node's head. A pending restart says nothing about the old term. */
  hasLostVotes(): boolean {
    return this.silentThrough() !== undefined || this.#init.votes.isRestartPending;
  }

  /** A peer repeats a vote that carries this node's signature. True when the node did not know of it. */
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
   * Joins the restart that the members agreed on, and says whether it was new. A silent node votes again only if its own
   * administrator approved since the journal was created; otherwise it may have voted in that very term and lost it.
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
   * Notes that a peer has a block of the old term right after this node's head. Such a validator never joins this restart.
   * @returns whether the others are too few for a quorum, so that the restart has failed
   */
  overtakenBy(peer: number): boolean {
    const { ports, validatorIndex, votes } = this.#init;
    if (!votes.mayLeaveRestart || validatorIndex.indexAt(ports.application.head().height + 1, peer) < 0)
      return false;
    const { length: n } = validatorIndex.present();
    return this.#overtakers.add(peer).size > n - quorum(n);
  }

  /** Leaves a failed restart, unless this node has voted to commit meanwhile, and says whether it did. */
  async leaveRestart(): Promise<boolean> {
    const { ports, votes } = this.#init;
    if (!votes.mayLeaveRestart) return false;
    await votes.leaveRestart();
    this.#silentThrough = 'unknown';
    this.#toRemember = undefined;
    ports.logger.warn({ height: ports.application.head().height }, 'restart-overtaken');
    return true;
  }

  /** Is the signer of this vote, at its height, this node? */
  isOwn({ height, validator }: Pick<SignedVote, 'height' | 'validator'>): boolean {
    const { ports, validatorIndex } = this.#init;
    const id = validatorIndex.setAt(height)?.[validator]?.id;
    return id !== undefined && equalBytes(id, ports.identity.id);
  }

  get hasNews(): boolean {
    return this.#toRemember !== undefined;
  }

  /** Brings to disk until when this node stays silent, should it restart before. */
  async remember(): Promise<void> {
    const through = this.#toRemember;
    this.#toRemember = undefined;
    if (through !== undefined) await this.#init.votes.staySilentThrough(through);
  }

  #needed(): number {
    return quorum(this.#init.validatorIndex.present().length) - 1;
  }

  /**
   * Sets the bound once this node has caught up with enough validators that remember their votes. One of them signed the
   * newest certified block, and is at most one behind it, so this node may have voted up to two above its head. Silent
   * validators prove nothing: they may all be restored from old backups. Where nobody has a block, the network is new.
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
