import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** Exhaustive and slow ones: `npm test` runs them, `npm run check` does not. */
const THOROUGH = [
  'tests/unit/gateway/gateway.test.ts',
  'tests/unit/gateway/intake.test.ts',
  'tests/unit/devnet/devnet.test.ts',
  'tests/unit/devnet/demo-steps.test.ts',
  'tests/unit/client/bundles.test.ts',
  'tests/unit/client/keyrings.test.ts',
  'tests/unit/client/long-lists.test.ts',
  'tests/unit/client/generations.test.ts',
  'tests/unit/client/distinguishers.test.ts',
  'tests/unit/dashboard/hardening.test.ts',
  'tests/unit/crypto/keystore.test.ts',
  'tests/unit/crypto/distinguishers.test.ts',
  'tests/unit/records/importing.test.ts',
  'tests/unit/ledger/role-matrix.test.ts',
  'tests/property/crypto/digest.test.ts',
  'tests/unit/dashboard/idor.test.ts',
  'tests/unit/client/audit-bits.test.ts',
  'tests/unit/client/files.test.ts',
  'tests/unit/client/identity.test.ts',
  'tests/unit/client/emergency-release.test.ts',
  'tests/unit/client/fork-evidence.test.ts',
  'tests/unit/runtime/block-retention.test.ts',
  'tests/unit/client/members.test.ts',
  'tests/unit/client/receipts.test.ts',
  'tests/unit/client/resharing.test.ts',
  'tests/unit/cli/audit.test.ts',
  'tests/unit/cli/import-export.test.ts',
  'tests/unit/cli/import-undo.test.ts',
  'tests/unit/cli/export-files.test.ts',
  'tests/unit/cli/export-break.test.ts',
  'tests/unit/cli/upkeep.test.ts',
  'tests/unit/gateway/seldom.test.ts',
  'tests/unit/gateway/soak.test.ts',
  'tests/unit/gateway/many-patients.test.ts',
  'tests/unit/gateway/live-enrolments.test.ts',
  'tests/unit/gateway/refusals.test.ts',
  'tests/unit/gateway/broker-refusals.test.ts',
  'tests/unit/runtime/growth.test.ts',
  'tests/unit/runtime/returning.test.ts',
  'tests/unit/client/age.test.ts',
  'tests/unit/client/event-stretch.test.ts',
  'tests/unit/records/import-memory.test.ts',
  'tests/unit/ledger/sender-matrix.test.ts',
  'tests/unit/ledger/state-matrix.test.ts',
  'tests/unit/proxy/resharing.test.ts',
  'tests/unit/proxy/deposit-resharing.test.ts',
  'tests/unit/crypto/sub-dealing.test.ts',
  'tests/unit/crypto/account.test.ts',
  'tests/unit/crypto/bit-flips.test.ts',
  'tests/unit/crypto/fresh-keys.test.ts',
  'tests/unit/crypto/limits.test.ts',
  'tests/unit/crypto/line-coverage.test.ts',
  'tests/unit/crypto/stream-memory.test.ts',
  'tests/unit/dashboard/accounts.test.ts',
  'tests/unit/dashboard-app/reproducible.test.ts',
  'tests/property/crypto/fuzz.test.ts',
  'tests/property/ledger/membership.test.ts',
  'tests/property/client/search-ways.test.ts',
  'tests/unit/dashboard/route-table.test.ts',
  'tests/unit/copies/copy-keeper.test.ts',
  'tests/unit/dashboard-app/whole-life.test.ts',
];

/** Some seconds each, too many for `npm run check`; unlike the thorough ones they run once more on a day to come. */
const LONGER = [
  'tests/property/crypto/scheme.test.ts',
  'tests/property/ledger/map.test.ts',
  'tests/property/ledger/stored-states.test.ts',
  'tests/unit/cli/import-ask.test.ts',
  'tests/unit/cli/import-inputs.test.ts',
  'tests/unit/client/erased-records.test.ts',
  'tests/unit/client/journey.test.ts',
  'tests/unit/client/vault.test.ts',
  'tests/unit/copies/sequences.test.ts',
  'tests/unit/crypto/identity.test.ts',
  'tests/unit/crypto/sharing.test.ts',
  'tests/unit/crypto/transplants.test.ts',
  'tests/unit/dashboard-app/overseers.test.ts',
  'tests/unit/dashboard-app/search.test.ts',
  'tests/unit/dashboard/events.test.ts',
  'tests/unit/dashboard/mailing.test.ts',
  'tests/unit/dashboard/security-table.test.ts',
  'tests/unit/dashboard/server.test.ts',
  'tests/unit/devnet/scenario.test.ts',
  'tests/unit/fhir/reading.test.ts',
  'tests/unit/fhir/writing.test.ts',
  'tests/unit/gateway/enrolment.test.ts',
  'tests/unit/gateway/provisional.test.ts',
  'tests/unit/records/ranges.test.ts',
  'tests/unit/runtime/joining.test.ts',
  'tests/unit/storage/ledger-store.test.ts',
  'tests/unit/storage/private-rows.test.ts',
];

/** What only Vite can load: JSX, the worker's address, a module in the place of another. */
const PAGES = ['accounts', 'kept-keyrings', 'plain-lines', 'printing'].map(
  (name) => `tests/unit/dashboard-app/${name}.test.ts`,
);

/** Vitest leaves one core free, which on two cores leaves one test file at a time. */
const WORKERS = Math.max(2, availableParallelism() - 1);

/** For what is quick: files of one worker load the sources once. */
const SHARED = { isolate: false, setupFiles: ['tests/leave-no-trace.ts'] };

const project = (name: string, extra: object = {}) => ({
  test: {
    name,
    include: [`tests/${name}/**/*.test.ts`],
    exclude: ['**/planted/**', ...THOROUGH, ...LONGER, ...PAGES],
    // Node loads the sources itself, as it does for users: through Vite every use of an import is a call.
    experimental: { viteModuleRunner: false, nodeLoader: false },
    // For what hangs: on a busy machine everything takes many times as long, and no test is there to be quick.
    testTimeout: 600_000,
    hookTimeout: 600_000,
    expect: { poll: { timeout: 300_000 } },
    maxWorkers: WORKERS,
    ...extra,
  },
});

/** One project per kind of test; `npm run check` runs the quick ones, `npm test` all of them. */
export default defineConfig({
  test: {
    projects: [
      project('unit', SHARED),
      project('property', SHARED),
      project('pages', { include: PAGES, exclude: [], experimental: {} }),
      project('longer', { ...SHARED, include: LONGER, exclude: [] }),
      project('thorough', { include: THOROUGH, exclude: [] }),
      project('vectors'),
      project('contract'),
      project('sim'),
      project('network', { fileParallelism: false }),
      project('gates', { fileParallelism: false }),
      project('e2e', { fileParallelism: false }),
    ],
  },
});
