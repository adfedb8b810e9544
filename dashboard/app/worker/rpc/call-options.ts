import type { WorkerContext } from './context.ts';
import type { Step } from './protocol.ts';

/** What every call to the network takes: it ends with the page's, and says how far it is. */
export const optionsOf = (
  context: WorkerContext,
): { signal: AbortSignal; onProgress: (step: Step) => void } => ({
  signal: context.signal,
  onProgress: (step) => context.progress(step),
});
