import { afterAll, vi } from 'vitest';

/**
 * Resets global state after each test file. The quick test files share one module environment, because
 * loading it takes longer than the tests.
 */
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
