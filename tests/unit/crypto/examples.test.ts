import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const path = fileURLToPath(new URL('../../../examples/collusion.ts', import.meta.url));

it('the collusion example shows that t proxies recover the granted compartment and nothing else', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--no-warnings', path]);
  expect(stdout).toContain('The drill holds.');
  expect(stdout).not.toContain('UNTRUE');
  // Check for both outcomes, so that the test fails if the example recovers either nothing or everything.
  expect(stdout).toMatch(/3 proxies and Bob pool[^\n]*\n[^\n]*: recovered/);
  expect(stdout).toMatch(/2 proxies and Bob pool[^\n]*\n[^\n]*: not recovered/);
  expect(stdout).toMatch(/granted\): opens/);
  expect(stdout).toMatch(/stays shut/);
});
