/**
 * A mail server may take ten minutes to confirm a message. A slow delivery therefore continues in the
 * background, so that it does not delay other people's alerts.
 */
import { setTimeout } from 'node:timers/promises';
import { monotonicTime, type Clock } from '#node/services';
import { slotKey, type MailSlot } from './retry-schedule.ts';

const WAIT_MS = 2_000;
/** The maximum number of open connections to the mail server. Further deliveries wait for a free one. */
const DELIVERIES_MAX = 16;
/** Microsoft 365 allows three connections, so routine mail leaves one for an alert. */
const ROUTINE_DELIVERIES_MAX = 2;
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
  /** Running deliveries, keyed by `slotKey`. */
  readonly #running = new Map<string, Delivery>();

  /** @param onEnd called when a delivery ends in the background */
  constructor(clock: Clock, onEnd: (failure: unknown) => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  /** The number of people whose urgent mail is overdue. */
  get overdue(): number {
    const beforeMs = monotonicTime(this.#clock) - OVERDUE_MS;
    return [...this.#running.values()].filter(({ isUrgent, sinceMs }) => isUrgent && sinceMs <= beforeMs)
      .length;
  }

  canStart(slot: MailSlot): boolean {
    return (
      !this.#running.has(slotKey(slot)) && (slot.isUrgent || this.#running.size < ROUTINE_DELIVERIES_MAX)
    );
  }

  /** Resolves when `deliver` has ended or moved to the background. It rejects only for a failure before that. */
  async run(slot: MailSlot, deliver: () => Promise<void>): Promise<void> {
    const [sinceMs, work, waiting] = [monotonicTime(this.#clock), deliver(), new AbortController()];
    const patience = setTimeout(WAIT_MS, 'slow', { signal: waiting.signal }).catch(() => undefined);
    if ((await Promise.race([work, patience]).finally(() => waiting.abort())) !== 'slow') return;
    const end = (failure?: unknown): void => {
      this.#running.delete(slotKey(slot));
      this.#onEnd(failure);
    };
    this.#running.set(slotKey(slot), {
      isUrgent: slot.isUrgent,
      sinceMs,
      ended: work.then(() => end(), end),
    });
    if (this.#running.size >= DELIVERIES_MAX) await Promise.race(this.#ends());
  }

  async drained(): Promise<void> {
    await Promise.all(this.#ends());
  }

  #ends(): Promise<void>[] {
    return [...this.#running.values()].map(({ ended }) => ended);
  }
}
