import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { WAIT_MS } from './tests/tier.ts';

// Commands that tests start must not write into the developer's own state directory.
process.env['PHR_STATE_DIR'] = join(tmpdir(), `phr-test-state-${process.pid}`);

/**
 * Vitest leaves one core free, which on two cores leaves one test file at a time. The slower tiers get a third worker,
 * because many of their files wait for timers, disks and other processes.
 */
const WORKERS = Math.max(
  /slow|long/.test(process.env['PHR_TEST_TIER'] ?? '') ? 3 : 2,
  availableParallelism() - 1,
);

/** Long tests measure memory or change the process, so each gets a process of its own. */
const LONG = 'tests/{unit,property}/**/*.long.test.ts';
/** Tests that Vite loads, each on its own: they need JSX, the worker's address, a mock or unshared modules. */
const VITE = 'tests/unit/**/*.vite{,.slow}.test.ts';
/** End-to-end tests that run their nodes in the test's own process, and use neither the package nor the pages. */
const WITHOUT_BUILD = 'tests/e2e/{access-matrix,care-teams,emergency,erasure,recovery}.test.ts';
/** The files of one worker share their modules, because loading them costs more than most tests do. */
const SHARED = {
  isolate: false,
  setupFiles: ['tests/reset-globals.ts'],
  // Tests make many short-lived objects, so a larger young generation saves collections.
  execArgv: ['--min-semi-space-size=64', '--max-semi-space-size=64'],
};
/** Files with real sockets run one at a time. Vitest needs a separate group for that when a command also selects others. */
const SERIAL = { ...SHARED, fileParallelism: false, sequence: { groupOrder: 1 } };

const project = (name: string, extra: object = {}) => ({
  test: {
    name,
    include: [`tests/${name}/**/*.test.ts`],
    exclude: ['**/planted/**', LONG, VITE],
    // Node loads the sources itself, as it does for users. Through Vite, every use of an import would be a
    // function call.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // These limits only end tests that hang.
    testTimeout: 6 * WAIT_MS,
    hookTimeout: 6 * WAIT_MS,
    expect: { poll: { timeout: WAIT_MS } },
    maxWorkers: WORKERS,
    ...extra,
  },
});

export const UNIT = project('unit', SHARED);

/** One project for each way of running a file. scripts/test-tiers.ts decides which files a command runs. */
export default defineConfig({
  test: {
    projects: [
      UNIT,
      project('property', SHARED),
      project('pages', {
        include: [VITE],
        exclude: [],
        experimental: {},
        setupFiles: ['tests/unit/dashboard-app/pages/setup.ts'],
      }),
      project('long', { include: [LONG], exclude: [] }),
      project('vectors', SHARED),
      project('contract'),
      project('sim', SHARED),
      project('gates'),
      project('network', { ...SERIAL, include: ['tests/network/**/*.test.ts', WITHOUT_BUILD] }),
      project('e2e', {
        ...SERIAL,
        exclude: [WITHOUT_BUILD],
        setupFiles: [...SHARED.setupFiles, 'tests/e2e/support/keep-failed-pages.ts'],
        globalSetup: ['tests/e2e/support/build-setup.ts', 'tests/e2e/support/global-setup.ts'],
      }),
    ],
  },
});
