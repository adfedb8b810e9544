import { monotonicTime, type Clock } from '#node/services';

/** How long a response from the provider is cached, so that the requests of one sign-in share it. */
export const ANSWER_REUSE_MS = 5_000;

/** A question to the provider whose answer several callers share. One that is under way has `atMs: Infinity`. */
export interface Check<T> {
  readonly answer: Promise<T>;
  atMs: number;
}

export function reuseCheck<T>(
  clock: Clock,
  last: Check<T> | undefined,
  reuseMs: number,
  ask: () => Promise<T>,
): Check<T> {
  if (last !== undefined && monotonicTime(clock) - last.atMs < reuseMs) return last;
  const check: Check<T> = {
    atMs: Infinity,
    answer: ask().finally(() => (check.atMs = monotonicTime(clock))),
  };
  return check;
}
