import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { hashInputs } from '../../../scripts/package/stamp.ts';

const root = mkdtempSync(join(tmpdir(), 'phr-stamp-'));
afterAll(() => rmSync(root, { recursive: true }));

function changesHash(file: string) {
  const before = hashInputs(root);
  mkdirSync(dirname(join(root, file)), { recursive: true });
  writeFileSync(join(root, file), 'changed');
  return hashInputs(root) !== before;
}

it.each([
  'cli/index.ts',
  'dashboard/dist/assets/main.js',
  'scripts/package/phr.cjs',
  'tests/fixtures/fhir/NOTICE',
  'node_modules/.package-lock.json',
])('rebuilds the package after a change to %s', (file) => {
  expect(changesHash(file)).toBe(true);
});

it.each([
  'lib/node/main.js',
  'dashboard/dist.builder/lock.holder',
  'docs/SDK.md',
  'crypto/SCHEME.md',
  'examples/records.ts',
  'dashboard/dist.new-1/index.html',
  'tests/a.test.ts',
])('keeps the package after a change to %s', (file) => {
  expect(changesHash(file)).toBe(false);
});
