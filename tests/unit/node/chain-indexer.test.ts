import { expect, it } from 'vitest';
import { uint64, utf8 } from '#crypto';
import { openLedgerStore } from '#storage';
import { ChainIndexer } from '../../../node/indexes/chain-indexer.ts';
import { scratchDirectory } from '../storage/scratch-directory.ts';

const logger = { debug() {}, info() {}, warn() {}, error() {} };
const BLOCKS = 40;
const BLOCK_MS = 3;

it('a node that is far behind yields to the event loop every few blocks, and indexes them all', () => {
  const store = openLedgerStore(scratchDirectory());
  for (let height = 1; height <= BLOCKS; height += 1)
    store.commit({ height, block: uint64(height), certificate: utf8('c'), changes: [] });
  const turns: (() => void)[] = [];
  let done = 0;
  const rows = new ChainIndexer({
    store,
    logger,
    clock: { now: () => 0, setTimeout: (turn) => (turns.push(turn), () => undefined) },
    height: () => BLOCKS,
    name: 'slow',
    rowsOf: ({ block }) => {
      const endMs = performance.now() + BLOCK_MS;
      while (performance.now() < endMs);
      done += 1;
      return [['slow', block, utf8('row')]];
    },
  });
  rows.wake();
  const inOneTurn: number[] = [];
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) {
    const before = done;
    turn();
    inOneTurn.push(done - before);
  }
  expect(Math.max(...inOneTurn)).toBeLessThanOrEqual(5);
  expect([...store.list('slow')].map(([key]) => key)).toEqual(
    Array.from({ length: BLOCKS }, (_, i) => uint64(i + 1)),
  );
  store.close();
});

it('blocks that add no index rows cause no write of their own, and the latest are reindexed after a crash', () => {
  const store = openLedgerStore(scratchDirectory());
  let height = 0;
  let writes = 0;
  const commit = (): void => {
    height += 1;
    store.commit({ height, block: uint64(height), certificate: utf8('c'), changes: [] });
  };
  const open = (seen: number[]): ChainIndexer =>
    new ChainIndexer({
      store: {
        blockAt: (at) => store.blockAt(at),
        get: (room, key) => store.get(room, key),
        writeSoon: (rows) => {
          writes += 1;
          store.writeSoon(rows);
        },
      },
      logger,
      clock: { now: () => 0, setTimeout: () => () => undefined },
      height: () => height,
      name: 'rare',
      rowsOf: ({ block }) => {
        const at = Number(new DataView(block.buffer, block.byteOffset).getBigUint64(0));
        seen.push(at);
        return at === 10 ? [['rare', block, utf8('row')]] : [];
      },
    });
  const [before, after]: [number[], number[]] = [[], []];
  const rows = open(before);
  for (let i = 0; i < 100; i += 1) {
    commit();
    expect(rows.indexNextBlocks()).toBe(true);
  }
  expect([rows.through(), writes]).toEqual([100, 2]);
  const again = open(after);
  while (!again.indexNextBlocks());
  expect(before).toEqual(Array.from({ length: 100 }, (_, i) => i + 1));
  expect(after).toEqual(before.slice(74));
  store.close();
});
