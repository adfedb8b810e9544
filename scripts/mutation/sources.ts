/** The sources of `crypto/` without their types, as written or with every mutant behind a switch. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseAst } from 'vitest/node';
import { instrument, type Mutant } from './instrument.ts';
import { isSyntaxNode } from './syntax-tree.ts';

export const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const PACKAGE = 'crypto';
const SWITCH_URL = new URL('mutant-switch.ts', import.meta.url).href;

/**
 * The tests that run against each mutant. Excluded are exhaustive tests, tests that build the sources or run them in
 * another process, and external suites that not every machine has.
 */
const TEST_FOLDERS = ['tests/unit/crypto', 'tests/property/crypto', 'tests/vectors/crypto'];
const EXCLUDED_TESTS = [
  'tests/unit/crypto/attacks/bit-flips.long.test.ts',
  'tests/unit/crypto/bundle.test.ts',
  'tests/unit/crypto/attacks/fresh-keys.slow.test.ts',
  'tests/unit/crypto/line-coverage.long.test.ts',
  'tests/unit/crypto/stream-memory.long.test.ts',
  'tests/property/crypto/fuzz.slow.test.ts',
  'tests/vectors/crypto/wycheproof.test.ts',
];

function filesUnder(folder: string, ending: string): string[] {
  const names = readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.endsWith(ending))
    .map((name) => `${folder}/${name.replaceAll('\\', '/')}`)
    .toSorted();
}

export function sourceFiles(): readonly string[] {
  return filesUnder(PACKAGE, '.ts');
}

export function testFiles(): readonly string[] {
  return TEST_FOLDERS.flatMap((folder) => filesUnder(folder, '.test.ts')).filter(
    (file) => !EXCLUDED_TESTS.includes(file),
  );
}

export function readSource(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

/** Everything that a verdict depends on: sources, tests, vectors and this tool. 16 hex digits. */
export function inputsFingerprint(files: readonly string[]): string {
  const hash = createHash('sha256');
  for (const file of files) hash.update(`${file}\n${readSource(file)}\n`);
  return hash.digest('hex').slice(0, 16);
}

/** The tests' input files, including helpers and vectors. */
export function testInputFiles(): readonly string[] {
  return TEST_FOLDERS.flatMap((folder) => [...filesUnder(folder, '.ts'), ...filesUnder(folder, '.json')]);
}

/** For each of `files`, the others that import it. */
export function importersOf(files: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const imports = new Map(
    files.map((file) => {
      const named = [...readSource(file).matchAll(/from '(\.[^']+)'/g)].map(([, path]) => path ?? '');
      return [file, named.map((path) => posix.join(posix.dirname(file), path))] as const;
    }),
  );
  return new Map(files.map((file) => [file, files.filter((other) => imports.get(other)?.includes(file))]));
}

/** Blanks out the types, leaving JavaScript with unchanged character offsets. */
export function stripTypes(source: string): string {
  return stripTypeScriptTypes(source, { mode: 'strip' });
}

export interface InstrumentedPackage {
  readonly mutants: readonly Mutant[];
  /** Instrumented JavaScript by file. */
  readonly sources: ReadonlyMap<string, string>;
}

/** Instruments all of `crypto/`, numbering the mutants by file and position. */
export function instrumentPackage(): InstrumentedPackage {
  const mutants: Mutant[] = [];
  const sources = new Map<string, string>();
  for (const file of sourceFiles()) {
    const original = readSource(file);
    const source = stripTypes(original);
    const program: unknown = parseAst(source);
    if (!isSyntaxNode(program)) throw new TypeError(`${file} has no syntax tree`);
    const init = { file, source, original, firstId: mutants.length + 1 };
    const instrumented = instrument(init, program, SWITCH_URL);
    mutants.push(...instrumented.mutants);
    sources.set(file, instrumented.source);
  }
  return { mutants, sources };
}
