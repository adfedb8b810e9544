import { randomInt } from 'node:crypto';
import { MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { ServiceError, type Clock } from '#node/services';
import { RateLimiter } from '../security/rate-limits.ts';
import type { Subscriber } from './subscriber-store.ts';

/** The maximum number of verification e-mails per hour, applied to each person and to each address. */
export const CODES_PER_HOUR = 3;
export const CODE_LIFETIME_MS = 30 * MINUTE_MS;
const TRIES_MAX = 5;
const PENDING_MAX = 10_000;
const CODE_DIGITS = 6;

interface PendingVerification {
  readonly wish: Subscriber;
  readonly code: string;
  readonly untilMs: number;
  triesLeft: number;
}

/** Unconfirmed addresses, which are kept only in memory, for half an hour. */
export class AddressVerification {
  readonly #clock: Clock;
  readonly #open = new Map<string, PendingVerification>();
  readonly #people: RateLimiter;
  readonly #addresses: RateLimiter;

  constructor(clock: Clock) {
    this.#clock = clock;
    const rate = { perSecond: CODES_PER_HOUR / 3600, burst: CODES_PER_HOUR };
    this.#people = new RateLimiter(rate, clock);
    this.#addresses = new RateLimiter(rate, clock);
  }

  /** Returns a code to mail to the requested address. @throws ServiceError `rate-limited` */
  begin(person: Uint8Array, wish: Subscriber): string {
    this.#people.enforce(toHex(person));
    this.#addresses.enforce(wish.address.toLowerCase());
    const nowMs = this.#clock.now();
    for (const [key, { untilMs }] of this.#open) if (untilMs <= nowMs) this.#open.delete(key);
    if (this.#open.size >= PENDING_MAX) throw new ServiceError('unavailable');
    const code = String(randomInt(10 ** CODE_DIGITS)).padStart(CODE_DIGITS, '0');
    const untilMs = nowMs + CODE_LIFETIME_MS;
    this.#open.set(toHex(person), { wish, code, untilMs, triesLeft: TRIES_MAX });
    return code;
  }

  /**
   * Returns the pending subscription if the code is right; undefined if it is wrong, expired or tried too
   * often.
   */
  finish(person: Uint8Array, code: string): Subscriber | undefined {
    const open = this.#open.get(toHex(person));
    if (open === undefined) return undefined;
    open.triesLeft -= 1;
    const isRight = open.code === code && this.#clock.now() < open.untilMs;
    if (isRight || open.triesLeft === 0) this.drop(person);
    return isRight ? open.wish : undefined;
  }

  drop(person: Uint8Array): void {
    this.#open.delete(toHex(person));
  }
}
