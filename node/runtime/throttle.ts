/**
 * Returns a function that calls `run` at most once every `pauseMs`. The first call runs at once, and calls
 * during the pause are combined into one run at its end. A call with `isDue` runs at once and restarts the
 * pause.
 */
export function throttle(
  clock: { setTimeout(run: () => void, ms: number): () => void },
  pauseMs: number,
  run: () => void,
): (isDue?: boolean) => void {
  let endPause: (() => void) | undefined;
  let isAsked = false;
  const ask = (isDue = false): void => {
    isAsked = endPause !== undefined && !isDue;
    if (isAsked) return;
    endPause?.();
    endPause = clock.setTimeout(() => {
      endPause = undefined;
      if (isAsked) ask();
    }, pauseMs);
    run();
  };
  return ask;
}
