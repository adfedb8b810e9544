import type { Header } from '#consensus';
import { ClientError, type ClientFacts } from '#node/api';

/**
 * The default request timeout. It is long enough to commit a block despite one failed proposer, and short
 * enough that a user is not left waiting.
 */
export const CALL_TIMEOUT_MS = 30_000;

/** The progress of a long call: `done` of `total` units have reached the step `what`. */
export interface Progress {
  readonly what: 'sealed' | 'stored' | 'anchored' | 'searched' | 'opened' | 'read' | 'waiting';
  readonly done: number;
  readonly total: number;
}

/** The options that every call to the network takes as its last argument. */
export interface CallOptions {
  readonly signal?: AbortSignal;
  /**
   * Timeout of each request to the node, not of the whole call. Uploads get extra time, and so does any transfer for as long
   * as it advances. Default: 30 seconds.
   */
  readonly timeoutMs?: number;
  readonly onProgress?: (progress: Progress) => void;
  /**
   * How long to retry a request after its first transient failure, such as an unreachable node or a missing quorum.
   * Every request is idempotent. Default: no retries.
   */
  readonly patienceMs?: number;
  /**
   * Audit logging for searching or opening somebody else's record. With `now` (default), the call waits for its audit line.
   * `later` also waits, but lets other calls' lines go first; use it to go through many patients. `openings` is like `later`
   * but does not log searches, for a list that only counts each patient's new records. `on-disclosure` logs nothing yet, for
   * a server that decrypts records to index them and awaits `records.disclosed` before it releases any.
   */
  readonly reports?: 'now' | 'later' | 'openings' | 'on-disclosure';
  /** Set by a merge, which reads each record for itself, and writes copies that were screened before. @internal */
  readonly isMerging?: boolean;
  /** Set by the undo of an import, whose rows the next import may store again. @internal */
  readonly isUndoing?: boolean;
  /** Makes a search check all unindexed records at once, for a process that will not search again. @internal */
  readonly isExhaustive?: boolean;
  /**
   * Set it when no user is viewing the result, so that a search does not ask the patient's devices for their
   * newest readings.
   */
  readonly isBackground?: boolean;
  /**
   * Makes a directory list fail if no quorum confirms it, instead of being built from all blocks.
   * @internal
   */
  readonly withoutChain?: boolean | undefined;
  /** Number of audit lines that are sent in one batch. The default and maximum is 32. */
  readonly together?: number;
  /**
   * Whether an upload or an erasure updates the patient's emergency summary before it returns. `later` is for a long run of
   * calls that ends with `Emergencies.refresh`; until then the summary's status is `behind`. Default: `now`.
   */
  readonly summary?: 'now' | 'later';
  /**
   * A cache of ledger state for reading many patients: each entry is fetched once and not refreshed. Start with `new Map()`.
   * Use it only for reading.
   */
  readonly known?: Map<string, KnownValue>;
  /** Takes over upkeep that the call would otherwise wait for, such as the update of the emergency summary. @internal */
  readonly detach?: (upkeep: Promise<unknown>) => void;
}

/** A proven value, or undefined for a proven absence, and the head that it is proven under. */
export interface KnownValue {
  readonly value: Uint8Array | undefined;
  readonly head: { readonly height: number; readonly header: Header | null };
}

/** Throws `aborted` if the caller has aborted the call. */
export function throwIfAborted(options: CallOptions): void {
  if (options.signal?.aborted) throw new ClientError('aborted');
}

/** Converts an aborted or failed fetch to a ClientError. `hint` becomes the facts of `unreachable`. */
export function toNetworkError(
  cause: unknown,
  options: CallOptions,
  signal: AbortSignal,
  hint: ClientFacts,
): ClientError {
  if (options.signal?.aborted) return new ClientError('aborted', {}, { cause });
  if (signal.aborted)
    return new ClientError('timed-out', { timeoutMs: options.timeoutMs ?? CALL_TIMEOUT_MS }, { cause });
  return new ClientError('unreachable', hint, { cause });
}

/** Options for opening records without an audit line, because none of their content reaches the caller. */
export const unlogged = (options: CallOptions): CallOptions => ({
  ...options,
  reports: 'on-disclosure',
  onProgress: () => undefined,
});

/** Writes in the middle of a reading that caches the ledger's state: the write ignores the cache, and then empties it. */
export async function withFreshState<T>(
  { known, ...options }: CallOptions,
  write: (options: CallOptions) => Promise<T>,
): Promise<T> {
  try {
    return await write(options);
  } finally {
    known?.clear();
  }
}
