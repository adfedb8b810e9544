import { expect, test } from 'vitest';
import { HeightRingBuffer } from '../../../../node/ledger/height-ring-buffer.ts';

test('keeps the last few heights, and returns each evicted value', () => {
  const kept = new HeightRingBuffer<string>(3);
  expect([1, 2, 3, 4].map((height) => kept.put(height, `of ${height}`))).toEqual([
    undefined,
    undefined,
    undefined,
    'of 1',
  ]);
  expect([0, 1, 2, 4, 5, -1].map((height) => kept.at(height))).toEqual([
    undefined,
    undefined,
    'of 2',
    'of 4',
    undefined,
    undefined,
  ]);
});

test('does not return the value of another height after heights were skipped', () => {
  const kept = new HeightRingBuffer<string>(3);
  kept.put(1, 'old');
  kept.put(101, 'new');
  expect([kept.at(100), kept.at(101)]).toEqual([undefined, 'new']);
});
