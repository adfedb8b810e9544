import { BoundedMap } from '#base';
import { ROUNDS_PER_TERM, termOf } from '../block.ts';
import { Ballots } from './ballots.ts';
import { heightOf } from './verify.ts';
import type { BlockHash, JournalRecord, Lock, Message, PrePrepare, Proposal, Vote } from './message.ts';
import type { CoreStatus } from './effect.ts';
import type { Rules } from './rules.ts';

/** Number of validated blocks that are kept even after their proposal was evicted. */
const VALIDATED_KEPT_MAX = 8;

/** A node's state for the height that it is deciding. It is discarded when the height is committed. */
export class Height<B> {
  readonly height: number;
  readonly ballots: Ballots<B>;
  /** Only messages of this term count. */
  readonly term: number;
  round: number;
  /** Set at the first sign that there is something to decide. Timers run only while it is set. */
  active = false;
  work = false;
  /** Set once a quorum has decided, while the block is being written to disk. */
  deciding = false;
  /** The justified proposal of the current round. */
  accepted: PrePrepare<B> | undefined;
  lock: Lock<B> | undefined;
  /** The block built for `round`, kept until it is proposed. */
  built: { readonly round: number; readonly block: Proposal<B> } | undefined;
  /** The round for which a build was requested. Only one runs at a time. */
  building = -1;
  /** The last round for which the timer was started. */
  armed = -1;
  readonly missing = new Set<BlockHash>();
  readonly accused = new Set<number>();
  /** Own votes by kind and round; null between `sign` and `signed`. */
  readonly #casts = new Map<string, Message<B> | null>();
  readonly #validated = new BoundedMap<BlockHash, Proposal<B>>(VALIDATED_KEPT_MAX);
  readonly #fetched = new Map<BlockHash, Proposal<B>>();

  constructor(height: number, rules: Rules, term = 0) {
    this.height = height;
    this.term = term;
    this.round = term * ROUNDS_PER_TERM;
    this.ballots = new Ballots((kind) => rules.kept.current[kind]);
  }

  /**
   * Restores this node's votes and lock from the journal. It resumes in the highest round in which it voted, never a
   * lower one.
   */
  restore(records: Iterable<JournalRecord<B>>): void {
    for (const record of records) {
      const { round } = record.kind === 'lock' ? record.lock : record.message.vote;
      if (heightOf(record) !== this.height || termOf(round) !== this.term) continue;
      if (record.kind === 'lock') {
        if (round >= (this.lock?.round ?? 0)) this.lock = record.lock;
      } else {
        this.#casts.set(castKey(record.message.vote), record.message);
        this.ballots.put(record.message);
      }
      this.round = Math.max(this.round, round);
      this.active = true;
    }
  }

  status(): Omit<CoreStatus, 'buffered' | 'abstains'> {
    const { height, round, accepted, lock } = this;
    const committing = lock?.round === round && this.hasCast({ kind: 'commit', round });
    const voting = committing ? 'committing' : accepted === undefined ? 'proposing' : 'preparing';
    const phase = this.deciding ? 'deciding' : this.active ? voting : 'idle';
    return { height, round, phase, lockedRound: lock?.round ?? null };
  }

  /** Whether a timer for this height and round is still current. */
  isNow(at: { readonly height: number; readonly round: number }): boolean {
    return at.height === this.height && at.round === this.round;
  }

  hasCast(vote: Pick<Vote, 'kind' | 'round'>): boolean {
    return this.#casts.has(castKey(vote));
  }

  /** The stored message of a kind and round, once it is signed. */
  castAt(kind: Vote['kind'], round: number): Message<B> | undefined {
    return this.#casts.get(castKey({ kind, round })) ?? undefined;
  }

  markCast(vote: Vote, message: Message<B> | null): void {
    this.#casts.set(castKey(vote), message);
  }

  /** This node's messages to resend: all from the current round, and its last commit from an earlier round. */
  repeated(): Message<B>[] {
    const found: Message<B>[] = [];
    let lastCommit: Message<B> | undefined;
    for (const message of this.#casts.values()) {
      if (message === null) continue;
      if (message.vote.round === this.round) found.push(message);
      else if (message.kind === 'commit' && message.vote.round > (lastCommit?.vote.round ?? -1))
        lastCommit = message;
    }
    return lastCommit === undefined ? found : [...found, lastCommit];
  }

  isValid(hash: BlockHash): boolean {
    return this.#validated.has(hash);
  }

  markValid(block: Proposal<B>): void {
    this.#validated.set(block.hash, block);
  }

  /** Stores a fetched block if it was requested. */
  fetched(block: Proposal<B>): boolean {
    if (!this.missing.delete(block.hash)) return false;
    this.#fetched.set(block.hash, block);
    return true;
  }

  /** Looks up a block by hash among all the blocks that this node holds for the height. */
  bodyOf(hash: BlockHash): Proposal<B> | undefined {
    if (this.accepted?.block.hash === hash) return this.accepted.block;
    if (this.lock?.block.hash === hash) return this.lock.block;
    const cached = this.#validated.get(hash) ?? this.#fetched.get(hash);
    if (cached !== undefined) return cached;
    for (const message of this.ballots.all()) {
      if (message.kind === 'pre-prepare' && message.block.hash === hash) return message.block;
      if (message.kind === 'round-change' && message.block?.hash === hash) return message.block;
    }
    return undefined;
  }
}

function castKey(vote: Pick<Vote, 'kind' | 'round'>): string {
  return `${vote.kind}/${vote.round}`;
}
