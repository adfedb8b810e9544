/**
 * A mail server may take ten minutes to confirm a message. A slow delivery therefore continues in the
 * background, so that it does not delay other people's alerts.
 */
import { setTimeout } from 'node:timers/promises';
import { toHex } from '#crypto';
import type { Clock } from '#node/services';

const WAIT_MS = 2_000;
/** The maximum number of open connections to the mail server. Further deliveries wait for a free one. */
const DELIVERIES_MAX = 16;
/** An urgent mail that has been under way for this long is reported as undelivered. */
const OVERDUE_MS = 60_000;

interface Delivery {
  readonly isUrgent: boolean;
  readonly sinceMs: number;
  /** Never rejects. */
  readonly ended: Promise<void>;
}

export class SlowDeliveries {
  readonly #clock: Clock;
  readonly #onEnd: (failure: unknown) => void;
  /** Running deliveries, keyed by the recipient's hex id. */
  readonly #running = new Map<string, Delivery>();

  /** @param onEnd called when a delivery ends in the background */
  constructor(clock: Clock, onEnd: (failure: unknown) => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** The number of people whose urgent mail is overdue. */
  get overdue(): number {
    const beforeMs = this.#clock.now() - OVERDUE_MS;
    return [...this.#running.values()].filter(({ isUrgent, sinceMs }) => isUrgent && sinceMs <= beforeMs)
      .length;
  }

  has(person: Uint8Array): boolean {
    return this.#running.has(toHex(person));
  }

  /** Resolves when `deliver` has ended or moved to the background. It rejects only for a failure before that. */
  async run(person: Uint8Array, isUrgent: boolean, deliver: () => Promise<void>): Promise<void> {
    const [sinceMs, work, waiting] = [this.#clock.now(), deliver(), new AbortController()];
    const patience = setTimeout(WAIT_MS, 'slow', { signal: waiting.signal }).catch(() => undefined);
    if ((await Promise.race([work, patience]).finally(() => waiting.abort())) !== 'slow') return;
    const end = (failure?: unknown): void => {
      this.#running.delete(toHex(person));
      this.#onEnd(failure);
    };
    this.#running.set(toHex(person), { isUrgent, sinceMs, ended: work.then(() => end(), end) });
    if (this.#running.size >= DELIVERIES_MAX) await Promise.race(this.#ends());
  }

  async drained(): Promise<void> {
    await Promise.all(this.#ends());
  }

  #ends(): Promise<void>[] {
    return [...this.#running.values()].map(({ ended }) => ended);
  }
}
