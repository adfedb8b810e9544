import type { Get } from '#consensus/ledger';
import { monotonicTime, sleep, type Clock } from '../../runtime/clock.ts';

/** Lookups between two pauses, in which the node does its other work. They take about 10 ms. */
export const SLICE_LOOKUPS = 2_000;
/** Lookups that an account gets at full speed. They cover the whole circle of a doctor with 2,000 patients. */
export const BURST_LOOKUPS = 1_000_000;
/** The rate at which that allowance returns, which is about 5 % of a core. */
export const LOOKUPS_PER_MS = 10;

/** Counts the state lookups that one account causes, and slows down only that account when it causes too many. */
export class WorkMeter {
  readonly #get: Get;
  readonly #clock: Clock;
  #lookups = 0;
  #allowance = BURST_LOOKUPS;
  #chargedAtMs: number;

  constructor(get: Get, clock: Clock) {
    this.#get = get;
    this.#clock = clock;
    this.#chargedAtMs = monotonicTime(clock);
  }

  readonly get: Get = (key) => {
    this.#lookups += 1;
    return this.#get(key);
  };

  /** Counts other work, in units of one lookup. */
  charge(lookups: number): void {
    this.#lookups += lookups;
  }

  /** Await this between the steps of a loop. It pauses after each slice, and for as long as the allowance is overdrawn. */
  async pace(signal: AbortSignal): Promise<void> {
    if (this.#lookups < SLICE_LOOKUPS && this.#allowance >= 0) return;
    const nowMs = monotonicTime(this.#clock);
    const returned = Math.max(0, nowMs - this.#chargedAtMs) * LOOKUPS_PER_MS;
    this.#allowance = Math.min(BURST_LOOKUPS, this.#allowance + returned) - this.#lookups;
    this.#chargedAtMs = nowMs;
    this.#lookups = 0;
    await sleep(this.#clock, Math.max(0, Math.ceil(-this.#allowance / LOOKUPS_PER_MS)));
    signal.throwIfAborted();
  }
}
