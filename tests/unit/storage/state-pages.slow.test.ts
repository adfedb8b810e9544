import fs, { statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openLedgerStore } from '#storage';
import { openStatePages, PAGES_FILE } from '../../../storage/ledger/state-pages.ts';
import { fc } from '../../seeded.ts';
import { scratchDirectory } from './scratch-directory.ts';

const NOTHING = new Uint8Array(0);
const pageOf = (byte: number): Uint8Array => new Uint8Array(3000).fill(byte);

it('keeps exactly the same pages free after a restart', () => {
  const directory = scratchDirectory();
  const first = openLedgerStore(directory);
  const numbers = Array.from({ length: 40 }, (_, i) => first.pages().add(pageOf(i), i));
  const obsolete = numbers.filter((_, i) => i % 4 === 0);
  first.pages().saveNow({ height: 1, name: NOTHING, obsolete });
  first.close();
  const second = openLedgerStore(directory);
  const pages = second.pages();
  const reused = obsolete.map(() => pages.add(pageOf(99), 99));
  expect(new Set(reused)).toEqual(new Set(obsolete));
  for (const [i, number] of numbers.entries())
    expect(pages.read(number, i % 4 === 0 ? 99 : i)).toEqual(pageOf(i % 4 === 0 ? 99 : i));
  expect(numbers).not.toContain(pages.add(pageOf(100), 100));
  second.close();
});

it('saves and reopens with more free pages than one page can list', () => {
  const directory = scratchDirectory();
  const first = openStatePages(directory);
  // Use page numbers beyond the end of the file, which avoids writing 9 GB.
  const obsolete = Array.from({ length: 2_200_000 }, (_, i) => (2_210_000 - i) * 4096 + 1);
  first.saveNow({ height: 1, name: NOTHING, obsolete });
  first.close();
  const second = openStatePages(directory);
  expect(second.saved.height).toBe(1);
  expect(second.add(pageOf(1), 1)).toBe(obsolete.at(-1));
  second.close();
});

it('reuses bundled pages without overwriting a saved one, across crashes', async () => {
  const step = fc.record({
    pages: fc.integer({ min: 1, max: 600 }),
    end: fc.constantFrom('save', 'save', 'crash'),
  });
  const property = fc.property(fc.array(step, { minLength: 16, maxLength: 16 }), (steps) => {
    const directory = scratchDirectory();
    const open = () => openStatePages(directory, PAGES_FILE, { listedMax: 0 });
    let pages = open();
    let saved = { mark: 0, numbers: [] as number[] };
    for (const [mark, { pages: length, end }] of steps.entries()) {
      const numbers = Array.from({ length }, () => pages.add(Uint8Array.of(mark), mark));
      expect(new Set(numbers).size).toBe(length);
      if (end === 'save') {
        pages.saveNow({ height: mark, name: NOTHING, obsolete: saved.numbers });
        saved = { mark, numbers };
      } else {
        pages.close();
        pages = open();
      }
      expect(saved.numbers.filter((number) => pages.read(number, saved.mark)[0] !== saved.mark)).toEqual([]);
    }
    pages.close();
    // The file holds at most three states with their page lists: the state being written, the saved state and
    // its predecessor.
    expect(statSync(join(directory, PAGES_FILE)).size / 4096).toBeLessThan(3 * 600 + 30);
  });
  await fc.assert(property, { numRuns: 4 });
});

function injectFault(spy: { mockRestore(): void }): void {
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
}

it('refuses a page of which a full disk took only a part', () => {
  const pages = openStatePages(scratchDirectory());
  injectFault(vi.spyOn(fs, 'writeSync').mockReturnValueOnce(4096));
  expect(() => pages.add(new Uint8Array(6000), 1)).toThrow('the write to the disk failed');
  pages.close();
});

it('frees no page twice after a failed save', () => {
  const pages = openStatePages(scratchDirectory());
  const save = (): void => pages.saveNow({ height: 1, name: NOTHING, obsolete: [] });
  save();
  injectFault(
    vi.spyOn(fs, 'fdatasyncSync').mockImplementationOnce(() => {
      throw new Error('ENOSPC');
    }),
  );
  expect(save).toThrow('ENOSPC');
  save();
  save();
  const numbers = [1, 2, 3].map((i) => pages.add(pageOf(i), i));
  save();
  numbers.push(...[4, 5, 6].map((i) => pages.add(pageOf(i), i)));
  save();
  for (const [i, number] of numbers.entries()) expect(pages.read(number, i + 1)).toEqual(pageOf(i + 1));
  pages.close();
});
