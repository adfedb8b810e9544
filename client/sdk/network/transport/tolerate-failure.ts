import type { CallOptions } from './call-options.ts';

/**
 * A `catch` handler for one patient's part of a list. No failure of hers may hide the other patients, so it
 * throws only if the whole call was aborted. The caller must mark her row.
 */
export const tolerateFailure =
  ({ signal }: Pick<CallOptions, 'signal'>) =>
  (error: unknown): undefined => {
    if (signal?.aborted === true) throw error;
    return undefined;
  };
