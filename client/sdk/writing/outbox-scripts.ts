/**
 * Fetches the scripts with which the outbox judges a queued entry. It needs them just when the node cannot serve them.
 * @internal
 */
export const loadOutboxScripts = (): Promise<unknown> =>
  Promise.allSettled([import('./alerts/early-warning.ts'), import('./treating/upload.ts')]);
