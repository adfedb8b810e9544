import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { finishRestore, installRestore } from '#node/startup/install-restore.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const OLD = ['blocks/old', 'journal/old', 'ledger/old'];
const NEW = ['blocks/new', 'ledger/new'];
const PLAN = { staged: 'restore-0', parts: ['blocks', 'ledger'], dropped: ['journal'] };

function failAtRename(number: number, work: () => void): void {
  const { renameSync } = fs;
  const spy = vi.spyOn(fs, 'renameSync').mockImplementation((from, to) => {
    if (spy.mock.calls.length === number) throw new Error('the power fails');
    renameSync(from, to);
  });
  syncBuiltinESMExports();
  try {
    expect(work).toThrow('the power fails');
  } finally {
    spy.mockRestore();
    syncBuiltinESMExports();
  }
}

it.each([1, 2, 3, 4, 5, 6])('a restore that stops at rename %d is done wholly or not at all', (number) => {
  const dataDir = scratchDirectory();
  const contents = (folder: string): string[] =>
    fs.globSync('{blocks,journal,ledger}/*', { cwd: join(dataDir, folder) }).toSorted();
  for (const path of [...OLD, ...NEW.map((one) => join(PLAN.staged, one))])
    fs.mkdirSync(join(dataDir, path), { recursive: true });
  failAtRename(number, () => installRestore(dataDir, PLAN, 7));
  finishRestore(dataDir);
  // The first rename stores the plan.
  expect([contents('.'), contents('before-restore-7')]).toEqual(number === 1 ? [OLD, []] : [NEW, OLD]);

  fs.mkdirSync(join(dataDir, 'journal/later'), { recursive: true });
  finishRestore(dataDir);
  expect(contents('.')).toContain('journal/later');
});
