/** The worker process that runs the tests, judging its assigned mutants one at a time. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { measureBaseline, type FileBaseline } from './baseline.ts';
import { Judge } from './judge.ts';
import { installHooks } from './module-hooks.ts';
import {
  importersOf,
  inputsFingerprint,
  instrumentPackage,
  sourceFiles,
  testFiles,
  testInputFiles,
} from './sources.ts';
import { seedRandomness } from './run-test.ts';
import { Verdicts, VERDICTS_FOLDER } from './verdicts.ts';

/** Reloaded modules are never freed, so a worker that reaches this size is replaced. */
const RESIDENT_BYTES_MAX = 1.5 * 2 ** 30;
export const MEMORY_LIMIT_EXIT_CODE = 75;

const ALIVE_EVERY_MS = 2_000;

const TOOL_FILES = ['instrument', 'operators', 'exclusions', 'run-test', 'test-interface'].map(
  (name) => `scripts/mutation/${name}.ts`,
);

/** The baseline of each test file. A file runs again only if it or its inputs have changed. */
async function loadBaselines(): Promise<readonly FileBaseline[]> {
  const folder = join(VERDICTS_FOLDER, 'baselines');
  mkdirSync(folder, { recursive: true });
  const shared = [
    ...sourceFiles(),
    ...testInputFiles().filter((file) => !file.endsWith('.test.ts')),
    ...TOOL_FILES,
  ];
  const baselines: FileBaseline[] = [];
  for (const file of testFiles()) {
    const path = join(folder, `${inputsFingerprint([...shared, file])}.json`);
    if (!existsSync(path)) writeFileSync(path, JSON.stringify(await measureBaseline(file)));
    baselines.push(JSON.parse(readFileSync(path, 'utf8')) as FileBaseline);
  }
  return baselines;
}

/** Judges the mutants with these ids that have no verdict yet; ends the process. */
export async function runMutationWorker(ids: readonly number[]): Promise<void> {
  // A mutant's background errors do not count; only a test's own failure does.
  process.on('unhandledRejection', () => undefined);
  // A heartbeat shows that the process is not blocked, however long its tests take.
  setInterval(() => process.send?.({ kind: 'alive' }), ALIVE_EVERY_MS);
  const { mutants, sources } = instrumentPackage();
  installHooks(sources);
  seedRandomness();
  // The first counterexample is enough: shrinking takes most of the time and changes no verdict.
  fc.configureGlobal({ seed: 1, endOnFailure: true });
  const judge = new Judge(await loadBaselines(), mutants, importersOf(sourceFiles()));
  const verdicts = new Verdicts(mutants);
  for (const id of ids) {
    const mutant = mutants[id - 1];
    if (mutant === undefined || verdicts.of(mutant) !== undefined) continue;
    process.send?.({ kind: 'asked', id: mutant.id });
    verdicts.add(mutant, await judge.judge(mutant));
    if (process.memoryUsage.rss() > RESIDENT_BYTES_MAX) process.exit(MEMORY_LIMIT_EXIT_CODE);
  }
  process.exit(0);
}
