import { equalBytes } from '#crypto';
import type { Clock } from '../runtime/clock.ts';
import type { OpenBlock } from '../consensus/ports.ts';
import type { Mempool } from './mempool.ts';
import { decodeBatch, encodeBatch, takeBatch } from './transaction-batch.ts';

/**
 * When no block is made for one to two of these, what waits goes to everybody: the proposer may be down, or keep it out. Well
 * below the timer of a round, which runs only where something is known to wait.
 */
export const FORWARD_TIMEOUT_MS = 200;
/** So does what more proposers than this were given: it waits for an earlier one of its sender, or the blocks are full. */
export const FORWARD_ATTEMPTS_MAX = 3;

/** While a block waits for more, its proposer is sent what has come in so long a time. */
export const FORWARD_INTERVAL_MS = 4;

export interface TransactionForwarderInit {
  readonly self: Uint8Array;
  readonly mempool: Mempool;
  readonly clock: Clock;
  readonly link: { reaches(node: Uint8Array): boolean; send(to: Uint8Array, bytes: Uint8Array): void };
  openBlock(): OpenBlock | undefined;
  /** Whether the next block is waiting for more transactions; see `BatchLinger`. */
  isLingering(): boolean;
  /** The id of a transaction in a block. */
  hashOf(wire: Uint8Array): Uint8Array;
  /** Tells every member of these. */
  spread(wires: Uint8Array[]): void;
  /** `from` is the member at which somebody waits for it. */
  notifyWork(from?: Uint8Array): void;
}

interface Waiting {
  readonly hash: Uint8Array;
  readonly wire: Uint8Array;
  /** How many proposers were given it. */
  times: number;
  /** The height of the last of them. */
  height: number;
}

/**
 * Brings what is submitted here to the proposer of the next block alone, in one message unless that block waits for more. The
 * other members see a transaction first in its block, and judge it once: telling all of each costs more than agreeing on it.
 */
export class TransactionForwarder {
  readonly #init: TransactionForwarderInit;
  /** Submitted here, and known to no more than some proposers. */
  #own: Waiting[] = [];
  /** Hashes of what others handed to this node. */
  #taken: Uint8Array[] = [];
  /** A block was committed since the timer was set. */
  #isMoving = false;
  /** The transactions of the block that is being decided. */
  #proposed: readonly Uint8Array[] = [];
  /** The newest height whose proposer was sent something. */
  #height = 0;
  #cancel: (() => void) | undefined;
  #cancelAgain: (() => void) | undefined;

  constructor(init: TransactionForwarderInit) {
    this.#init = init;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancelAgain?.();
    // No timer is set any more.
    this.#cancel = this.#cancelAgain = () => undefined;
  }

  /** A transaction that has just entered the mempool here. */
  add(hash: Uint8Array, wire: Uint8Array): void {
    this.#own.push({ hash, wire, times: 0, height: 0 });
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
    const { mempool } = this.#init;
    this.#proposed = [];
    this.#isMoving = true;
    this.#taken = this.#taken.filter((hash) => mempool.has(hash));
    const left = this.#own.filter(({ hash }) => mempool.has(hash));
    this.#own = left.filter(({ times }) => times <= FORWARD_ATTEMPTS_MAX);
    this.#spread(left.filter(({ times }) => times > FORWARD_ATTEMPTS_MAX));
    this.#send();
  }

  /** What another member hands to this one. It goes no further from here. */
  receive(bytes: Uint8Array, from?: Uint8Array): void {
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
    this.#init.notifyWork(from);
  }

  #send(isAgain = false): void {
    if (this.#own.length === 0) return;
    const { self, link } = this.#init;
    const open = this.#init.openBlock();
    if (open === undefined) return this.#spread(this.#own.splice(0));
    if (!open.isNear || equalBytes(open.proposer, self)) return;
    if (open.height <= this.#height && !isAgain) return this.#sendLater();
    // An earlier release, or one that is away: then all have to know that something waits, and end its round.
    if (!link.reaches(open.proposer)) return this.#spread(this.#own.splice(0));
    // By identity: should the block have another copy of one, that is sent in vain.
    const proposed = new Set(this.#proposed.map((wire) => this.#init.hashOf(wire)));
    const due = this.#own.filter(({ hash, height }) => height < open.height && !proposed.has(hash));
    for (const waiting of due) [waiting.times, waiting.height] = [waiting.times + 1, open.height];
    const queue = due.map(({ wire }) => wire);
    if (queue.length > 0) this.#height = open.height;
    while (queue.length > 0)
      link.send(open.proposer, encodeBatch({ transactions: takeBatch(queue), isEverywhere: false }));
  }

  #sendLater(): void {
    if (this.#cancelAgain !== undefined || !this.#init.isLingering()) return;
    this.#cancelAgain = this.#init.clock.setTimeout(() => {
      this.#cancelAgain = undefined;
      this.#send(true);
    }, FORWARD_INTERVAL_MS);
  }

  #spread(waiting: readonly Waiting[]): void {
    const left = waiting.filter(({ hash }) => this.#init.mempool.has(hash));
    if (left.length > 0) this.#init.spread(left.map(({ wire }) => wire));
  }

  #watch(): void {
    if (this.#cancel !== undefined || this.#own.length + this.#taken.length === 0) return;
    this.#isMoving = false;
    this.#cancel = this.#init.clock.setTimeout(() => this.#look(), FORWARD_TIMEOUT_MS);
  }

  #look(): void {
    const { mempool } = this.#init;
    if (!this.#isMoving && this.#init.openBlock()?.isNear !== false) {
      // What a block of others has outdated would wait for this node's own turn, and be its reason to end rounds.
      for (const hash of this.#taken.splice(0)) mempool.recheck(hash);
      this.#spread(this.#own.splice(0).filter(({ hash }) => mempool.recheck(hash)));
    }
    this.#cancel = undefined;
    this.#watch();
  }
}
