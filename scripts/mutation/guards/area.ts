/** An area: the sources whose guards are disabled, their nearest tests, and the survivors that have a reason. */
import { globSync } from 'node:fs';
import { z } from 'zod';
import { tierOf } from '../../test-tiers.ts';
import { readSource, ROOT } from '../sources.ts';

const PATTERN = z
  .string()
  .transform((source) => new RegExp(source))
  .optional();

const AREA = z.strictObject({
  /** Globs. One that starts with `!` excludes. */
  sources: z.array(z.string()),
  /** Globs, in the order in which their files run. Put near and cheap tests first. */
  tests: z.array(z.string()),
  /** Names of functions that throw a refusal, besides `require…`, `assert…`, `check…` and the like. */
  helpers: PATTERN,
  /** Returned expressions that are refusals, besides `refuse(…)`, `{ ok: false }` and the like. */
  refusals: PATTERN,
  /** Names of functions that refuse by returning false, undefined, null or an empty list. */
  permissions: PATTERN,
  /**
   * Single conditions to disable, such as one part of a compound check or the test of a filter, by file. Each is written as
   * `function: expression`, under the value with which it refuses. The file need not be among the sources.
   */
  clauses: z
    .record(z.string(), z.strictObject({ true: z.array(z.string()), false: z.array(z.string()) }).partial())
    .default({}),
  survivors: z.array(
    z.strictObject({
      file: z.string(),
      /** As `--survivors` prints them. */
      guards: z.array(z.string()).min(1),
      /**
       * `redundant`: another check, which the reason names, refuses the same input. `no-refusal`: the code only looks
       * like a guard. `untested`: it counts against the score.
       */
      kind: z.enum(['redundant', 'no-refusal', 'untested']),
      reason: z.string().min(20),
    }),
  ),
});

export type Area = z.infer<typeof AREA>;

/** Reads `areas/NAME.json`, and expands its globs. */
export function readArea(name: string): Area {
  const area = AREA.parse(JSON.parse(readSource(`scripts/mutation/guards/areas/${name}.json`)));
  // Only tests that continuous integration runs count. Vite's loader would bypass the instrumented sources.
  const tests = expand(area.tests).filter(
    (file) => file.endsWith('.test.ts') && tierOf(file) !== 'long' && !file.includes('.vite.'),
  );
  return { ...area, sources: expand(area.sources), tests };
}

function expand(globs: readonly string[]): string[] {
  const exclude = globs.filter((glob) => glob.startsWith('!')).map((glob) => glob.slice(1));
  const isSlow = (file: string): number => Number(file.includes('.slow.'));
  const files = globs
    .filter((glob) => !glob.startsWith('!'))
    .flatMap((glob) => {
      const found = globSync(glob, { cwd: ROOT, exclude }).map((file) => file.replaceAll('\\', '/'));
      if (found.length === 0) throw new Error(`no file matches ${glob}`);
      return found.toSorted((a, b) => isSlow(a) - isSlow(b) || (a < b ? -1 : 1));
    });
  return [...new Set(files)];
}
