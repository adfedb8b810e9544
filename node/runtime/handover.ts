import { equalBytes } from '#crypto';
import type { Clock } from './clock.ts';
import type { OpenBlock } from './consensus-ports.ts';
import type { Mempool } from './mempool.ts';
import { decodeBatch, encodeBatch, takeBatch } from './transaction-batch.ts';

/**
 * What no block has taken after one to two of these goes to everybody: its proposer may be down, or keep it out. Well below
 * the timer of a round, which runs only where something is known to wait.
 */
export const HANDOVER_PATIENCE_MS = 200;

export interface HandoverInit {
  readonly self: Uint8Array;
  readonly mempool: Mempool;
  readonly clock: Clock;
  readonly link: { reaches(node: Uint8Array): boolean; send(to: Uint8Array, bytes: Uint8Array): void };
  openBlock(): OpenBlock | undefined;
  /** The id of a transaction in a block. */
  hashOf(wire: Uint8Array): Uint8Array;
  /** Tells every member of these. */
  spread(wires: Uint8Array[]): void;
  notifyWork(): void;
}

interface Waiting {
  readonly hash: Uint8Array;
  readonly wire: Uint8Array;
}

/**
 * Brings what is submitted here to the proposer of the next block alone, in one message for each block. The other members
 * see a transaction first in its block, and judge it once: telling all of each costs more than agreeing on it.
 */
export class Handover {
  readonly #init: HandoverInit;
  /** Submitted here, and known to no more than some proposers. */
  #own: Waiting[] = [];
  /** Hashes of what others handed to this node. */
  #taken: Uint8Array[] = [];
  /** Of both, what was there when the timer was set. */
  #old = { own: new Set<Waiting>(), taken: 0 };
  /** The transactions of the block that is being decided. */
  #proposed: readonly Uint8Array[] = [];
  /** The newest height whose proposer was sent something. */
  #height = 0;
  #cancel: (() => void) | undefined;

  constructor(init: HandoverInit) {
    this.#init = init;
  }

  stop(): void {
    this.#cancel?.();
    // No timer is set any more.
    this.#cancel = () => undefined;
  }

  /** A transaction that has just entered the mempool here. */
  add(hash: Uint8Array, wire: Uint8Array): void {
    this.#own.push({ hash, wire });
    this.#watch();
    this.#send();
  }

  /** Whether these very bytes are still on their way to a proposer. */
  holds(wire: Uint8Array): boolean {
    return this.#own.some((waiting) => waiting.wire === wire);
  }

  /** A block with these transactions is nearly decided. */
  locked(transactions: readonly Uint8Array[]): void {
    this.#proposed = transactions;
    this.#send();
  }

  committed(): void {
    this.#proposed = [];
    this.#own = this.#own.filter(({ hash }) => this.#init.mempool.has(hash));
    this.#send();
  }

  /** What another member hands to this one. It goes no further from here. */
  receive(bytes: Uint8Array): void {
    const before = this.#taken.length;
    for (const wire of decodeBatch(bytes)?.transactions ?? []) {
      const admission = this.#init.mempool.admit(wire, false);
      if (admission.kind === 'new') this.#taken.push(admission.hash);
      // No member that keeps the rules sends such: the rest is not worth its signatures.
      else if (admission.kind === 'malformed') break;
      else if (admission.kind === 'refused' && admission.refusal.code === 'signature-invalid') break;
    }
    if (this.#taken.length === before) return;
    this.#watch();
    this.#init.notifyWork();
  }

  #send(): void {
    if (this.#own.length === 0) return;
    const { self, link } = this.#init;
    const open = this.#init.openBlock();
    if (open === undefined) return this.#spread(this.#own.splice(0));
    if (!open.isNear || open.height <= this.#height || equalBytes(open.proposer, self)) return;
    // An earlier release, or one that is away: then all have to know that something waits, and end its round.
    if (!link.reaches(open.proposer)) return this.#spread(this.#own.splice(0));
    // By identity: should the block have another copy of one, that is sent in vain.
    const proposed = new Set(this.#proposed.map((wire) => this.#init.hashOf(wire)));
    const queue = this.#own.filter(({ hash }) => !proposed.has(hash)).map(({ wire }) => wire);
    if (queue.length > 0) this.#height = open.height;
    while (queue.length > 0)
      link.send(open.proposer, encodeBatch({ transactions: takeBatch(queue), isEverywhere: false }));
  }

  #spread(waiting: readonly Waiting[]): void {
    const left = waiting.filter(({ hash }) => this.#init.mempool.has(hash));
    if (left.length > 0) this.#init.spread(left.map(({ wire }) => wire));
  }

  #watch(): void {
    if (this.#cancel !== undefined || this.#own.length + this.#taken.length === 0) return;
    this.#old = { own: new Set(this.#own), taken: this.#taken.length };
    this.#cancel = this.#init.clock.setTimeout(() => this.#giveUp(), HANDOVER_PATIENCE_MS);
  }

  /** What a block of others has outdated meanwhile would wait for this node's own turn, and be its reason to end rounds. */
  #giveUp(): void {
    const { mempool } = this.#init;
    const { own, taken } = this.#old;
    for (const hash of this.#taken.splice(0, taken)) mempool.recheck(hash);
    const late = this.#own.filter((waiting) => own.has(waiting) && mempool.recheck(waiting.hash));
    this.#own = this.#own.filter((waiting) => !own.has(waiting));
    this.#spread(late);
    this.#cancel = undefined;
    this.#watch();
  }
}
