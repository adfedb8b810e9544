/** The slowest pace that counts as progress, for all transfers with one member together: 64 kbit/s. */
const BYTES_PER_MS_MIN = 8;
/** Maximum number of transfers that share this minimum, so that a member cannot lower it by starting more. */
const TRANSFERS_MAX = 8;

/**
 * A signal that aborts after a timeout or with any of the given signals, until it is cleared. Unlike
 * `AbortSignal.timeout`, it never fires for finished work, and leaves no timer or listener behind.
 *
 * Progress postpones it: each byte earns the time that it takes at the slowest accepted pace, and no more than
 * the timeout can be saved up. A transfer therefore ends one timeout after it stalls, or soon after it slows to a
 * trickle, and its size bounds its duration.
 */
export class Deadline {
  readonly #controller = new AbortController();
  readonly #others: readonly AbortSignal[];
  readonly #timeoutMs: number;
  #dueMs: number;
  #timer: NodeJS.Timeout;

  constructor(timeoutMs: number, others: readonly AbortSignal[] = []) {
    this.#others = others;
    this.#timeoutMs = timeoutMs;
    this.#dueMs = performance.now() + timeoutMs;
    this.#timer = this.#arm(timeoutMs);
    for (const other of others) {
      if (other.aborted) this.#controller.abort(other.reason);
      else other.addEventListener('abort', this.#onAbort);
    }
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** @param transfers how many transfers share the connection; by default, the most that count */
  advance(bytes: number, transfers = TRANSFERS_MAX): void {
    const earnedMs = (bytes * Math.min(transfers, TRANSFERS_MAX)) / BYTES_PER_MS_MIN;
    this.#dueMs = Math.min(this.#dueMs + earnedMs, performance.now() + this.#timeoutMs);
  }

  clear(): void {
    clearTimeout(this.#timer);
    for (const other of this.#others) other.removeEventListener('abort', this.#onAbort);
  }

  #arm(afterMs: number): NodeJS.Timeout {
    const armedForMs = this.#dueMs;
    return setTimeout(() => {
      const leftMs = Math.ceil(this.#dueMs - performance.now());
      if (this.#dueMs > armedForMs && leftMs > 0) this.#timer = this.#arm(leftMs);
      else this.#controller.abort(new DOMException('the deadline has passed', 'TimeoutError'));
    }, afterMs).unref();
  }

  readonly #onAbort = (event: Event): void => {
    const { target } = event;
    this.#controller.abort(target instanceof AbortSignal ? target.reason : undefined);
  };
}
