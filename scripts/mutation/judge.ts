/**
 * The verdict on one mutant: the first test that fails with it. Only the tests that reach the mutant are run.
 * For a mutant in a fixture or a module-level value, the tests that might be affected are run too. Running
 * fewer tests can let a mutant survive that a full run would kill, but never the reverse.
 */
import type { FileBaseline, TestBaseline } from './baseline.ts';
import type { Mutant } from './instrument.ts';
import { state } from './mutant-switch.ts';
import { loadTestFile, runTest, type LoadedTestFile } from './run-test.ts';

export type MutantVerdict =
  | { readonly kind: 'killed' | 'endless'; readonly by: string }
  | { readonly kind: 'survived' }
  /** No test executes the mutated code. */
  | { readonly kind: 'unreached' };

/** For each file of crypto/, the files that import it. */
export type Importers = ReadonlyMap<string, readonly string[]>;

/** Tests up to this duration run in the first round. */
const QUICK_MS_MAX = 100;

interface Attempt {
  readonly baseline: FileBaseline;
  /** Indices of the tests to run, the ones that reach the mutant first. */
  readonly tests: readonly number[];
  /** Whether the file reaches the mutant while loading, and so must be loaded with it active. */
  readonly isLoaded: boolean;
}

interface KillCount {
  asked: number;
  killed: number;
}

export class Judge {
  readonly #baselines: readonly FileBaseline[];
  readonly #reached: ReadonlyMap<FileBaseline | TestBaseline, ReadonlySet<number>>;
  /**
   * For each source file: the ids of its own mutants, and those ids plus the mutants of the files that import
   * it.
   */
  readonly #neighbours: ReadonlyMap<string, { own: ReadonlySet<number>; importing: ReadonlySet<number> }>;
  /** Test files loaded without a mutant, reused for mutants that loading does not reach. */
  readonly #loaded = new Map<string, LoadedTestFile>();
  /** Each test file's kill rate, overall and by source file. Files with the highest rate run first. */
  readonly #records = new Map<string, KillCount>();

