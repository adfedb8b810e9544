import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { sha256, uint32, utf8 } from '#crypto';
import {
  DATABASE_FILE,
  openLedgerReader,
  openLedgerStore,
  rebuildLedgerDatabase,
  salvageLedger,
  salvageRows,
} from '#storage';
import { PAGE_BYTES } from '../../../storage/ledger/ledger-schema.ts';
import { scratchDirectory } from './scratch-directory.ts';

const OPTIONS = { keep: ['notes', 'refusals'], rowsAt: () => [] };
const ROWS = 60;
/** The first bytes of leaf pages (https://www.sqlite.org/fileformat.html#b_tree_pages). */
const LEAVES = new Set([10, 13]);

it.each([
  ['table', 'index', 2],
  ['table', 'notes', 2],
  ['log', 'notes', 2],
  ['log', 'notes', -1],
])('malformed pages of the %s among the %s cost only their own rows (%i)', (place, damaged, leaf) => {
  const directory = scratchDirectory();
  const store = openLedgerStore(directory);
  for (const namespace of ['index', 'refusals', 'notes'])
    for (let i = 0; i < ROWS; i += 1)
      store.put(namespace, sha256(uint32(i)).subarray(0, 4), utf8(`<${namespace}>`.padEnd(120)));
  if (place === 'table') while (!store.scrub());
  store.close();
  const file = join(directory, DATABASE_FILE);
  const bytes = readFileSync(file);
  const leaves = Array.from({ length: bytes.length / PAGE_BYTES }, (_, i) =>
    bytes.subarray(i * PAGE_BYTES, (i + 1) * PAGE_BYTES),
  ).filter((page) => LEAVES.has(page[0]!) && page.includes(`<${damaged}>`));
  let lost = 0;
  for (const page of [leaves.at(leaf)!, leaves[5]!]) {
    if (damaged === 'notes') lost += page.readUInt16BE(3);
    page.fill(0);
  }
  writeFileSync(file, bytes);
  rebuildLedgerDatabase(directory, OPTIONS);
  using ledger = openLedgerReader(directory);
  const counts = OPTIONS.keep.map((namespace) => ledger.range(namespace, new Uint8Array(0), -1).length);
  expect(counts).toEqual([ROWS - lost, ROWS]);
});

it('a large value that cannot be read costs only its own row, although it makes seeks near it fail', () => {
  const markers = Array.from({ length: 12 }, (_, i) => 100 + i);
  const pairs = markers.slice(0, 6).map((marker) => [marker, marker + 6]);
  for (const damaged of [...markers.map((marker) => [marker]), ...pairs]) {
    const directory = scratchDirectory();
    const store = openLedgerStore(directory);
    for (const marker of markers)
      store.put(OPTIONS.keep[marker % 2]!, uint32(marker), new Uint8Array(4 * PAGE_BYTES).fill(marker));
    while (!store.scrub());
    store.close();
    const file = join(directory, DATABASE_FILE);
    const bytes = readFileSync(file);
    for (const marker of damaged) {
      // An overflow page begins with the number of the next one.
      const at = bytes.indexOf(Buffer.alloc(PAGE_BYTES - 4, marker)) - 4;
      bytes.fill(0, at, at + PAGE_BYTES);
    }
    writeFileSync(file, bytes);
    rebuildLedgerDatabase(directory, OPTIONS);
    using ledger = openLedgerReader(directory);
    const lost = markers.filter((marker) => !ledger.get(OPTIONS.keep[marker % 2]!, uint32(marker)));
    expect(lost).toEqual(damaged);
  }
});

it.each([
  ['between two pages', 600, 4 * PAGE_BYTES],
  ['inside a large value', 20_000, PAGE_BYTES - 8],
])('a database that was cut short %s keeps the rows before the cut', (_place, valueBytes, lostBytes) => {
  const [directory, salvaged, merged] = [scratchDirectory(), scratchDirectory(), scratchDirectory()];
  const store = openLedgerStore(directory);
  store.commit({ height: 1, block: uint32(1), certificate: uint32(1), changes: [] });
  store.put('notes', uint32(1), uint32(1));
  while (!store.scrub());
  for (let i = 0; i < 20; i += 1) store.put('index', uint32(i), new Uint8Array(valueBytes));
  store.close();
  const file = join(directory, DATABASE_FILE);
  truncateSync(file, statSync(file).size - lostBytes);
  Array.from(salvageLedger(directory, salvaged, { ...OPTIONS, accepts: () => true }));
  openLedgerStore(merged).close();
  salvageRows(directory, merged, OPTIONS.keep);
  rebuildLedgerDatabase(directory, OPTIONS);
  for (const repaired of [directory, salvaged, merged]) {
    using ledger = openLedgerReader(repaired);
    expect(ledger.get('notes', uint32(1))).toEqual(uint32(1));
  }
});
