import { GatewayError } from '../gateway-error.ts';

/** The sustained rate allowed per source. A wearable at 100 Hz sends 6 KB a second. */
const BYTES_PER_SECOND = 64 * 1024;
/**
 * The burst allowance, for a device that sends its backlog after being out of range. A day at 1 Hz is 6 MB.
 */
export const BURST_BYTES_MAX = 16 * 1024 * 1024;
/** Maximum number of messages from one source that can be waiting to be written to disk. */
export const SOURCE_IN_FLIGHT_MAX = 16;

interface Allowance {
  bytes: number;
  atMs: number;
  inFlight: number;
}

/**
 * Limits each source's rate, so that a runaway device cannot take time or space from the others. It counts
 * bytes, before a message is parsed.
 */
export class SourceRateLimiter {
  readonly #now: () => number;
  readonly #burstBytes: number;
  readonly #allowances = new Map<string, Allowance>();

  /**
   * @param now monotonic time in milliseconds
   * @param burstBytes must exceed the largest message
   */
  constructor(now: () => number, burstBytes = BURST_BYTES_MAX) {
    this.#now = now;
    this.#burstBytes = burstBytes;
  }

  /** @throws GatewayError `too-fast`, with the delay before a retry in milliseconds */
  async within<T>(source: string, bytes: number, work: () => Promise<T>): Promise<T> {
    const allowance = this.#allowanceOf(source);
    if (allowance.bytes < bytes || allowance.inFlight >= SOURCE_IN_FLIGHT_MAX) {
      const missing = Math.max(0, bytes - allowance.bytes);
      throw new GatewayError('too-fast', { retryMs: Math.ceil((1000 * missing) / BYTES_PER_SECOND) + 100 });
    }
    allowance.bytes -= bytes;
    allowance.inFlight += 1;
    try {
      return await work();
    } finally {
      allowance.inFlight -= 1;
    }
  }

  #allowanceOf(source: string): Allowance {
    const atMs = this.#now();
    const known = this.#allowances.get(source);
    if (known === undefined) {
      const fresh = { bytes: this.#burstBytes, atMs, inFlight: 0 };
      this.#allowances.set(source, fresh);
      return fresh;
    }
    const earned = (Math.max(0, atMs - known.atMs) / 1000) * BYTES_PER_SECOND;
    known.bytes = Math.min(this.#burstBytes, known.bytes + earned);
    known.atMs = atMs;
    return known;
  }
}
