import {
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { updateManual } from '../../../scripts/package/manual.ts';

it('brings the shipped manual up to date, and leaves unchanged files alone', () => {
  const root = mkdtempSync(join(tmpdir(), 'phr-manual-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const lib = join(root, 'lib');
  const write = (file: string, text: string) => {
    mkdirSync(dirname(join(root, file)), { recursive: true });
    writeFileSync(join(root, file), text);
  };
  for (const file of ['client/README.md', 'docs/KEPT.md', 'docs/EDITED.md', 'docs/GONE.md'])
    write(file, 'old');
  updateManual(root, lib);
  utimesSync(join(lib, 'docs/KEPT.md'), 0, 0);

  write('docs/EDITED.md', '[shipped](KEPT.md), [not shipped](../client/README.md)');
  rmSync(join(root, 'docs/GONE.md'));
  updateManual(root, lib);

  expect(globSync('**/*.md', { cwd: lib }).toSorted()).toEqual([
    'README.md',
    'docs/EDITED.md',
    'docs/KEPT.md',
  ]);
  expect(readFileSync(join(lib, 'docs/EDITED.md'), 'utf8')).toBe('[shipped](KEPT.md), not shipped');
  expect(statSync(join(lib, 'docs/KEPT.md')).mtimeMs).toBe(0);
});
