/**
 * A vitest runner that judges guards in one warm process. It runs each test file once as written, and notes in which
 * tests each guard refuses. Then it reloads the file for each such guard, and runs only those tests without it.
 */
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { TestRunner, type RunnerTask } from 'vitest';
import { startTests } from 'vitest/internal/browser';
import { Journal, type Entry, type TestFile } from './journal.ts';

export interface Plan {
  readonly journal: string;
  readonly keys: readonly string[];
  readonly tests: readonly TestFile[];
  /** Instrumented JavaScript by URL. */
  readonly sources: Readonly<Record<string, string>>;
  /** No new guard is tried after this time, in Unix milliseconds. */
  readonly endMs: number;
}

/** One run of a test file. */
interface Run {
  readonly disabled: string | undefined;
  /** For each guard, the ids of the tests in which it refused, or `OUTSIDE_TESTS`. */
  readonly refusals: Map<string, Set<string>>;
  bypasses: number;
  /** No timer interrupts a busy loop, so the guard refuses again once a test has run for too long. */
  isLooping: boolean;
  hasFailed: boolean;
}

interface Result extends Run {
  readonly tests: readonly RunnerTask[];
  /** The first failure of a test, a hook or the file's loading. */
  readonly failed: RunnerTask | undefined;
}

type Verdict = Pick<Entry, 'outcome' | 'detail'>;

/** Stands for a file's loading, and its hooks before and after all tests. */
const OUTSIDE_TESTS = '';
const RETRIES_AFTER_HANG_MAX = 3;
const BASELINE_TIMEOUT_MS = 180_000;
const TIMEOUT_MS_MIN = 20_000;
/** Reloaded test files are never freed, so a process that reaches this size is replaced. */
const RESIDENT_BYTES_MAX = 3 * 2 ** 30;

/** Tests may replace the clock. */
const { now } = Date;

const flatten = (task: RunnerTask): RunnerTask[] => [
  task,
  ...(task.type === 'test' ? [] : task.tasks.flatMap(flatten)),
];
const durationOf = (task: RunnerTask): number => task.result?.duration ?? 0;
const errorOf = (task: RunnerTask): string => task.result?.errors?.[0]?.message.split('\n')[0] ?? '';
const hasTimedOut = (task: RunnerTask): boolean => /^(?:Test|Hook) timed out/.test(errorOf(task));
const describe = (task: RunnerTask): string => `${task.name}: ${errorOf(task)}`.slice(0, 300);

export default class GuardRunner extends TestRunner {
  readonly #plan = this.injectValue('plan') as Plan;
  readonly #journal = new Journal(this.#plan.journal);
  #run: Run | undefined;
  #testId = OUTSIDE_TESTS;
  #taskStartMs = 0;
  #imports = 0;

