/** An injectable clock, so that tests and simulations can control time. */
export interface Clock {
  /** Unix milliseconds. */
  now(): number;
  /** Monotonic milliseconds, unaffected when the clock is set. If omitted, `now` is assumed never to jump. */
  monotonicMs?(): number;
  /** Calls `fn` once after `ms`; the returned function cancels. */
  setTimeout(fn: () => void, ms: number): () => void;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonicMs: () => Math.round(performance.now()),
  setTimeout: (fn, ms) => {
    const timer = setTimeout(fn, ms);
    // Node frees its timer list for a given duration when the last referenced timer is cleared. Calling
    // `unref` first lets it reuse the list.
    return () => clearTimeout(timer.unref());
  },
};

export const monotonicTime = (clock: Pick<Clock, 'now' | 'monotonicMs'>): number =>
  clock.monotonicMs?.() ?? clock.now();

export function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.setTimeout(resolve, ms));
}

/**
 * Lets other work run between the steps of a long task. During catch-up the next block is always ready, so
 * without this no request would be answered until the last block.
 */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return sleep(clock, 0);
}

/** How long background work may run before it yields to the event loop. */
const SLICE_MS = 10;

/** Starts a time slice, and returns a function that says whether it has ended. */
export function startTimeSlice(): () => boolean {
  const endMs = performance.now() + SLICE_MS;
  return () => performance.now() > endMs;
}

/**
 * Returns a function to await between the short steps of a long task. It yields whenever a time slice has
 * ended.
 */
export function createTimeSlicer(clock: Clock): () => Promise<void> {
  let isOver = startTimeSlice();
  return async () => {
    if (!isOver()) return;
    await yieldToEventLoop(clock);
    isOver = startTimeSlice();
  };
}
