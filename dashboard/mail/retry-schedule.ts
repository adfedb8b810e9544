/**
 * Decides when failed mail is tried again. Each recipient has her own pause, so that one address cannot block
 * the others. After a restart, everything is due at once.
 */
import { DAY_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { monotonicTime, type Clock } from '#node/services';
import { MailError } from './smtp-client.ts';

/** The first pause; it doubles with each failure. */
const RETRY_MS = MINUTE_MS;
const RETRY_MS_MAX = 10 * MINUTE_MS;
/** An address that is refused for this long is probably gone. It is still tried: a broken directory looks the same. */
const LONG_REFUSED_MS = DAY_MS;

/** A person's urgent or routine mail. The two are scheduled apart, so that a digest never delays an alert. */
export interface MailSlot {
  readonly person: Uint8Array;
  readonly isUrgent: boolean;
}

export const slotKey = ({ person, isUrgent }: MailSlot): string => `${toHex(person)} ${isUrgent}`;

interface Retry {
  readonly failures: number;
  readonly error: MailError | undefined;
  readonly refusedSinceMs: number | undefined;
  dueMs: number;
}

export class RetrySchedule {
  readonly #clock: Clock;
  readonly #retries = new Map<string, Retry>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The server's refusal of this node as a sender, if a waiting mail has met one. */
  get senderRefusal(): MailError | undefined {
    return [...this.#retries.values()].find(({ error }) => error?.isSenderRefused)?.error;
  }

  failures(slot: MailSlot): number {
    return this.#retries.get(slotKey(slot))?.failures ?? 0;
  }

  isDue(slot: MailSlot): boolean {
    return (this.#retries.get(slotKey(slot))?.dueMs ?? 0) <= monotonicTime(this.#clock);
  }

  isLongRefused(slot: MailSlot): boolean {
    const sinceMs = this.#retries.get(slotKey(slot))?.refusedSinceMs ?? Infinity;
    return monotonicTime(this.#clock) - sinceMs >= LONG_REFUSED_MS;
  }

  postpone(slot: MailSlot, cause?: unknown): void {
    const [last, nowMs] = [this.#retries.get(slotKey(slot)), monotonicTime(this.#clock)];
    const [failures, error] = [last?.failures ?? 0, cause instanceof MailError ? cause : undefined];
    // No check of the server sees a quota or a deferral end, so urgent mail keeps asking.
    const isPassing = error !== undefined && (error.isSenderRefused || (error.isRefusal && error.isDeferred));
    const pauseMsMax = slot.isUrgent && isPassing && !this.isLongRefused(slot) ? RETRY_MS : RETRY_MS_MAX;
    this.#retries.set(slotKey(slot), {
      failures: failures + 1,
      error,
      refusedSinceMs:
        last?.refusedSinceMs ?? (error?.isRefusal && !error.isSenderRefused ? nowMs : undefined),
      dueMs: nowMs + Math.min(RETRY_MS * 2 ** failures, pauseMsMax),
    });
  }

  endPauses(): void {
    for (const retry of this.#retries.values()) retry.dueMs = 0;
  }

  forget(person: Uint8Array): void {
    for (const isUrgent of [true, false]) this.#retries.delete(slotKey({ person, isUrgent }));
  }

  /** Forgets mail that no longer waits, such as an alert that was acknowledged on the pages. */
  keepOnly(waiting: readonly MailSlot[]): void {
    const kept = new Set(waiting.map(slotKey));
    for (const key of this.#retries.keys()) if (!kept.has(key)) this.#retries.delete(key);
  }
}
