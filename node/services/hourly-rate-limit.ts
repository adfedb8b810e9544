import { HOUR_MS } from '#base';

/** A fixed-window rate limiter. Each name has its own one-hour window, which starts on first use. */
export class HourlyRateLimit {
  readonly #countMax: number;
  readonly #clock: { now(): number };
  readonly #hours = new Map<string, { sinceMs: number; count: number }>();

  constructor(most: number, clock: { now(): number }) {
    this.#countMax = most;
    this.#clock = clock;
  }

  /** Counts `count` uses. Returns false, counting nothing, if that would exceed the limit. */
  take(name: string, count: number): boolean {
    const hour = this.#hourOf(name);
    if (hour.count + count > this.#countMax) return false;
    hour.count += count;
    this.#hours.set(name, hour);
    return true;
  }

  /** The uses in the name's current window. */
  used(name: string): number {
    return this.#hourOf(name).count;
  }

  /** When the name's current window ends. */
  endsAtMs(name: string): number {
    return (this.#hours.get(name)?.sinceMs ?? this.#clock.now()) + HOUR_MS;
  }

  #hourOf(name: string): { sinceMs: number; count: number } {
    const nowMs = this.#clock.now();
    const known = this.#hours.get(name);
    // A window that began in the future, before the clock was set back, ends too.
    return known && Math.abs(nowMs - known.sinceMs) < HOUR_MS ? known : { sinceMs: nowMs, count: 0 };
  }
}
