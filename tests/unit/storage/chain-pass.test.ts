import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { ChainFile } from '../../../storage/ledger/chain-file.ts';
import { scratchDirectory } from './scratch-directory.ts';

it('finds in one pass the entries that single reads find, whatever their size and place', () => {
  const path = join(scratchDirectory(), 'chain.log');
  const written = new ChainFile(path, 'wx+');
  // The third crosses the end of the first large read, and the fourth fits in none.
  const positions = [10, 700_000, 700_000, 1_500_000, 10].map((bytes, height) =>
    written.append({
      height,
      block: Buffer.alloc(bytes, 7),
      certificate: Buffer.of(1),
      changes: Buffer.of(),
    }),
  );
  written.close();
  const intact = readFileSync(path);
  const found = (bytes: Buffer, shift = 0): boolean[] => {
    writeFileSync(path, bytes);
    const file = new ChainFile(path, 'r');
    const results = positions.map((at, height) => file.has(at, height + shift));
    file.close();
    return results;
  };
  expect(found(intact)).not.toContain(false);
  expect(found(intact, 1)).not.toContain(true);
  expect(found(intact.subarray(0, -1))).toEqual([true, true, true, true, false]);
  for (const at of positions) {
    for (const offset of [5, 40]) {
      const damaged = Buffer.from(intact);
      damaged[at + offset]! ^= 1;
      expect(found(damaged)).toEqual(positions.map((one) => one !== at));
    }
  }
});
