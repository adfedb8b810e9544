import { cpSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, vi } from 'vitest';
import { sha256, toHex, utf8 } from '#crypto';
import { LedgerState, StoredStates, type StateChange } from '#consensus/ledger';
import { StateStore } from '../../../../node/ledger/state-store.ts';
import { copyLedger, openLedgerStore, type LedgerStore } from '#storage';
import { withChecksum } from '../../../../storage/sqlite/row-checksum.ts';
import { scratchDirectory } from '../../storage/scratch-directory.ts';

/**
 * Small enough that every block writes pages, a save spans several blocks, and the state outgrows memory
 * halfway.
 */
const LIMITS = {
  heldBytesMax: 90_000,
  changedBytesMax: 100_000,
  sortedBytesMax: 40_000,
  pagesWithBlock: () => 30,
};
const STORED_AT_ONCE = { ...LIMITS, heldBytesMax: 0, changedBytesMax: 1 };
const BLOCKS = 8;

/** Adds new keys, and changes or deletes keys of earlier blocks. */
function changesAt(height: number): StateChange[] {
  const numbers = Array.from({ length: 300 }, (_, i) =>
    i < 200 ? 200 * height + i : (i * 61) % (200 * height),
  );
  return [...new Set(numbers)].map((number) => {
    const isGone = number < 200 * height && number % 3 === 0;
    return [sha256(utf8(`key ${number}`)), isGone ? null : sha256(utf8(`${height} ${number}`))];
  });
}

/** The expected state after each height, computed in memory only. */
const states = [new LedgerState(null)];
for (let height = 1; height <= BLOCKS; height++)
  states.push((states.at(-1) as LedgerState).with(changesAt(height)));
const stateAt = (height: number): LedgerState => states[height] as LedgerState;

function commit(store: LedgerStore, height: number): void {
  store.commit({ height, block: utf8('b'), certificate: utf8('c'), changes: changesAt(height) });
}

/** Opens a data directory as start-up does and checks its state. Returns the height of the saved pages. */
function expectWhole(directory: string): number {
  const store = openLedgerStore(directory);
  const { height } = store.pages().saved;
  const expected = stateAt(store.head()?.height ?? 0);
  const state = new StateStore({ store }).open(expected.root);
  const keys = changesAt(3).map(([key]) => key);
  expect(toHex(state.root)).toBe(toHex(expected.root));
  expect(Buffer.compare(state.prove(keys), expected.prove(keys))).toBe(0);
  store.close();
  return height;
}

/** Calls `moment` each time `every` pages have been written. */
function watchPages(store: LedgerStore, every: number, moment: () => void): void {
  const pages = store.pages();
  const add = pages.add.bind(pages);
  let count = 0;
  vi.spyOn(pages, 'add').mockImplementation((page, mark) => {
    const number = add(page, mark);
    if ((count += 1) % every === 0) moment();
    return number;
  });
}

/** Copies the files, to capture what would be on disk if the process were killed now. */
function copyOf(directory: string): string {
  const copy = scratchDirectory();
  cpSync(directory, copy, { recursive: true });
  return copy;
}

const FILE = 'state.pages';

it('a node that is killed at any moment of a commit still has every block and its state', async () => {
  const directory = scratchDirectory();
  const store = openLedgerStore(directory);
  const pages = store.pages();
  const copies: string[] = [];
  watchPages(store, 25, () => copies.push(copyOf(directory)));
  const stateStore = new StateStore({ store, limits: LIMITS });
  let state = stateAt(0);
  for (let height = 1; height <= BLOCKS; height++) {
    const held = state;
    const next = state.with(changesAt(height));
    commit(store, height);
    state = stateStore.advance(next, height, changesAt(height));
    expect(toHex(state.root)).toBe(toHex(stateAt(height).root));
    copies.push(copyOf(directory));
    await vi.waitFor(() => expect(pages.isSaving).toBe(false), { interval: 1, timeout: 60_000 });
    // An older state stays readable for as long as it is referenced.
    const keys = changesAt(height).map(([key]) => key);
    expect(Buffer.compare(held.prove(keys), stateAt(height - 1).prove(keys))).toBe(0);
  }
  store.close();
  const heights = [...copies, directory].map(expectWhole);
  expect(new Set(heights).size).toBeGreaterThan(3);
  expect(heights.at(-1)).toBeGreaterThan(BLOCKS / 2);
});