  /** Vitest calls this for the one file that it was given, and again for each of our own runs. */
  async onBeforeCollect(): Promise<void> {
    if (this.#run !== undefined) return;
    Object.assign(globalThis, { $refuses: (key: string) => this.#refuses(key) });
    registerHooks({
      load: (url, context, next) => {
        const source = this.#plan.sources[url];
        return source === undefined ? next(url, context) : { format: 'module', source, shortCircuit: true };
      },
    });
    for (const test of this.#plan.tests) {
      if (now() > this.#plan.endMs || process.memoryUsage.rss() > RESIDENT_BYTES_MAX) break;
      await this.#judgeWith(test);
    }
  }

  override importFile(path: string): unknown {
    return this.#run && import(`${path}?vitest=${++this.#imports}`);
  }

  override async onBeforeRunTask(test: RunnerTask): Promise<void> {
    if (this.#run?.disabled !== undefined && this.#run.hasFailed) test.mode = 'skip';
    if (test.mode === 'run') this.#testId = test.id;
    this.#taskStartMs = now();
    await super.onBeforeRunTask(test);
  }

  override onAfterRunTask(test: RunnerTask): void {
    this.#testId = OUTSIDE_TESTS;
    if (this.#run !== undefined && test.result?.state === 'fail') this.#run.hasFailed = true;
    super.onAfterRunTask(test);
  }

  #refuses(key: string): boolean {
    const run = this.#run;
    if (run === undefined) return true;
    run.refusals.set(key, (run.refusals.get(key) ?? new Set<string>()).add(this.#testId));
    if (key !== run.disabled) return true;
    run.bypasses += 1;
    run.isLooping ||= now() > this.#taskStartMs + this.config.testTimeout;
    return run.isLooping;
  }

  async #judgeWith(test: TestFile): Promise<void> {
    const open = this.#plan.keys.filter((key) => this.#journal.isOpen(key, test));
    if (open.length === 0) return;
    const startMs = now();
    this.config.testTimeout = this.config.hookTimeout = BASELINE_TIMEOUT_MS;
    const baseline = await this.#play(test);
    if (baseline.failed !== undefined) {
      process.stderr.write(`${test.file} fails as written, in ${describe(baseline.failed)}\n`);
      return;
    }
    const baselineMs = now() - startMs;
    this.config.testTimeout = this.config.hookTimeout = TIMEOUT_MS_MIN + 2 * baselineMs;
    const reached = open.filter((key) => baseline.refusals.has(key));
    this.#journal.add({ ...test, outcome: 'unreached', keys: open.filter((key) => !reached.includes(key)) });
    for (const key of reached) {
      if (now() > this.#plan.endMs) return;
      // This entry stands if the process does not live to replace it.
      this.#journal.add({ ...test, keys: [key], outcome: 'hung', detail: 'the process ended' });
      this.#journal.add({ ...test, keys: [key], ...(await this.#judge(test, key, baseline)) });
    }
    const times = [baselineMs, now() - startMs].map((ms) => `${(ms / 1000).toFixed(1)} s`);
    process.stderr.write(`${test.file}: ${times[0]} as written, ${times[1]} with ${reached.length} guards\n`);
  }

  /** Tries the quickest test in which the guard refuses, and then the others. */
  async #judge(test: TestFile, key: string, { refusals, tests }: Result): Promise<Verdict> {
    const ids = refusals.get(key) ?? new Set();
    if (ids.has(OUTSIDE_TESTS)) return await this.#try(test, key, tests);
    const refusing = tests.filter(({ id }) => ids.has(id));
    const [quickest, ...others] = refusing.toSorted((a, b) => durationOf(a) - durationOf(b));
    let verdict = await this.#try(test, key, quickest === undefined ? [] : [quickest]);
    if (verdict.outcome === 'survived' && others.length > 0) verdict = await this.#try(test, key, others);
    // A test that hangs must not hide another that fails.
    for (const other of verdict.outcome === 'hung' ? others.slice(0, RETRIES_AFTER_HANG_MAX) : []) {
      const next = await this.#try(test, key, [other]);
      if (next.outcome === 'caught') return next;
    }
    if (verdict.outcome !== 'unreliable' && verdict.outcome !== 'unreached') return verdict;
    // These tests depend on earlier ones.
    return await this.#try(test, key, tests.slice(0, tests.findLastIndex(({ id }) => ids.has(id)) + 1));
  }

  async #try(test: TestFile, key: string, selection: readonly RunnerTask[]): Promise<Verdict> {
    const { failed, bypasses, isLooping, tests } = await this.#play(test, selection, key);
    if (isLooping) return { outcome: 'hung', detail: 'a loop does not end' };
    if (failed === undefined) return { outcome: bypasses > 0 ? 'survived' : 'unreached' };
    const detail = describe(failed);
    if (hasTimedOut(failed)) return { outcome: 'hung', detail };
    const ran = failed.type === 'test' ? tests : selection;
    const isCaught = bypasses > 0 && (await this.#isRepeatable(test, key, ran, failed));
    return { outcome: isCaught ? 'caught' : 'unreliable', detail };
  }

  /**
   * Whether the tests pass with the guard, and the same one then fails without it. An earlier pass proves nothing,
   * because a failed test can leave state behind that breaks every later run.
   */
  async #isRepeatable(
    test: TestFile,
    key: string,
    selection: readonly RunnerTask[],
    { id }: RunnerTask,
  ): Promise<boolean> {
    if ((await this.#play(test, selection)).failed !== undefined) return false;
    const { failed, bypasses } = await this.#play(test, selection, key);
    return bypasses > 0 && failed?.id === id && !hasTimedOut(failed);
  }

  /** Reloads a test file, and runs all its tests or a selection. With a disabled guard, it stops at a failure. */
  async #play({ file }: TestFile, selection?: readonly RunnerTask[], disabled?: string): Promise<Result> {
    const run: Run = { disabled, refusals: new Map(), bypasses: 0, isLooping: false, hasFailed: false };
    this.#run = run;
    this.#testId = OUTSIDE_TESTS;
    this.#taskStartMs = now();
    const filepath = join(this.config.root, file);
    const files = await startTests([{ filepath, testIds: selection?.map(({ id }) => id) }], this);
    this.#run = undefined;
    const tasks = files.flatMap(flatten);
    const tests = tasks.filter(({ type, mode }) => type === 'test' && mode === 'run');
    const failed = tasks.find(({ result }) => result?.state === 'fail' && result.errors !== undefined);
    return { ...run, tests, failed };
  }
}
