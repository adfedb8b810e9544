/**
 * Runs a test file without mutants, recording which mutants each test reaches and its cost. Every test must
 * pass.
 */
import { loadTestFile, NOT_MEASURED, runTest, type TestCost } from './run-test.ts';
import { state } from './mutant-switch.ts';

export interface TestBaseline extends TestCost {
  readonly name: string;
  /** Mutants reached by the test itself. */
  readonly reached: readonly number[];
}

export interface FileBaseline {
  readonly file: string;
  readonly load: TestCost;
  /** Mutants reached while the file loads: module-level values and fixtures. */
  readonly reached: readonly number[];
  readonly tests: readonly TestBaseline[];
}

/** Measures which mutants `action` reaches and how long it takes. */
async function measure(
  what: string,
  action: () => Promise<unknown>,
): Promise<TestCost & { reached: readonly number[] }> {
  state.reached = new Set();
  const before = process.cpuUsage();
  const failure = await action();
  if (failure !== undefined) throw new Error(`${what} fails as written`, { cause: failure });
  const { user, system } = process.cpuUsage(before);
  return { reached: [...state.reached], iterations: state.iterations, ms: Math.ceil((user + system) / 1000) };
}

export async function measureBaseline(file: string): Promise<FileBaseline> {
  state.active = 0;
  state.isRecording = true;
  let tests: Awaited<ReturnType<typeof loadTestFile>>['tests'] = [];
  const { reached, ...loading } = await measure(file, async () => {
    const loaded = await loadTestFile(file, NOT_MEASURED);
    tests = loaded.tests;
    return loaded.failure;
  });
  const measured: TestBaseline[] = [];
  for (const test of tests) {
    const cost = await measure(`${file} "${test.name}"`, () => runTest(file, test, NOT_MEASURED));
    measured.push({ name: test.name, ...cost });
  }
  state.isRecording = false;
  return { file, load: loading, reached, tests: measured };
}
