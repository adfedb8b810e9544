/**
 * Paces the large messages of one connection, so that votes and pings do not wait behind them.
 *
 * Yamux has no priorities: whatever was written stays ahead of a vote, up to a window of 256 KiB to 1 MiB for each
 * stream. The pacer therefore has one window for all of them. A yamux ping follows each burst, and its answer shows
 * that the burst has arrived and how long it took. As in LEDBAT (RFC 6817), the window follows that delay. Every
 * release answers these pings.
 */
import { untilAborted } from './frame-stream.ts';

const KIB = 1024;
/** The delay that a full window may add to the round trip. */
const QUEUE_MS = 300;
const WINDOW_BYTES_MIN = 32 * KIB;
const WINDOW_BYTES_FIRST = 64 * KIB;
const WINDOW_BYTES_MAX = 8192 * KIB;
const GROWTH_MAX = 4;
/** A receiver sees progress only in whole yamux frames, so a window has several, and each fits into a Noise message. */
const SLICES_MIN = 4;
const SLICE_BYTES_MAX = 63 * KIB;
const SLICE_BYTES_MIN = KIB;
/** After this long without a large message, the line may have changed, and the window starts again. */
const IDLE_MS = 10_000;
/** A burst that does not fill the window measures the line only from this size on. */
const SAMPLE_BYTES_MIN = 256 * KIB;

interface Writer {
  readonly wanted: number;
  readonly grant: (bytes: number) => void;
}

export interface PacerInit {
  /** Resolves when the peer has received everything that was written before. */
  readonly ping: () => Promise<unknown>;
  /** Called with the time that the line needed for a burst. */
  readonly onSample: (bytes: number, ms: number) => void;
}

export class Pacer {
  readonly #init: PacerInit;
  /** In order of arrival. A writer queues again for each slice, so all of them advance together. */
  readonly #writers = new Set<Writer>();
  #window = WINDOW_BYTES_FIRST;
  #unconfirmed = 0;
  #isConfirming = false;
  #confirmedAtMs = Number.NEGATIVE_INFINITY;
  #roundTripMs = Number.POSITIVE_INFINITY;
  #isClosed = false;

  constructor(init: PacerInit) {
    this.#init = init;
  }

  /**
   * Waits for room in the window, and returns how many of the `wanted` bytes to write at once.
   * @throws NetworkError `aborted` | `timeout`
   */
  async take(wanted: number, signal: AbortSignal): Promise<number> {
    if (!this.#isConfirming && performance.now() - this.#confirmedAtMs > IDLE_MS) {
      this.#window = WINDOW_BYTES_FIRST;
      // This ping precedes the first burst, and so measures the bare round trip.
      void this.#confirm();
    }
    const { promise, resolve } = Promise.withResolvers<number>();
    const writer = { wanted, grant: resolve };
    this.#writers.add(writer);
    this.#share();
    try {
      return await untilAborted(promise, signal);
    } finally {
      this.#writers.delete(writer);
    }
  }

  /** Releases the writers of a connection that has closed, so that they find their streams closed. */
  close(): void {
    this.#isClosed = true;
    this.#share();
  }

  #share(): void {
    const share = Math.max(
      SLICE_BYTES_MIN,
      Math.floor(this.#window / Math.max(SLICES_MIN, this.#writers.size)),
    );
    for (const writer of this.#writers) {
      const room = this.#isClosed ? writer.wanted : this.#window - this.#unconfirmed;
      if (room < Math.min(writer.wanted, SLICE_BYTES_MIN)) break;
      const bytes = Math.min(writer.wanted, room, share, SLICE_BYTES_MAX);
      this.#unconfirmed += bytes;
      this.#writers.delete(writer);
      writer.grant(bytes);
    }
    if (this.#isConfirming || this.#isClosed || this.#unconfirmed === 0) return;
    this.#isConfirming = true;
    // The writers fill the window before the next turn of the event loop.
    setImmediate(() => void this.#confirm());
  }

  async #confirm(): Promise<void> {
    this.#isConfirming = true;
    const [bytes, isFull, sentAtMs] = [this.#unconfirmed, this.#writers.size > 0, performance.now()];
    try {
      await this.#init.ping();
    } catch {
      return this.close();
    }
    this.#confirmedAtMs = performance.now();
    const tookMs = this.#confirmedAtMs - sentAtMs;
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
    const queueMs = Math.max(1, tookMs - this.#roundTripMs);
    const window = Math.floor(this.#window * Math.min(QUEUE_MS / queueMs, isFull ? GROWTH_MAX : 1));
    this.#window = Math.min(WINDOW_BYTES_MAX, Math.max(WINDOW_BYTES_MIN, window));
    if (isFull || bytes >= SAMPLE_BYTES_MIN) this.#init.onSample(bytes, queueMs);
    this.#unconfirmed -= bytes;
    this.#isConfirming = false;
    this.#share();
  }
}
