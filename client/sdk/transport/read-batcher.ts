import type { CallOptions } from './call-options.ts';

/** The most requests in flight. Reads that arrive meanwhile are sent together when one of them is answered. */
const BATCHES_IN_FLIGHT_MAX = 4;

interface PendingBatch<T> {
  readonly options: CallOptions;
  readonly names: Set<string>;
  readonly answer: Promise<T>;
}

/**
 * Makes one question of all that is asked in one moment: a doctor's list looks up the same few things of each of hundreds of
 * patients, and a question for each costs more than its answer.
 */
export class ReadBatcher<T> {
  readonly #ask: (names: ReadonlySet<string>, options: CallOptions) => Promise<T>;
  #open: PendingBatch<T>[] = [];
  #inFlight = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(ask: (names: ReadonlySet<string>, options: CallOptions) => Promise<T>) {
    this.#ask = ask;
  }

  /** An answer that covers these names, and those of others. */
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
    // Until everybody who goes on in this moment has asked.
    await new Promise((resolve) => setTimeout(resolve));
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

/** Who gives up, and when, must be the same for all who wait for one answer; who is patient asks alone. */
const hasSameOptions = (one: CallOptions, other: CallOptions): boolean =>
  one.signal === other.signal &&
  one.timeoutMs === other.timeoutMs &&
  (one.patienceMs ?? other.patienceMs) === undefined;
