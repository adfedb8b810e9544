import { equalBytes } from '#crypto';
import type { Clock } from '../runtime/clock.ts';
import type { OpenBlock } from '../consensus/ports.ts';
import type { Mempool } from './mempool.ts';
import { decodeBatch, encodeBatch, takeBatch } from './transaction-batch.ts';

/**
 * If no block arrives for one to two of these intervals, pending transactions are gossiped to everybody,
 * since the proposer may be down or censoring them. It is well below the round timeout, because the round
 * timer runs only at nodes that know of pending work.
 */
export const FORWARD_TIMEOUT_MS = 200;
/**
 * A transaction that was sent to more proposers than this is also gossiped. Either an earlier nonce is
 * missing, or blocks are full.
 */
export const FORWARD_ATTEMPTS_MAX = 3;

/** Interval at which new transactions are sent to a proposer that is delaying its block. */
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
  /** Gossips these transactions to every member. */
  spread(wires: Uint8Array[]): void;
  /** `from` is the member whose client is waiting for the transaction. */
  notifyWork(from?: Uint8Array): void;
}

interface Waiting {
  readonly hash: Uint8Array;
  readonly wire: Uint8Array;
  /** The number of proposers that the transaction has been sent to. */
  times: number;
  /** The block height for which the transaction was last sent to a proposer. */
  height: number;
}

/**
 * Sends transactions submitted here only to the next block's proposer, in one message unless that block is
 * delayed. The other members first see a transaction in its block and validate it once. Broadcasting each one
 * would cost more than reaching consensus on it.
 */
export class TransactionForwarder {
  readonly #init: TransactionForwarderInit;
  /** Transactions submitted here that have not been gossiped. */
  #own: Waiting[] = [];
  /** Hashes of the transactions that other members forwarded to this node. */
  #taken: Uint8Array[] = [];
  /** Whether a block was committed since the timer was set. */
  #isMoving = false;
  /** The transactions of the block that is being decided. */
  #proposed: readonly Uint8Array[] = [];
  /** The newest height whose proposer was sent any transactions. */
  #height = 0;
  #cancel: (() => void) | undefined;
  #cancelAgain: (() => void) | undefined;

  constructor(init: TransactionForwarderInit) {
    this.#init = init;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancelAgain?.();
    // These placeholders prevent any further timer from being set.
    this.#cancel = this.#cancelAgain = () => undefined;
  }

  /** Queues a transaction that was just submitted here. */
  add(hash: Uint8Array, wire: Uint8Array): void {
    this.#own.push({ hash, wire, times: 0, height: 0 });
    this.#watch();
    this.#send();
  }

  /** Whether this byte array, by identity, is still being forwarded to proposers. */
  holds(wire: Uint8Array): boolean {
    return this.#own.some((waiting) => waiting.wire === wire);
  }

  /** Called when a block with these transactions is nearly decided. */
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

  /** Admits a batch that another member forwarded. It is not forwarded again. */
  receive(bytes: Uint8Array, from?: Uint8Array): void {
    const before = this.#taken.length;
    for (const wire of decodeBatch(bytes)?.transactions ?? []) {
      const admission = this.#init.mempool.admit(wire, false);
      if (admission.kind === 'new') this.#taken.push(admission.hash);
      // An honest member never sends malformed transactions, so skip verifying the rest of the batch.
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
    // The proposer is offline. Gossip the transactions, so that every member sees
    // pending work and times out the round.
    if (!link.reaches(open.proposer)) return this.#spread(this.#own.splice(0));
    // Hashes are compared by identity. If the block holds a different copy of a transaction, the only cost is
    // a redundant send.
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
    this.#cancel = this.#init.clock.setTimeout(() => this.#forwardIfDue(), FORWARD_TIMEOUT_MS);
  }

  #forwardIfDue(): void {
    const { mempool } = this.#init;
    if (!this.#isMoving && this.#init.openBlock()?.isNear !== false) {
      // Revalidate them. Otherwise a transaction that a later block made invalid would stay in the mempool
      // until this node proposes, and cause round timeouts here.
      for (const hash of this.#taken.splice(0)) mempool.recheck(hash);
      this.#spread(this.#own.splice(0).filter(({ hash }) => mempool.recheck(hash)));
    }
    this.#cancel = undefined;
    this.#watch();
  }
}
