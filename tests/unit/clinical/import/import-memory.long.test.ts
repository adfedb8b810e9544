import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import process from 'node:process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { byTier } from '../../../tier.ts';

const run = promisify(execFile);
const program = fileURLToPath(new URL('import-memory.ts', import.meta.url));
const imported = async (megabytes: number) => {
  const { stdout } = await run(process.execPath, ['--expose-gc', program, String(megabytes)]);
  return JSON.parse(stdout) as { records: number; heldMiB: number; grownMiB: number };
};

const MEGABYTES = byTier(32, 64);

it('imports a phone’s export in constant memory', async () => {
  const [small, large] = [await imported(MEGABYTES / 8), await imported(MEGABYTES)];
  expect(large.records).toBeGreaterThan(7 * small.records);
  // Each megabyte of input adds only 30 kB of digests.
  expect(large.heldMiB - small.heldMiB).toBeLessThan(MEGABYTES / 8);
  // Measured: 114 MiB, nearly all of it garbage and heap that V8 has reserved.
  expect(large.grownMiB).toBeLessThan(160);
});
