/**
 * The state that instrumented code reads: the active mutant, the mutants reached so far, and a count of loop iterations.
 * Switching mutants only changes a number, so nothing is rebuilt or restarted.
 */
export class IterationLimitError extends Error {}

export const state = {
  /** Number of the active mutant; 0 is the code as written. */
  active: 0,
  isRecording: false,
  reached: new Set<number>(),
  iterations: 0,
  iterationsMax: Number.POSITIVE_INFINITY,
  hasHungUp: false,
};

/** Marks the mutants of one site as reached. */
export function markReached(first: number, count: number): void {
  for (let id = first; id < first + count; id++) state.reached.add(id);
}

/** Counts a loop iteration, so that an endless mutant is stopped at the same point in every run. */
export function countIteration(): void {
  if (++state.iterations <= state.iterationsMax) return;
  state.hasHungUp = true;
  throw new IterationLimitError('a loop does not end');
}
