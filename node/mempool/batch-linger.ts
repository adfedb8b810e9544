import { toHex } from '#crypto';
import type { Clock } from '../runtime/clock.ts';

/** Maximum time that a block is delayed. */
export const LINGER_MS_MAX = 40;
/** Minimum number of repeat senders that makes delaying a block worthwhile. */
export const REPEAT_SENDERS_MIN = 8;
/**
 * After this many consecutive delays in which most expected senders sent nothing, the next few blocks are not
 * delayed.
 */
export const WASTED_LINGERS_MAX = 3;
export const LINGER_BACKOFF_BLOCKS = 16;
/** The fraction of the expected senders that may still be missing when the delay ends early. */
const MISSING_FRACTION = 0.1;

export interface BatchLingerInit {
  readonly clock: Clock;
  /** Whether the mempool has a transaction from this sender (hex). */
  hasSender(sender: string): boolean;
  notifyWork(): void;
}

/**
 * Delays a block briefly for repeat senders. Imports and gateways send their next transaction as soon as the
 * previous one is confirmed. They would just miss the next block, and the resulting half-full blocks would
 * double the votes and disk syncs. A repeat sender is one who was in the last block and in one of the two
 * before it, so occasional senders cause no delay.
 */
export class BatchLinger {
  readonly #init: BatchLingerInit;
  /** The senders of the last two blocks. */
  #before: readonly ReadonlySet<string>[] = [];
  #expected: readonly string[] = [];
  #wastedLingers = 0;
  #backoffBlocks = 0;
  #cancel: (() => void) | undefined;

  constructor(init: BatchLingerInit) {
    this.#init = init;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Whether the next block should wait, judging by this node's mempool. */
  isOn(): boolean {
    if (this.#cancel === undefined) return false;
    let spared = this.#expected.length * MISSING_FRACTION;
    return this.#expected.some((sender) => !this.#init.hasSender(sender) && --spared < 0);
  }

  committed(transactions: readonly { readonly sender: Uint8Array }[]): void {
    this.stop();
    const senders = new Set(transactions.map(({ sender }) => toHex(sender)));
    this.#evaluateWait(senders);
    const repeatSenders = [...senders].filter((sender) =>
      this.#before.some((earlier) => earlier.has(sender)),
    );
    this.#before = [senders, ...this.#before.slice(0, 1)];
    this.#expected =
      this.#backoffBlocks === 0 && repeatSenders.length >= REPEAT_SENDERS_MIN ? repeatSenders : [];
    if (this.#expected.length === 0) return;
    this.#cancel = this.#init.clock.setTimeout(() => {
      this.#cancel = undefined;
      this.#init.notifyWork();
    }, LINGER_MS_MAX);
  }

  #evaluateWait(senders: ReadonlySet<string>): void {
    this.#backoffBlocks = Math.max(0, this.#backoffBlocks - 1);
    if (this.#expected.length === 0) return;
    const arrived = this.#expected.filter((sender) => senders.has(sender)).length;
    this.#wastedLingers = arrived < this.#expected.length / 2 ? this.#wastedLingers + 1 : 0;
    if (this.#wastedLingers >= WASTED_LINGERS_MAX) this.#backoffBlocks = LINGER_BACKOFF_BLOCKS;
  }
}
