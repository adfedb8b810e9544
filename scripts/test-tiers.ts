/** Which test files each command runs. A file's folder and name decide; there is no list to maintain. */

/** `npm run check`, `npm test` and `npm run test:long`. Each tier includes the one before it. */
export type Tier = 'quick' | 'standard' | 'long';

const TIERS: readonly Tier[] = ['quick', 'standard', 'long'];

function tierOf(file: string): Tier {
  if (file.endsWith('.long.test.ts')) return 'long';
  return /^tests\/(?:unit|property)\//.test(file) && !file.endsWith('.slow.test.ts') ? 'quick' : 'standard';
}

export function filesOfTier(tier: Tier, files: readonly string[]): string[] {
  return files.filter((file) => TIERS.indexOf(tierOf(file)) <= TIERS.indexOf(tier));
}

/** Takes `--quick` or `--long` out of the arguments of the test command. */
export function parseTierArgument(args: readonly string[]): { tier: Tier; rest: string[] } {
  const tier = args.includes('--long') ? 'long' : args.includes('--quick') ? 'quick' : 'standard';
  return { tier, rest: args.filter((arg) => arg !== '--long' && arg !== '--quick') };
}
