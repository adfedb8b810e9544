import { expect, test } from 'vitest';
import { DOMAIN, sha256, toHex } from '#crypto';
import { LedgerState } from '#consensus/ledger';
import { naiveLeaf, tagged } from './naive-map.ts';
import { fc } from '../../seeded.ts';

const bytes32 = fc.uint8Array({ minLength: 32, maxLength: 32 });

test('a leaf’s hash matches the reference implementation', async () => {
  await fc.assert(
    fc.property(bytes32, fc.uint8Array({ maxLength: 300 }), (key, value) => {
      const { root } = new LedgerState(null).with([[key, value]]);
      expect(toHex(root)).toBe(toHex(naiveLeaf(key, value)));
    }),
    { numRuns: 500 },
  );
});

test('a branch’s hash matches the reference implementation, for every bit', () => {
  for (let bit = 0; bit < 256; bit++) {
    const left = sha256(Uint8Array.of(bit));
    left[bit >> 3] = (left[bit >> 3] ?? 0) & ~(0x80 >> (bit & 7));
    const right = Uint8Array.from(left);
    right[bit >> 3] = (right[bit >> 3] ?? 0) | (0x80 >> (bit & 7));
    const value = sha256(left);
    const { root } = new LedgerState(null).with([
      [left, value],
      [right, left],
    ]);
    const expected = tagged(
      DOMAIN.stateNode,
      naiveLeaf(left, value),
      naiveLeaf(right, left),
      Uint8Array.of(bit),
    );
    expect(toHex(root)).toBe(toHex(expected));
  }
});

test('large values are stored and hashed in full', () => {
  const key = new Uint8Array(32).fill(7);
  const value = Uint8Array.from({ length: 300_000 }, (_, i) => (i * 31) & 0xff);
  const state = new LedgerState(null).with([[key, value]]);
  expect(toHex(state.root)).toBe(toHex(naiveLeaf(key, value)));
  expect(sha256(state.get(key) ?? new Uint8Array(0))).toEqual(sha256(value));
});
