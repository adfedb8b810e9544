/** Time as an injected capability, so that tests and simulations own it. */
export interface Clock {
  /** Unix milliseconds. */
  now(): number;
  /** Milliseconds since any fixed moment, unaffected when the clock is set. Without it, `now` is taken never to jump. */
  monotonicMs?(): number;
  /** Calls `fn` once after `ms`; the returned function cancels. */
  setTimeout(fn: () => void, ms: number): () => void;
}

export const systemClock: Clock = {
  now: () => Date.now(),
  monotonicMs: () => Math.round(performance.now()),
  setTimeout: (fn, ms) => {
    const timer = setTimeout(fn, ms);
    // Node drops its list for this duration with the last timer that keeps the process alive, and makes it anew with the next.
    return () => clearTimeout(timer.unref());
  },
};

export const monotonicTime = (clock: Pick<Clock, 'now' | 'monotonicMs'>): number =>
  clock.monotonicMs?.() ?? clock.now();

export function sleep(clock: Clock, ms: number): Promise<void> {
  return new Promise((resolve) => void clock.setTimeout(resolve, ms));
}

/**
 * Lets everything else have its turn between the steps of a long work: of a chain that is caught up with the next block is
 * here already, and without this no request would be answered before the last.
 */
export function yieldToEventLoop(clock: Clock): Promise<void> {
  return sleep(clock, 0);
}

/** How long work in the background keeps the processor before others have their turn. */
const SLICE_MS = 10;

/** Says when a slice that begins now is over. */
export function startTimeSlice(): () => boolean {
  const endMs = performance.now() + SLICE_MS;
  return () => performance.now() > endMs;
}

/** For a long row of short steps: waits after the steps that fill a slice, so that everything else has its turn. */
export function createTimeSlicer(clock: Clock): () => Promise<void> {
  let isOver = startTimeSlice();
  return async () => {
    if (!isOver()) return;
    await yieldToEventLoop(clock);
    isOver = startTimeSlice();
  };
}
