/** Which test files each command runs. */

/** `npm run check`, `npm test`, `npm run test:slow`, `npm run test:extended` and `npm run test:long`. */
export type Tier = 'quick' | 'standard' | 'slow' | 'extended' | 'long';

/** The slower files that `npm test` runs. None of them may need a browser, a download or root. */
export const CHOSEN_FILES: readonly string[] = [
  // The end-to-end demo on four real nodes, and compatibility with the data of earlier releases.
  'tests/e2e/demo.test.ts',
  'tests/e2e/latest-release.test.ts',
  'tests/unit/ledger/recorded-chains.slow.test.ts',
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
 * The long files that CI runs, with small matrices and in this order, as far as they fit into its 55 minutes. A gate
 * checks that CI's files include a test of every claim in tests/claims.json.
 */
export const EXTENDED_FILES: readonly string[] = [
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
  'tests/unit/gateway/live-enrolments.long.test.ts',
  'tests/unit/gateway/many-patients.long.test.ts',
  'tests/unit/sdk/account/identity-matching.long.test.ts',
  'tests/unit/sdk/consortium/resharing.long.test.ts',
  'tests/unit/sdk/privacy/distinguishers.long.test.ts',
  // The main browser journeys, the most important first.
  'tests/e2e/dashboard/journeys/doctor-away.long.test.ts',
  'tests/e2e/dashboard/journeys/connect-app.long.test.ts',
  'tests/e2e/dashboard/journeys/emergency.long.test.ts',
  'tests/e2e/dashboard/journeys/registration-to-revocation.long.test.ts',
  'tests/e2e/dashboard/journeys/urgent-night.long.test.ts',
  'tests/e2e/dashboard/journeys/card-patient-story.long.test.ts',
];

/** The tiers whose files each command runs. CI runs the middle three commands, so they do not overlap. */
const INCLUDED: Record<Tier, readonly Tier[]> = {
  quick: ['quick'],
  standard: ['quick', 'standard'],
  slow: ['slow'],
  extended: ['extended'],
  long: ['quick', 'standard', 'slow', 'extended', 'long'],
};

export function tierOf(file: string): Tier {
  if (CHOSEN_FILES.includes(file)) return 'standard';
  if (EXTENDED_FILES.includes(file)) return 'extended';
  if (file.endsWith('.long.test.ts')) return 'long';
  if (file.endsWith('.slow.test.ts')) return 'slow';
  if (file.startsWith('tests/gates/')) return 'standard';
  return /^tests\/(?:unit|property)\//.test(file) ? 'quick' : 'slow';
}

export function filesOfTier(tier: Tier, files: readonly string[]): string[] {
  return files.filter((file) => INCLUDED[tier].includes(tierOf(file)));
}

/** Takes `--quick`, `--slow`, `--extended` or `--long` out of the arguments of the test command. */
export function parseTierArgument(args: readonly string[]): { tier: Tier; rest: string[] } {
  const tier =
    (['long', 'extended', 'slow', 'quick'] as const).find((name) => args.includes(`--${name}`)) ?? 'standard';
  return { tier, rest: args.filter((arg) => arg !== `--${tier}`) };
}
