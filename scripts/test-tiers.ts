/** Which test files each command runs. */

/** `npm run check`, `npm test`, `npm run test:slow` and `npm run test:long`. */
export type Tier = 'quick' | 'standard' | 'slow' | 'long';

/** The slower files that `npm test` runs. None of them may need a browser, a download or root. */
export const CHOSEN_FILES: readonly string[] = [
  // The end-to-end demo on four real nodes, and the scheme's frozen formats.
  'tests/e2e/demo.test.ts',
  'tests/vectors/crypto/frozen.test.ts',
  // Data privacy.
  'tests/unit/crypto/attacks/fresh-keys.slow.test.ts',
  // Conditional authorization. The attack tests for it and for collusion resistance are in the quick tier.
  'tests/unit/sdk/journey.slow.test.ts',
  // Condition-hiding.
  'tests/unit/crypto/attacks/distinguishers.slow.test.ts',
  // Proxy invisibility.
  'tests/property/crypto/scheme.slow.test.ts',
  // Tamper-evident audit.
  'tests/unit/sdk/audit/audit-file.slow.test.ts',
  'tests/unit/sdk/audit/audited-reading.slow.test.ts',
  'tests/unit/sdk/tampering.slow.test.ts',
];

/**
 * The long files that `npm run test:slow` runs too, with small matrices. They keep their names, which give the memory
 * tests a process of their own. A gate checks that CI runs a test of every claim in tests/claims.json.
 */
export const LONG_FILES_IN_CI: readonly string[] = [
  // Tests of claims that no faster tier tests.
  'tests/e2e/dashboard/xss.long.test.ts',
  'tests/e2e/dashboard/journeys/network-outage.long.test.ts',
  'tests/e2e/dashboard/loading-and-offline.long.test.ts',
  'tests/e2e/dashboard/plaintext-leaks.long.test.ts',
  'tests/e2e/dashboard/upload.long.test.ts',
  'tests/unit/clinical/import/import-memory.long.test.ts',
  'tests/unit/crypto/attacks/bit-flips.long.test.ts',
  'tests/unit/crypto/stream-memory.long.test.ts',
  'tests/unit/dashboard-app/worker/key-information.long.test.ts',
  'tests/unit/servers/gateway/live-enrolments.long.test.ts',
  'tests/unit/servers/gateway/many-patients.long.test.ts',
  'tests/unit/sdk/account/identity-matching.long.test.ts',
  'tests/unit/sdk/consortium/resharing.long.test.ts',
  'tests/unit/sdk/privacy/distinguishers.long.test.ts',
  // The paper's story in a browser.
  'tests/e2e/dashboard/journeys/doctor-away.long.test.ts',
];

/** The tiers whose files each command runs. CI runs the middle two commands, so they do not overlap. */
const INCLUDED: Record<Tier, readonly Tier[]> = {
  quick: ['quick'],
  standard: ['quick', 'standard'],
  slow: ['slow'],
  long: ['quick', 'standard', 'slow', 'long'],
};

export function tierOf(file: string): Tier {
  if (CHOSEN_FILES.includes(file)) return 'standard';
  if (LONG_FILES_IN_CI.includes(file)) return 'slow';
  if (file.endsWith('.long.test.ts')) return 'long';
  // Vite takes seconds to load a test's modules, however short the test is.
  if (/\.(?:slow|vite)\.test\.ts$/.test(file)) return 'slow';
  if (file.startsWith('tests/gates/')) return 'standard';
  return /^tests\/(?:unit|property)\//.test(file) ? 'quick' : 'slow';
}

export function filesOfTier(tier: Tier, files: readonly string[]): string[] {
  return files.filter((file) => INCLUDED[tier].includes(tierOf(file)));
}

/** Takes `--quick`, `--slow` or `--long` out of the arguments of the test command. */
export function parseTierArgument(args: readonly string[]): { tier: Tier; rest: string[] } {
  const tier = (['long', 'slow', 'quick'] as const).find((name) => args.includes(`--${name}`)) ?? 'standard';
  return { tier, rest: args.filter((arg) => arg !== `--${tier}`) };
}
