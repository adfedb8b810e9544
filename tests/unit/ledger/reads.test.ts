import { expect, it } from 'vitest';
import { utf8 } from '#crypto';
import { carryOverReads, readsOf, restoreState } from '#consensus/ledger';

it('the read cache carries over to the next state with the block’s changes, and the old state is unaffected', () => {
  const [kept, changed, removed, added] = [1, 2, 3, 4].map((byte) => new Uint8Array(32).fill(byte)) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  const before = restoreState([kept, changed, removed].map((key) => [key, utf8('old')] as const));
  const former = readsOf(before);
  const first = [kept, changed, removed, added].map(former);
  const changes = [
    [changed, utf8('new')],
    [removed, null],
    [added, utf8('new')],
  ] as [Uint8Array, Uint8Array | null][];
  const after = before.with(changes);
  carryOverReads(before, after, changes);
  const next = readsOf(after);
  expect([kept, changed, removed, added].map(next)).toEqual([
    utf8('old'),
    utf8('new'),
    undefined,
    utf8('new'),
  ]);
  // The array must be the same object, because its decoded entry is looked up by identity.
  expect(next(kept)).toBe(first[0]);
  for (const get of [former, readsOf(before)])
    expect([kept, changed, removed, added].map(get)).toEqual([
      utf8('old'),
      utf8('old'),
      utf8('old'),
      undefined,
    ]);
  expect([kept, changed, removed, added].map(next)).toEqual([
    utf8('old'),
    utf8('new'),
    undefined,
    utf8('new'),
  ]);
});
