/**
 * Line coverage of `crypto/` by its own tests, from V8's block counts. The files run with their types blanked
 * out, so offsets match the source. It prints the lines that no test runs, and exits with 1 if there are any.
 * It also prints the lines with an untaken branch: defaults of indexed reads, which only the type checker needs.
 *
 *   node --no-lazy --no-flush-bytecode scripts/mutation/line-coverage.ts
 *     --lines          omits the branches
 *     --tests draft    only test files whose path contains this
 */
import { Session } from 'node:inspector/promises';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { importAfresh, installHooks, keepGeneration } from './module-hooks.ts';
import { readSource, ROOT, sourceFiles, stripTypes, testFiles } from './sources.ts';
import { loadTestFile, NOT_MEASURED, runTest } from './run-test.ts';

interface Block {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}

/** The offsets that ran at least once. An inner block's count overrides that of the enclosing block. */
function ranIn(length: number, functions: readonly { readonly ranges: readonly Block[] }[]): Uint8Array {
  const ran = new Uint8Array(length);
  const blocks = functions.flatMap(({ ranges }) => ranges);
  for (const { startOffset, endOffset, count } of blocks.toSorted((a, b) => sizeOf(b) - sizeOf(a))) {
    ran.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  }
  return ran;
}

function sizeOf({ startOffset, endOffset }: Block): number {
  return endOffset - startOffset;
}

interface Lines {
  readonly all: number;
  /** Lines that never ran. */
  readonly missed: readonly number[];
  /** Lines with a branch that never ran. */
  readonly partly: readonly number[];
}

/** Classifies the lines with code. A line with only brackets does not count. */
function classifyLines(source: string, ran: Uint8Array): Lines {
  const [missed, partly]: [number[], number[]] = [[], []];
  let [all, offset] = [0, 0];
  const withoutComments = source.replaceAll(/\/\*[\s\S]*?\*\/|\/\/[^\n]*/g, (text) =>
    text.replaceAll(/[^\n]/g, ' '),
  );
  for (const [index, line] of withoutComments.split('\n').entries()) {
    const at = [...line.matchAll(/[^\s{}()[\];,]/g)].map(({ index: column }) => offset + column);
    if (at.length > 0) all++;
    if (at.length > 0 && at.every((i) => ran[i] === 0)) missed.push(index + 1);
    else if (at.some((i) => ran[i] === 0)) partly.push(index + 1);
    offset += line.length + 1;
  }
  return { all, missed, partly };
}

async function runTests(file: string): Promise<void> {
  const before = process.cpuUsage();
  const { tests, failure } = await loadTestFile(file, NOT_MEASURED);
  if (failure !== undefined) throw new Error(`${file} does not load`, { cause: failure });
  for (const test of tests) {
    const failed = await runTest(file, test, NOT_MEASURED);
    if (failed !== undefined) throw new Error(`${file}: "${test.name}" fails`, { cause: failed });
  }
  const { user, system } = process.cpuUsage(before);
  process.stderr.write(`  ${file}: ${((user + system) / 1e6).toFixed(1)} s\n`);
}

/**
 * The coverage of each file of crypto/ while `run` runs. The counts are read once: reading resets them, and V8's later
 * reports omit functions that were not called.
 */
async function measure(
  run: () => Promise<void>,
): Promise<readonly (readonly [file: string, lines: Lines])[]> {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  await run();
  const { result } = await session.post('Profiler.takePreciseCoverage');
  return sourceFiles().map((file) => {
    const scripts = result.filter(({ url }) => fileOf(url) === file);
    if (scripts.some(({ url }) => !url.includes('?generation=')))
      throw new Error(`${file} was loaded past the hooks`);
    const source = stripTypes(readSource(file));
    return [file, classifyLines(source, ranIn(source.length, scripts[0]?.functions ?? []))];
  });
}

/**
 * Compiles the libraries before the profiler starts, so that they get no coverage counters, which make Argon2
 * and the curves many times slower. `--no-lazy` compiles them on import, and `--no-flush-bytecode` keeps them
 * compiled.
 */
async function compileLibraries(): Promise<void> {
  const names = sourceFiles().flatMap((file) => readSource(file).match(/(?<=')@noble\/[^']+/g) ?? []);
  for (const name of new Set(names)) await import(name);
}

async function main(isLinesAlone: boolean, only: string): Promise<void> {
  await compileLibraries();
  installHooks(new Map());
  keepGeneration();
  const coverage = await measure(async () => {
    // Load every file, so that unused ones are reported. Type-only files have no lines.
    for (const file of sourceFiles()) await importAfresh(file);
    for (const file of testFiles()) if (file.includes(only)) await runTests(file);
  });
  let [total, missing] = [0, 0];
  for (const [file, { all, missed, partly }] of coverage) {
    total += all;
    missing += missed.length;
    if (missed.length > 0) console.log(`${file}: not run ${missed.join(', ')}`);
    if (!isLinesAlone && partly.length > 0)
      console.log(`${file}: a branch not taken in ${partly.join(', ')}`);
  }
  console.log(
    `${total - missing} of ${total} lines of crypto/ run (${(100 * (1 - missing / total)).toFixed(1)} %)`,
  );
  process.exitCode = missing === 0 ? 0 : 1;
}

function fileOf(url: string): string {
  const [address = ''] = url.split('?');
  return address.startsWith('file:') ? relative(ROOT, fileURLToPath(address)).replaceAll('\\', '/') : '';
}

const { values } = parseArgs({
  options: { lines: { type: 'boolean', default: false }, tests: { type: 'string', default: '' } },
});
await main(values.lines, values.tests);
