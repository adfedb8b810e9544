import { sleep } from '#base';
import { ClientError, isOutsideScope } from '#node/api';
import { throwIfAborted, type CallOptions } from './call-options.ts';

/**
 * Maximum number of requests in flight. Reads that arrive meanwhile are sent together when one of the
 * requests completes.
 */
const BATCHES_IN_FLIGHT_MAX = 4;
/** Different calls share only a small request, so that a long list does not hold up a chart. */
const SHARED_NAMES_MAX = 128;

interface PendingBatch<T> {
  readonly options: CallOptions;
  readonly names: Set<string>;
  readonly answer: Promise<T>;
  /** The answer for each caller's signal. The request ends when all of them have aborted. */
  readonly callers: Map<AbortSignal | undefined, Promise<T>>;
  readonly abandoned: AbortController;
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
  async read(wanted: readonly string[], options: CallOptions): Promise<T> {
    throwIfAborted(options);
    const batch = this.#open.find((one) => mayJoin(one, wanted.length, options)) ?? this.#begin(options);
    for (const name of wanted) batch.names.add(name);
    const answer = batch.callers.get(options.signal) ?? answerUnlessAborted(batch, options.signal);
    batch.callers.set(options.signal, answer);
    try {
      return await answer;
    } catch (error) {
      // A node refuses the whole request for one forbidden name, which may be another caller's.
      if (!isOutsideScope(error) || batch.names.size === new Set(wanted).size) throw error;
      return await this.#ask(new Set(wanted), options);
    }
  }

  #begin(options: CallOptions): PendingBatch<T> {
    const [names, abandoned] = [new Set<string>(), new AbortController()];
    const answer = this.#send(names, { ...options, signal: abandoned.signal });
    const batch = { options, names, answer, callers: new Map(), abandoned };
    this.#open.push(batch);
    return batch;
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

/** Callers can share a request only if they have the same timeout. A caller that retries is never batched. */
const mayJoin = (
  { abandoned, callers, names, options }: PendingBatch<unknown>,
  count: number,
  other: CallOptions,
): boolean =>
  !abandoned.signal.aborted &&
  (callers.has(other.signal) || names.size + count <= SHARED_NAMES_MAX) &&
  options.timeoutMs === other.timeoutMs &&
  (options.patienceMs ?? other.patienceMs) === undefined;

async function answerUnlessAborted<T>(
  { abandoned, answer, callers }: PendingBatch<T>,
  signal: AbortSignal | undefined,
): Promise<T> {
  const aborted = Promise.withResolvers<never>();
  const onAbort = (): void => {
    aborted.reject(new ClientError('aborted'));
    if ([...callers.keys()].every((one) => one?.aborted)) abandoned.abort();
  };
  signal?.addEventListener('abort', onAbort);
  try {
    return await Promise.race([answer, aborted.promise]);
  } finally {
    signal?.removeEventListener('abort', onAbort);
  }
}
