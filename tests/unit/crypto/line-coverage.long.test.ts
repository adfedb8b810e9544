import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { classifyEquivalents } from '../../../scripts/mutation/equivalents.ts';
import { instrumentPackage } from '../../../scripts/mutation/sources.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const TIMEOUT_MS = 1_800_000;

function coverage(...args: string[]): { readonly code: number | null; readonly output: string } {
  const flags = ['--no-warnings', '--no-lazy', '--no-flush-bytecode'];
  const command = [...flags, 'scripts/mutation/line-coverage.ts', ...args];
  // Code from the compile cache has no counters.
  const env = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' };
  const done = spawnSync(process.execPath, command, {
    cwd: root,
    env,
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
  });
  return { code: done.status, output: `${done.stdout}${done.stderr}` };
}

describe('line coverage of crypto/', () => {
  it(
    'the crypto tests run every line, including the code for drafts and dealing shares',
    { timeout: TIMEOUT_MS },
    () => {
      const { code, output } = coverage('--lines');
      expect(output).toMatch(/^(\d{4}) of \1 lines of crypto\/ run \(100\.0 %\)$/m);
      expect(code).toBe(0);
    },
  );

  it('the check fails for a line that no test runs', { timeout: TIMEOUT_MS }, () => {
    const { code, output } = coverage('--lines', '--tests', 'unit/crypto/keystore/draft');
    expect(output).toMatch(/^crypto\/sharing\/sub-dealing\.ts: not run \d/m);
    expect(output).not.toMatch(/^crypto\/keystore\/draft\.ts: not run/m);
    expect(code).toBe(1);
  });

  it(
    'a line is not counted as covered just because tests call other functions in its file',
    { timeout: TIMEOUT_MS },
    () => {
      const { output } = coverage('--lines', '--tests', 'unit/crypto/box');
      expect(output).toMatch(/^crypto\/bytes\.ts: not run \d/m);
    },
  );
});

it('every mutant listed as equivalent still exists in crypto/', { timeout: TIMEOUT_MS }, () => {
  expect(classifyEquivalents(instrumentPackage().mutants).problems).toEqual([]);
});
