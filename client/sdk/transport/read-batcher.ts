import { sleep } from '#base';
import type { CallOptions } from './call-options.ts';

/**
 * Maximum number of requests in flight. Reads that arrive meanwhile are sent together when one of the
 * requests completes.
 */
const BATCHES_IN_FLIGHT_MAX = 4;

interface PendingBatch<T> {
  readonly options: CallOptions;
  readonly names: Set<string>;
  readonly answer: Promise<T>;
}

/**
 * Combines concurrent reads into one request. A doctor's list looks up the same few entries for hundreds of
 * patients, and a request for each would cost more than its response.
 */
export class ReadBatcher<T> {
  readonly #ask: (names: ReadonlySet<string>, options: CallOptions) => Promise<T>;
  #open: PendingBatch<T>[] = [];
  #inFlight = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(ask: (names: ReadonlySet<string>, options: CallOptions) => Promise<T>) {
    this.#ask = ask;
  }

  /** Returns a response that covers these names, and possibly those of other callers. */
  async read(wanted: Iterable<string>, options: CallOptions): Promise<T> {
    const known = this.#open.find((one) => hasSameOptions(one.options, options));
    const names = known?.names ?? new Set<string>();
    for (const name of wanted) names.add(name);
    if (known) return await known.answer;
    const answer = this.#send(names, options);
    this.#open.push({ options, names, answer });
    return await answer;
  }

  async #send(names: Set<string>, options: CallOptions): Promise<T> {
    // Let the other callers in this turn of the event loop add their names.
    await sleep(0);
    while (this.#inFlight >= BATCHES_IN_FLIGHT_MAX)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    this.#open = this.#open.filter((one) => one.names !== names);
    this.#inFlight += 1;
    try {
      return await this.#ask(names, options);
    } finally {
      this.#inFlight -= 1;
      this.#waiting.shift()?.();
    }
  }
}

/**
 * Callers can share a request only if they have the same signal and timeout. A caller that retries is never
 * batched.
 */
const hasSameOptions = (one: CallOptions, other: CallOptions): boolean =>
  one.signal === other.signal &&
  one.timeoutMs === other.timeoutMs &&
  (one.patienceMs ?? other.patienceMs) === undefined;
