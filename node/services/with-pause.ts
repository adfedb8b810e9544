/** Calls `run` at once, then not before `pauseMs` have passed, and once more for all that was asked meanwhile. */
export function withPause(
  clock: { setTimeout(run: () => void, ms: number): unknown },
  pauseMs: number,
  run: () => void,
): () => void {
  let isResting = false;
  let isAsked = false;
  const ask = (): void => {
    isAsked = isResting;
    if (isResting) return;
    isResting = true;
    clock.setTimeout(() => {
      isResting = false;
      if (isAsked) ask();
    }, pauseMs);
    run();
  };
  return ask;
}
