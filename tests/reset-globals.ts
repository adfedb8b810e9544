import { afterAll, vi } from 'vitest';

/** Quick tests share their world with the files before them, because loading it costs more than testing in it. */
afterAll(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
});