  constructor(baselines: readonly FileBaseline[], mutants: readonly Mutant[], importers: Importers) {
    this.#baselines = baselines;
    const both = baselines.flatMap((file) => [file, ...file.tests]);
    this.#reached = new Map(both.map((one) => [one, new Set(one.reached)]));
    const idsOf = (files: readonly string[]) =>
      new Set(mutants.filter(({ file }) => files.includes(file)).map(({ id }) => id));
    this.#neighbours = new Map(
      [...importers].map(([file, others]) => {
        const near = { own: idsOf([file]), importing: idsOf([file, ...others]) };
        return [file, near] as const;
      }),
    );
  }

  async judge(mutant: Mutant): Promise<MutantVerdict> {
    const reaching = this.#baselines.filter((file) =>
      [file, ...file.tests].some((one) => this.#reaches(one, mutant)),
    );
    if (reaching.length === 0) return { kind: 'unreached' };
    try {
      for (const isQuick of [true, false]) {
        for (const attempt of this.#attempts(mutant, reaching, isQuick)) {
          const verdict = await this.#ask(mutant, attempt);
          for (const record of this.#recordsOf(mutant, attempt.baseline)) {
            record.asked++;
            if (verdict !== undefined) record.killed++;
          }
          if (verdict !== undefined) return verdict;
        }
      }
      return { kind: 'survived' };
    } finally {
      state.active = 0;
    }
  }

  #reaches(one: FileBaseline | TestBaseline, { id }: Mutant): boolean {
    return this.#reached.get(one)?.has(id) === true;
  }

  #recordsOf({ file: source }: Mutant, { file }: FileBaseline): readonly [all: KillCount, own: KillCount] {
    const [all, own] = [file, `${source} ${file}`].map((key) => {
      const record = this.#records.get(key) ?? { asked: 0, killed: 0 };
      this.#records.set(key, record);
      return record;
    });
    if (all === undefined || own === undefined) throw new Error('unreachable');
    return [all, own];
  }

  #attempts(mutant: Mutant, reaching: readonly FileBaseline[], isQuick: boolean): readonly Attempt[] {
    // A module-level value is computed only at load, so any test that reads it may notice the mutant.
    const isValue = reaching.every(({ tests }) => !tests.some((test) => this.#reaches(test, mutant)));
    const near = this.#neighbours.get(mutant.file)?.[isQuick ? 'importing' : 'own'] ?? new Set();
    const isConcerned = (isLoaded: boolean, test: TestBaseline): boolean =>
      this.#reaches(test, mutant) ||
      (isLoaded && isValue && isQuick) ||
      (isLoaded && (isValue || isQuick) && test.reached.some((id) => near.has(id)));
    const attempts = reaching.map((baseline) => {
      const isLoaded = this.#reaches(baseline, mutant);
      const tests = [...baseline.tests.entries()]
        .filter(([, test]) => test.ms <= QUICK_MS_MAX === isQuick && isConcerned(isLoaded, test))
        .toSorted(([, a], [, b]) => this.#order(mutant, a, b))
        .map(([index]) => index);
      return { baseline, isLoaded, tests, rank: this.#rank(mutant, baseline, tests, isLoaded) };
    });
    return attempts
      .filter(({ tests, isLoaded }) => tests.length > 0 || (isQuick && isLoaded))
      .toSorted((a, b) => b.rank - a.rank);
  }

  #order(mutant: Mutant, a: TestBaseline, b: TestBaseline): number {
    return Number(this.#reaches(b, mutant)) - Number(this.#reaches(a, mutant)) || a.ms - b.ms;
  }

  /** Expected kills per millisecond. */
  #rank(mutant: Mutant, baseline: FileBaseline, tests: readonly number[], isLoaded: boolean): number {
    const [all, own] = this.#recordsOf(mutant, baseline);
    const chance = (all.killed + 4 * own.killed + 1) / (all.asked + 4 * own.asked + 2);
    const ms = tests.reduce((sum, index) => sum + (baseline.tests[index]?.ms ?? 0), 5);
    return chance / (ms + (isLoaded ? baseline.load.ms : 0));
  }

  async #ask(mutant: Mutant, { baseline, tests, isLoaded }: Attempt): Promise<MutantVerdict | undefined> {
    const { file } = baseline;
    state.active = isLoaded ? mutant.id : 0;
    const loaded =
      (isLoaded ? undefined : this.#loaded.get(file)) ?? (await loadTestFile(file, baseline.load));
    if (loaded.failure !== undefined) return verdictOf(file);
    if (!isLoaded) this.#loaded.set(file, loaded);
    for (const index of tests) {
      const usual = baseline.tests[index];
      const test = loaded.tests[index];
      if (test === undefined || usual === undefined) return verdictOf(file);
      state.active = mutant.id;
      if ((await runTest(file, test, usual)) === undefined) continue;
      const verdict = verdictOf(`${file} "${test.name}"`);
      if (isLoaded || (await this.#isCausedByMutant(mutant, baseline, loaded, index))) return verdict;
    }
    return undefined;
  }

  /**
   * Whether the mutant caused a failure. The file was loaded earlier for other mutants, so the test must pass
   * again with this mutant switched off. If it does not, state has leaked, and the test is repeated on a
   * freshly loaded file.
   */
  async #isCausedByMutant(
    mutant: Mutant,
    baseline: FileBaseline,
    loaded: LoadedTestFile,
    index: number,
  ): Promise<boolean> {
    const { file } = baseline;
    const [usual, test] = [baseline.tests[index], loaded.tests[index]];
    if (usual === undefined || test === undefined) return true;
    state.active = 0;
    if ((await runTest(file, test, usual)) === undefined) return true;
    const fresh = await loadTestFile(file, baseline.load);
    this.#loaded.set(file, fresh);
    state.active = mutant.id;
    const again = fresh.tests[index];
    if (again === undefined || (await runTest(file, again, usual)) === undefined) return false;
    // The mutant may have corrupted the freshly loaded file too.
    this.#loaded.delete(file);
    return true;
  }
}

function verdictOf(by: string): MutantVerdict {
  return { kind: state.hasHungUp ? 'endless' : 'killed', by };
}
