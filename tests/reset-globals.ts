import { afterAll, vi } from 'vitest';

/**
 * Quick test files share one module environment, because loading it costs more than the tests, so reset its
 * globals.
 */
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
