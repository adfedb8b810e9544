import { sleep } from '#base';
import { ClientError, isLedgerRefusal } from '#node/api';
import type { CallOptions } from './call-options.ts';

const BACKOFF_MS_FIRST = 250;
const BACKOFF_MS_MAX = 5_000;

/** Refusal codes that reflect the node's current condition and not a fault in the request. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'rate-limited',
  'no-quorum',
  'not-committed-in-time',
  'mempool-full',
  'not-enough-holders',
  'block-unavailable',
  'unavailable',
  'sessions-full',
]);

/** Whether a retry can help: the node is unreachable, busy or disconnected from the other nodes. */
export function isTransientError(error: unknown): boolean {
  if (!(error instanceof ClientError)) return false;
  if (error.code === 'unreachable' || error.code === 'timed-out') return true;
  return error.api !== undefined && TRANSIENT_CODES.has(error.api.code);
}

/** Whether the node or the network fails, rather than one record. */
export const isOutage = (error: unknown): boolean =>
  error instanceof ClientError && isTransientError(error) && error.api?.code !== 'block-unavailable';

/**
 * Retries with exponential backoff while the error is transient, for up to `options.patienceMs`.
 *
 * @throws the last error; ClientError `aborted`
 */
export async function withRetry<T>(
  options: CallOptions,
  run: () => Promise<T>,
  passes: (error: unknown) => boolean = isTransientError,
): Promise<T> {
  const { patienceMs = 0, signal, onProgress } = options;
  let sinceMs: number | undefined;
  for (let pauseMs = BACKOFF_MS_FIRST; ; pauseMs = Math.min(BACKOFF_MS_MAX, pauseMs * 2)) {
    try {
      return await run();
    } catch (error) {
      if (patienceMs === 0 || !passes(error)) throw error;
      const nowMs = performance.now();
      sinceMs ??= nowMs;
      const waitedMs = nowMs - sinceMs;
      if (waitedMs > patienceMs) throw error;
      onProgress?.({
        what: 'waiting',
        done: Math.round(waitedMs / 1000),
        total: Math.round(patienceMs / 1000),
      });
      await pause(Math.max(pauseMs, retryAfterMsOf(error)), signal);
    }
  }
}

/** Runs a task again at once when the ledger refuses it with one of these codes, at most `attemptsMax` times in all. */
export async function retryOnRefusal<T>(
  codes: readonly string[],
  attemptsMax: number,
  run: () => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await run();
    } catch (error) {
      if (attempt === attemptsMax || !isLedgerRefusal(error, ...codes)) throw error;
    }
  }
}

function retryAfterMsOf(error: unknown): number {
  const asked = error instanceof ClientError ? error.api?.facts?.['retryAfterMs'] : undefined;
  return typeof asked === 'number' ? Math.min(60_000, Math.max(0, asked)) : 0;
}

/** @throws ClientError `aborted` */
async function pause(ms: number, signal: AbortSignal | undefined): Promise<void> {
  try {
    await sleep(ms, signal);
  } catch {
    throw new ClientError('aborted');
  }
}
