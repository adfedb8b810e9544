/**
 * Calls `run` at once, then not before `pauseMs` have passed, and once more for all that was asked meanwhile. Asked with
 * `isDue`, it does not wait, and the pause begins anew.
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