it('a store of the first release is migrated to pages, and the migration resumes after a kill', async () => {
  const [newer, directory] = [scratchDirectory(), scratchDirectory()];
  const store = openLedgerStore(newer);
  for (let height = 1; height <= BLOCKS; height++) commit(store, height);
  store.close();
  // `copyLedger` puts the blocks into the database, which is where the first release stored them.
  await copyLedger(join(newer, 'ledger.sqlite'), join(directory, 'ledger.sqlite'));
  const old = new DatabaseSync(join(directory, 'ledger.sqlite'));
  old.exec(`DELETE FROM changes WHERE height < ${BLOCKS}`);
  const insert = old.prepare('INSERT INTO state VALUES (?, ?, ?)');
  old.exec('BEGIN');
  for (const row of stateAt(BLOCKS - 1).entries()) insert.run(...withChecksum(...row));
  old.exec('COMMIT');
  old.close();
  const copies: string[] = [];
  const upgraded = openLedgerStore(directory);
  expect(upgraded.stateRows.baseHeight).toBe(BLOCKS - 1);
  watchPages(upgraded, 10, () => copies.push(copyOf(directory)));
  const { root } = stateAt(BLOCKS);
  expect(toHex(new StateStore({ store: upgraded, limits: LIMITS }).open(root).root)).toBe(toHex(root));
  upgraded.close();
  expect(copies.length).toBeGreaterThan(2);
  for (const copy of copies) expectWhole(copy);
  // The last copy was interrupted with some pages already written, so only part of the work remains.
  const size = (folder: string): number => statSync(join(folder, FILE)).size;
  expect(size(copies.at(-1) as string)).toBeGreaterThan(size(copies[0] as string));
  expect(expectWhole(directory)).toBeGreaterThanOrEqual(BLOCKS - 1);
});

it('pages that are lost, damaged or from another ledger are rebuilt', () => {
  const directory = scratchDirectory();
  const store = openLedgerStore(directory);
  for (let height = 1; height <= 3; height++) commit(store, height);
  new StateStore({ store, limits: STORED_AT_ONCE }).open(stateAt(3).root);
  const older = copyOf(directory);
  store.close();
  const file = join(directory, FILE);
  const whole = readFileSync(file);
  expect(expectWhole(directory)).toBe(3);
  // Damage the file's head slots and a sample of its pages.
  for (const slot of [0, 1, 2, 5, 9, 14]) {
    const at = 100 + 4096 * slot;
    const bytes = Uint8Array.from(whole);
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    writeFileSync(file, bytes);
    const opened = openLedgerStore(directory);
    const stateStore = new StateStore({ store: opened });
    const state = stateStore.open(stateAt(3).root);
    try {
      for (const [key] of stateAt(3).entries()) state.get(key);
    } catch (error) {
      expect(error).toMatchObject({ code: 'read-failed' });
      // The node must stop, or it would keep running on a damaged state.
      expect(() => stateStore.advance(state, 4, [])).toThrow('read-failed');
    }
    opened.close();
    expectWhole(directory);
  }
  rmSync(file);
  expectWhole(directory);
  const another = openLedgerStore(older);
  commit(another, 4);
  new StateStore({ store: another, limits: STORED_AT_ONCE }).open(stateAt(4).root);
  another.close();
  cpSync(join(older, FILE), file);
  expect(expectWhole(directory)).toBe(4);
});

/** A store whose pages hold the first block, and a `StateStore` that sees a state of `weight` bytes. */
function large(weight: number, changedBytesMax: number) {
  const store = openLedgerStore(scratchDirectory());
  commit(store, 1);
  for (const _step of new StateStore({ store, limits: STORED_AT_ONCE }).storeAll());
  vi.spyOn(StoredStates.prototype, 'weight', 'get').mockReturnValue(weight);
  const stateStore = () => new StateStore({ store, limits: { heldBytesMax: 0, changedBytesMax } });
  return { store, stateStore, [Symbol.dispose]: () => (vi.restoreAllMocks(), store.close()) };
}
/** The memory that one block's changes take in a state of a million keys. */
const BLOCK_BYTES = 1_900_000;

it.each([
  [1e8, 7],
  [1e9, 4],
  [1e10, 3],
])(
  'a state of %d bytes is first flushed at block %i, because a larger state leaves less memory for changes',
  (weight, first) => {
    using kept = large(weight, 5.4 * BLOCK_BYTES);
    const stateStore = kept.stateStore();
    let [state, height] = [stateStore.open(stateAt(1).root), 1];
    const add = vi.spyOn(kept.store.pages(), 'add');
    while (add.mock.calls.length === 0) {
      height += 1;
      state = stateStore.advance(state.with(changesAt(height)), height, changesAt(height));
    }
    expect(height).toBe(first);
  },
);

it.each([
  [3, 1],
  [6, 6],
])(
  'starting after block %i leaves the saved pages at block %i, and keeps later changes in memory as a running node would',
  (last, saved) => {
    using kept = large(1e8, BLOCK_BYTES);
    for (let height = 2; height <= last; height++) commit(kept.store, height);
    expect(kept.stateStore().open(stateAt(last).root).root).toEqual(stateAt(last).root);
    expect(kept.store.pages().saved.height).toBe(saved);
  },
);
