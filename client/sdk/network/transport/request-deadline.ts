import { CALL_TIMEOUT_MS, throwIfAborted, toNetworkError, type CallOptions } from './call-options.ts';

/** The slowest supported connection, 128 kbit/s, in bytes per millisecond. */
const BYTES_PER_MS_MIN = 16;
/** The slowest response that counts as progress: that connection, shared by eight requests. */
const PROGRESS_BYTES_PER_MS = BYTES_PER_MS_MIN / 8;
/** The longest delay that a timer takes, about 25 days. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export interface RequestDeadline {
  /** The caller's signal, combined with the timeout. */
  readonly signal: AbortSignal;
  readonly onReceived: (bytes: number) => void;
  end(): void;
}

/**
 * Starts the timeout of one request. It starts again for as long as the response keeps arriving.
 *
 * @param bytes the size of the transfer, whose duration is added to the first timeout. `fetch` shows no progress of an upload.
 */
export function startDeadline(options: CallOptions, bytes: number): RequestDeadline {
  const { timeoutMs = CALL_TIMEOUT_MS } = options;
  const limit = new AbortController();
  let received = 0;
  let timeout: AbortSignal;
  const wait = (ms: number): void => {
    timeout = AbortSignal.timeout(Math.min(Math.ceil(ms), TIMER_MS_MAX));
    timeout.addEventListener('abort', check);
  };
  const check = (): void => {
    if (received > timeoutMs * PROGRESS_BYTES_PER_MS) wait(timeoutMs);
    else limit.abort(timeout.reason);
    received = 0;
  };
  wait(timeoutMs + bytes / BYTES_PER_MS_MIN);
  return {
    signal: options.signal ? AbortSignal.any([options.signal, limit.signal]) : limit.signal,
    onReceived: (more) => void (received += more),
    end: () => timeout.removeEventListener('abort', check),
  };
}

/** Waits for another call's request under this call's signal and timeout. @throws ClientError `aborted`, `timed-out` */
export async function waitWithinDeadline(request: Promise<unknown>, options: CallOptions): Promise<void> {
  throwIfAborted(options);
  const deadline = startDeadline(options, 0);
  const { signal } = deadline;
  const ended = Promise.withResolvers<never>();
  const onAbort = (): void => ended.reject(toNetworkError(signal.reason, options, signal, {}));
  signal.addEventListener('abort', onAbort);
  try {
    await Promise.race([request, ended.promise]);
  } finally {
    signal.removeEventListener('abort', onAbort);
    deadline.end();
  }
}
