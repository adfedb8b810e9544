import { afterAll, vi } from 'vitest';

// A file that fails while it loads runs no `afterAll`, and would leave its stubs to the next.
vi.unstubAllGlobals();

const { fetch } = globalThis;
const { now } = Date;

/**
 * Resets global state after each test file. The quick test files share one module environment, because
 * loading it takes longer than the tests.
 */
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
  // Restoring a spy on a stub puts the stub back, even if its file has removed it.
  globalThis.fetch = fetch;
  Date.now = now;
});
