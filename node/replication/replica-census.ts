import { compareBytes } from '#crypto';
import type { PeerInventory } from './peer-inventory.ts';
import type { LocalInventory } from './local-inventory.ts';
import { maskBefore, WORD_RECORDS } from './record-bitmap.ts';

/** Records whose copies one node makes before all are counted again. */
const WORK_MAX = 1024;
/** Neighbours in the chain are mostly of one patient and go together: one holder sees to so many of them. */
const RUN = 64;
/** After this time another of the holders sees to a record: one that does not only delays. */
const TURN_MS = 60_000;

/** How the records are held, in numbers of records. */
export interface ReplicaCounts {
  /** With fewer copies than there are to be. */
  readonly short: number;
  /** Of these: held by no institution in reach, while some are away. */
  readonly away: number;
  /** Of these: held by nobody, and every institution was asked. */
  readonly lost: number;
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
  readonly isInReach: (member: PeerInventory) => boolean;
  readonly copies: number;
  readonly awayMs: number;
  readonly nowMs: number;
}

/** Counts copies, section after section, and finds what this node has to copy. */
export class ReplicaCensus {
  readonly work: UnderReplicatedRecord[] = [];
  readonly #init: ReplicaCensusInit;
  readonly #near: readonly PeerInventory[];
  #short = 0;
  #away = 0;
  #lost = 0;

  constructor(init: ReplicaCensusInit) {
    this.#init = init;
    this.#near = init.others.filter(init.isInReach);
  }

  get result(): ReplicaCounts {
    return { short: this.#short, away: this.#away, lost: this.#lost };
  }

  /** A word of records at a time, so that a hundred million take a moment. `first` is where a word begins. */
  count(first: number, to: number): void {
    const { own, others, copies, nowMs, awayMs } = this.#init;
    // The records of a word with more than so many copies.
    const moreThan = new Int32Array(copies);
    for (let from = first; from < to; from += WORD_RECORDS) {
      const held = own.held.word(from);
      moreThan[0] = held;
      for (let i = 1; i < copies; i += 1) moreThan[i] = 0;
      for (const member of others) add(moreThan, member.counted(from, nowMs, awayMs));
      const short = maskBefore(to, from) & ~own.gone.word(from) & ~(moreThan[copies - 1] ?? 0);
      if (short === 0) continue;
      this.#short += countOf(short);
      this.#find(from, short & ~held);
      for (let i = 0; i < WORD_RECORDS && this.work.length < WORK_MAX; i += 1) {
        if ((((short & held) >>> i) & 1) === 0) continue;
        this.#consider(from + i, moreThan.filter((word) => ((word >>> i) & 1) === 0).length);
      }
    }
  }

  /** Each record falls to one of its holders in reach, by turns. */
  #consider(number: number, lacks: number): void {
    const { self, nowMs } = this.#init;
    const holders = [self, ...this.#near.filter((one) => one.holds(number)).map(({ id }) => id)];
    const turn = Math.floor(number / RUN) + Math.floor(nowMs / TURN_MS);
    if (holders.toSorted(compareBytes)[turn % holders.length] === self) this.work.push({ number, lacks });
  }

  #find(from: number, lacking: number): void {
    const { others } = this.#init;
    let [unheld, asked] = [lacking, this.#near.length === others.length ? -1 : 0];
    for (const member of this.#near) {
      unheld &= ~member.holding(from);
      asked &= maskBefore(member.through, from);
    }
    this.#lost += countOf(unheld & asked);
    this.#away += countOf(unheld & ~asked);
  }
}

/** One copy more of each record in `word`. */
function add(moreThan: Int32Array, word: number): void {
  for (let i = moreThan.length - 1; i >= 0; i -= 1)
    moreThan[i] = (moreThan[i] ?? 0) | (i === 0 ? word : word & (moreThan[i - 1] ?? 0));
}

/** How many records a word has (Warren, Hacker's Delight, 5-1). */
function countOf(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const fours = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((fours + (fours >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}
