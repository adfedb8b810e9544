import { relative } from 'node:path';
import { z } from 'zod';

/** The counts that `npm test` reports. Each gate and each test counts once. */
export interface TestTally {
  passed: number;
  failed: number;
  skipped: number;
  /** One line per failure, printed at the end of the output. */
  failures: readonly string[];
  files: readonly FileTime[];
}

/** Wall time of one test file. */
export interface FileTime {
  name: string;
  ms: number;
}

export const EMPTY_TALLY: TestTally = { passed: 0, failed: 0, skipped: 0, failures: [], files: [] };

const SLOWEST_FILES_SHOWN = 20;

const VitestReport = z.object({
  numTotalTests: z.number().int().nonnegative(),
  success: z.boolean(),
  testResults: z.array(
    z.object({
      name: z.string(),
      status: z.enum(['passed', 'failed', 'skipped', 'pending', 'todo']),
      message: z.string().optional(),
      assertionResults: z.array(
        z.object({
          status: z.string(),
          fullName: z.string().optional(),
          failureMessages: z.array(z.string()).nullish(),
        }),
      ),
    }),
  ),
});

/**
 * Tallies vitest's JSON report conservatively. A file that failed to load, a non-zero exit although every
 * test passed, and a run without tests each count as one failure.
 */
export function tallyFromReport(report: unknown, exitCode: number): TestTally {
  const parsed = VitestReport.safeParse(report);
  if (!parsed.success) return { ...EMPTY_TALLY, failed: 1, failures: ['vitest left no report'] };
  const { testResults } = parsed.data;
  const tally = { ...EMPTY_TALLY, failures: [] as string[] };
  for (const file of testResults) {
    const statuses = file.assertionResults.map(({ status }) => status);
    const failed = statuses.filter((status) => status === 'failed').length;
    tally.passed += statuses.filter((status) => status === 'passed').length;
    tally.failed += file.status === 'failed' && failed === 0 ? 1 : failed;
    tally.skipped += statuses.filter((status) => status !== 'passed' && status !== 'failed').length;
    for (const { status, fullName = '', failureMessages } of file.assertionResults)
      if (status === 'failed') tally.failures.push(failureLine(file.name, fullName, failureMessages?.[0]));
    if (file.status === 'failed' && failed === 0)
      tally.failures.push(failureLine(file.name, 'before its first test', file.message));
  }
  const endedBadly = exitCode !== 0 || !parsed.data.success;
  if (tally.failed === 0 && (endedBadly || tally.passed === 0)) {
    tally.failed = 1;
    tally.failures.push(`vitest ended with ${exitCode}, though no test failed`);
  }
  return tally;
}

const failureLine = (file: string, test: string, message = ''): string =>
  `${relative(process.cwd(), file)}, ${test}: ${message.split('\n', 1)[0]}`;

export function addTallies(a: TestTally, b: TestTally): TestTally {
  return {
    passed: a.passed + b.passed,
    failed: a.failed + b.failed,
    skipped: a.skipped + b.skipped,
    failures: [...a.failures, ...b.failures],
    files: [...a.files, ...b.files],
  };
}

/** A heading and one line for each of the slowest files, slowest first. */
export function slowestFilesReport({ files }: Pick<TestTally, 'files'>): string[] {
  if (files.length < 2) return [];
  const slowest = files.toSorted((a, b) => b.ms - a.ms).slice(0, SLOWEST_FILES_SHOWN);
  return [
    'slowest files:',
    ...slowest.map(({ name, ms }) => `${(ms / 1000).toFixed(1).padStart(7)} s  ${name}`),
  ];
}

/** The last line of `npm test`, alone on its line. */
export function summaryLine({ passed, failed, skipped }: Omit<TestTally, 'failures' | 'files'>): string {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;
}
