import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { plantedFiles, PlantedTree, ROOT, runTool } from './planted-tree.ts';

const FOLDERS = [
  'base',
  'crypto',
  'consensus',
  'storage',
  'node',
  'client',
  'servers',
  'cli',
  'dashboard',
  'tests',
];
const LINES_MAX = 800;
const FUNCTION_LINES_MAX = 100;
const COMPLEXITY_MAX = 40;
/** A placeholder code for unused disable directives, which the linter reports without a rule code. */
const UNUSED_DIRECTIVE = 'unused-directive';

const Report = z.object({
  diagnostics: z.array(z.object({ code: z.string().default(UNUSED_DIRECTIVE), filename: z.string() })),
});

const lines = (count: number): string =>
  Array.from({ length: count }, (_, n) => `export const value${n} = ${n};\n`).join('');
const functionWithLines = (bodyLines: number): string =>
  `export function sum(): number {\n  let total = 0;\n${'  total += 1;\n'.repeat(bodyLines - 2)}  return total;\n}\n`;
const functionWithPaths = (paths: number): string =>
  `export function sum(n: number): number {\n  let total = 0;\n${'  if (n > total) total += 1;\n'.repeat(paths - 1)}  return total;\n}\n`;

const planted = (await Promise.all(FOLDERS.map((folder) => plantedFiles(folder)))).flat();
const generated = [
  { path: 'storage/too-long.ts', text: lines(LINES_MAX + 1), expected: ['eslint(max-lines)'] },
  {
    path: 'storage/just-fits.ts',
    text: `// Comments and blank lines do not count.\n\n${lines(LINES_MAX)}`,
    expected: [],
  },
  {
    path: 'storage/long-function.ts',
    text: functionWithLines(FUNCTION_LINES_MAX),
    expected: ['eslint(max-lines-per-function)'],
  },
  { path: 'storage/short-function.ts', text: functionWithLines(FUNCTION_LINES_MAX - 2), expected: [] },
  {
    path: 'storage/tangled.ts',
    text: functionWithPaths(COMPLEXITY_MAX + 1),
    expected: ['eslint(complexity)'],
  },
  { path: 'storage/branching.ts', text: functionWithPaths(COMPLEXITY_MAX), expected: [] },
];

describe('the linter, with the configuration of the project', () => {
  let tree: PlantedTree;
  let found: Map<string, Set<string>>;

  beforeAll(async () => {
    tree = await PlantedTree.create();
    for (const { path, text } of generated) await tree.write(path, text);
    const args = ['--type-aware', '--deny-warnings', '-f', 'json', ...FOLDERS];
    const { code, output } = await runTool('oxlint', args, tree.directory);
    expect(code).toBe(1);
    found = new Map();
    for (const { code: rule, filename } of Report.parse(JSON.parse(output)).diagnostics) {
      found.set(filename, (found.get(filename) ?? new Set()).add(rule));
    }
  });
  afterAll(() => tree.remove());

  const reported = (path: string): string[] => [...(found.get(path) ?? [])].toSorted();
  const violations = [...planted, ...generated].filter(({ expected }) => expected.length > 0);
  const controls = [...planted, ...generated].filter(({ expected }) => expected.length === 0);

  it.each(violations)('reports $path as $expected and nothing else', ({ path, expected }) => {
    expect(reported(path)).toEqual(expected);
  });

  it.each(controls)('accepts $path', ({ path }) => {
    expect(reported(path)).toEqual([]);
  });

  it('has a violation and a control for every top-level folder', () => {
    for (const folder of FOLDERS) {
      expect(violations.filter(({ path }) => path.startsWith(`${folder}/`)).length, folder).toBeGreaterThan(
        0,
      );
      expect(controls.filter(({ path }) => path.startsWith(`${folder}/`)).length, folder).toBeGreaterThan(0);
    }
  });

  it("checks the project's real files, not only the planted ones", async () => {
    const { output } = await runTool('oxlint', ['--debug=files', '.'], ROOT);
    for (const path of ['crypto/index.ts', 'consensus/index.ts', 'storage/index.ts', 'cli/main.ts']) {
      expect(output, path).toContain(path);
    }
    expect(output).not.toContain('tests/gates/planted/');
  });
});
