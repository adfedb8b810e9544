import { MINUTE_MS } from '#base';
import type { LineRate } from './network.ts';

/** A measurement takes this long, or this many bytes. A shorter one would measure the round trip or the processor. */
const MEASURED_MS = 4_000;
const MEASURED_BYTES = 2 << 20;
/** A longer pause ends the transfer, and its unfinished measurement is dropped. */
const PAUSE_MS_MAX = 2_000;
const KEPT_MS = 5 * MINUTE_MS;
/** The rate below which a line counts as slow. */
export const SLOW_BITS_PER_SECOND = 4_000_000;

export const isSlowRate = (rate: LineRate | undefined): boolean =>
  rate !== undefined && rate.bitsPerSecond < SLOW_BITS_PER_SECOND;

/** Measures one direction of a connection while it carries large messages. It sends nothing itself. */
export class RateMeter {
  #bytes = 0;
  #ms = 0;
  #addedAtMs = Number.NEGATIVE_INFINITY;
  #last: { readonly bitsPerSecond: number; readonly atMs: number } | undefined;

  /** The newest measurement, unless it is older than five minutes. */
  get rate(): LineRate | undefined {
    if (this.#last === undefined) return undefined;
    const ageMs = performance.now() - this.#last.atMs;
    return ageMs > KEPT_MS ? undefined : { bitsPerSecond: this.#last.bitsPerSecond, ageMs };
  }

  /** Counts bytes that took the last `ms` to cross. */
  add(bytes: number, ms: number): void {
    const nowMs = performance.now();
    if (nowMs - ms - this.#addedAtMs > PAUSE_MS_MAX) this.#bytes = this.#ms = 0;
    this.#addedAtMs = nowMs;
    this.#bytes += bytes;
    this.#ms += ms;
    if (this.#ms < MEASURED_MS && this.#bytes < MEASURED_BYTES) return;
    this.#last = { bitsPerSecond: Math.round((8_000 * this.#bytes) / Math.max(1, this.#ms)), atMs: nowMs };
    this.#bytes = this.#ms = 0;
  }
}
