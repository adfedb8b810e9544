import { expect, it } from 'vitest';
import { sha256, toHex, uint32 } from '#crypto';
import { SortedMap } from '../../../storage/ledger/sorted-map.ts';

/** Keys whose order is unrelated to the number. */
const keyOf = (number: number): string => toHex(sha256(uint32(number))).slice(0, 8);

it('iterates in key order from any key, while thousands of entries are added and removed', () => {
  const map = new SortedMap<number>();
  const plain = new Map<string, number>();
  const check = (from: string): void =>
    expect([...map.from(from)]).toEqual(
      [...plain].filter(([key]) => key >= from).toSorted(([a], [b]) => (a < b ? -1 : 1)),
    );
  for (let i = 0; i < 12_000; i += 1) {
    const key = keyOf((i * 7) % 3_000);
    // The map first grows, and then shrinks to nothing.
    if (i < 6_000 ? i % 5 === 0 : true) {
      map.delete(key);
      plain.delete(key);
    } else {
      map.set(key, i);
      plain.set(key, i);
    }
    expect(map.get(key)).toBe(plain.get(key));
    if (i % 1_500 === 0) for (const from of ['', keyOf(i), keyOf(i + 1), 'g']) check(from);
    if (i === 5_999) expect(plain.size).toBeGreaterThan(2_000);
  }
  expect([...map.from('')]).toEqual([]);
  map.set('b', 1);
  expect([...map.from('a')]).toEqual([['b', 1]]);
});

it('loses no other key when one is removed right after being added', () => {
  const map = new SortedMap<number>();
  map.set('c', 1);
  expect([...map.from('')]).toEqual([['c', 1]]);
  map.set('b', 2);
  map.delete('b');
  expect([...map.from('')]).toEqual([['c', 1]]);
});
