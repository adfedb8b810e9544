import { compareBytes } from '#crypto';
import type { PeerInventory } from './peer-inventory.ts';
import type { LocalInventory } from './local-inventory.ts';
import { maskBefore, WORD_RECORDS } from './record-bitmap.ts';

/** Maximum records that a node repairs before it counts again. */
const WORK_MAX = 1024;
/**
 * The number of consecutive records assigned to the same holder. They mostly belong to one patient, so they
 * can be copied in one request.
 */
const RUN = 64;
/** Responsibility for a record rotates this often, so a holder that does nothing only delays the repair. */
const TURN_MS = 60_000;

/** The state of replication, in numbers of records. */
export interface ReplicaCounts {
  /** Records with too few copies. */
  readonly short: number;
  /**
   * The subset of `short` that no reachable institution holds, while some institutions have not been asked.
   */
  readonly away: number;
  /** The subset of `short` that no institution holds, after all of them were asked. */
  readonly lost: number;
  /** Records outside `short` that rely on copies which no reachable member has reported. */
  readonly assumed: number;
}

/** A record to be copied by this node, and how many copies it lacks. */
export interface UnderReplicatedRecord {
  readonly number: number;
  readonly lacks: number;
}

export interface ReplicaCensusInit {
  readonly self: Uint8Array;
  readonly own: Pick<LocalInventory, 'held' | 'gone'>;
  readonly others: readonly PeerInventory[];
  /** The reachable members that accept copies. */
  readonly accepting: readonly PeerInventory[];
  readonly isInReach: (member: PeerInventory) => boolean;
  readonly copies: number;
  readonly awayMs: number;
  readonly nowMs: number;
}

/** Counts copies section by section, and finds the records that this node must copy. */
export class ReplicaCensus {
  readonly work: UnderReplicatedRecord[] = [];
  readonly #init: ReplicaCensusInit;
  readonly #reachable: readonly PeerInventory[];
  #underReplicated = 0;
  #away = 0;
  #lost = 0;
  #assumed = 0;

  constructor(init: ReplicaCensusInit) {
    this.#init = init;
    this.#reachable = init.others.filter(init.isInReach);
  }

  get result(): ReplicaCounts {
    return { short: this.#underReplicated, away: this.#away, lost: this.#lost, assumed: this.#assumed };
  }

  /**
   * Counts copies one word at a time, which is fast even for a hundred million records. `first` must be
   * word-aligned.
   */
  count(first: number, to: number): void {
    const { own, others, accepting, copies, nowMs, awayMs } = this.#init;
    // `moreThan[i]` has a bit for each record in the word that has more than i copies.
    const moreThan = new Int32Array(copies);
    const reported = new Int32Array(copies);
    for (let from = first; from < to; from += WORD_RECORDS) {
      const held = own.held.word(from);
      moreThan[0] = reported[0] = held;
      for (let i = 1; i < copies; i += 1) moreThan[i] = reported[i] = 0;
      for (const member of this.#reachable) add(reported, member.holding(from));
      for (const member of others) add(moreThan, member.counted(from, nowMs, awayMs));
      const living = maskBefore(to, from) & ~own.gone.word(from);
      const short = living & ~(moreThan[copies - 1] ?? 0);
      this.#assumed += countOf(living & ~short & ~(reported[copies - 1] ?? 0));
      if (short === 0) continue;
      this.#underReplicated += countOf(short);
      this.#find(from, short & ~held);
      // Records that nobody can take would fill the queue in every round.
      let wanted = 0;
      for (const member of accepting) wanted |= short & held & member.lacking(from);
      if (wanted === 0) continue;
      for (let i = 0; i < WORD_RECORDS && this.work.length < WORK_MAX; i += 1) {
        if (((wanted >>> i) & 1) === 0) continue;
        this.#consider(from + i, moreThan.filter((word) => ((word >>> i) & 1) === 0).length);
      }
    }
  }

  /** Queues a record if it is this node's turn among the reachable holders. */
  #consider(number: number, lacks: number): void {
    const { self, nowMs } = this.#init;
    const holders = [self, ...this.#reachable.filter((one) => one.holds(number)).map(({ id }) => id)];
    const turn = Math.floor(number / RUN) + Math.floor(nowMs / TURN_MS);
    if (holders.toSorted(compareBytes)[turn % holders.length] === self) this.work.push({ number, lacks });
  }

  #find(from: number, missing: number): void {
    const { others } = this.#init;
    let [unheld, asked] = [missing, this.#reachable.length === others.length ? -1 : 0];
    for (const member of this.#reachable) {
      unheld &= ~member.holding(from);
      asked &= maskBefore(member.through, from);
    }
    this.#lost += countOf(unheld & asked);
    this.#away += countOf(unheld & ~asked);
  }
}

/** Adds one copy of each record in `word`. */
function add(moreThan: Int32Array, word: number): void {
  for (let i = moreThan.length - 1; i >= 0; i -= 1)
    moreThan[i] = (moreThan[i] ?? 0) | (i === 0 ? word : word & (moreThan[i - 1] ?? 0));
}

/** Counts the set bits (Warren, Hacker's Delight, 5-1). */
function countOf(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
