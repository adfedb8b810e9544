/**
 * Settings that differ between `npm run test:long` and the other tiers, and between a developer's machine and
 * CI.
 */

export const IS_LONG = process.env['PHR_TEST_TIER'] === 'long';
const IS_UNATTENDED = IS_LONG || process.env['CI'] !== undefined;

/** The size of a matrix or the number of random cases: full in `npm run test:long`, and small otherwise. */
export const byTier = <T>(standard: T, long: T): T => (IS_LONG ? long : standard);

/**
 * How long a test waits for a condition before it fails. No test uses it to measure speed. It is short
 * locally so that failures show quickly, and long in unattended runs, where the machine may be overloaded.
 * `PHR_WAIT_SECONDS` overrides both.
 */
export const WAIT_MS = Number(process.env['PHR_WAIT_SECONDS'] ?? (IS_UNATTENDED ? 180 : 30)) * 1000;

/** The columns to run for one row of a matrix: all in `npm run test:long`, and otherwise one, in rotation. */
export const diagonal = <T>(columns: readonly T[], row: number): T[] =>
  columns.filter((_, column) => IS_LONG || column === row % columns.length);

/** The rows to run of a matrix that repeats one case: all in `npm run test:long`, and otherwise the first few. */
export const firstRows = <T>(rows: readonly T[], count: number): T[] =>
  rows.slice(0, byTier(count, Infinity));

/** The rows to run of a table of like cases: all in `npm run test:long`, and otherwise the first and every nth after it. */
export const everyNth = <T>(n: number, rows: readonly T[]): T[] =>
  rows.filter((_, row) => IS_LONG || row % n === 0);
