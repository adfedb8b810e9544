/**
 * Checks that are too slow for the normal suite: 10^6 seals without a repetition, flipping every bit of every
 * artefact, and fuzzing every decoder for minutes.
 *
 * Run: `npm run long:crypto [seals | flips | fuzz ...]`; without an argument it runs all. `PHR_FUZZ_SECONDS`
 * (default 60 per decoder) and `PHR_SEED` go to the fuzzer. Exits with 1 if one fails.
 */
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { printTable } from './measure.ts';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
/** The tests' timeout is a multiple of this value, which makes it three hours. */
const WAIT_SECONDS = '1800';

const vitestOn = (path: string): string[] => ['node_modules/vitest/vitest.mjs', 'run', path];

const PARTS: Readonly<Record<string, { args: string[]; environment: NodeJS.ProcessEnv }>> = {
  seals: { args: ['tests/bench/crypto/nonce-uniqueness.ts'], environment: {} },
  flips: {
    args: vitestOn('tests/unit/crypto/attacks/bit-flips.long.test.ts'),
    environment: { PHR_LONG: '1' },
  },
  fuzz: {
    args: vitestOn('tests/property/crypto/fuzz.slow.test.ts'),
    environment: { PHR_FUZZ_SECONDS: process.env['PHR_FUZZ_SECONDS'] ?? '60' },
  },
};

function run(args: readonly string[], environment: NodeJS.ProcessEnv): Promise<number> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, PHR_WAIT_SECONDS: WAIT_SECONDS, ...environment };
    const child = spawn(process.execPath, args, { cwd: ROOT, stdio: 'inherit', env });
    child.on('error', reject);
    child.on('close', (code) => resolve(code ?? 1));
  });
}

const asked = process.argv.slice(2);
const unknown = asked.filter((name) => PARTS[name] === undefined);
if (unknown.length > 0) throw new Error(`no such part: ${unknown.join(', ')}`);
const rows: string[][] = [];
for (const [name, { args, environment }] of Object.entries(PARTS)) {
  if (asked.length > 0 && !asked.includes(name)) continue;
  const startMs = performance.now();
  const code = await run(args, environment);
  const minutes = ((performance.now() - startMs) / 60_000).toFixed(1);
  rows.push([name, minutes, code === 0 ? 'passed' : 'FAILED']);
  if (code !== 0) process.exitCode = 1;
}
printTable('Long runs', ['', 'minutes', ''], rows);
