import type { WorkerContext } from './context.ts';
import type { ProgressStep } from './protocol.ts';

/** What every call to the network takes: it ends with the page's, and says how far it is. */
export const callOptions = (
  context: WorkerContext,
): { signal: AbortSignal; onProgress: (step: ProgressStep) => void } => ({
  signal: context.signal,
  onProgress: (step) => context.progress(step),
});
