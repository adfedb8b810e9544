import { expect, it } from 'vitest';
import { searchShared, type SharedCompartments } from '../../../../client/sdk/records/marks/shared-search.ts';

const share: SharedCompartments = {
  categories: ['allergy', 'condition'],
  marks: async () => ({
    isInForce: true,
    all: new Map([['01', 'unconverted' as const]]),
    ofShare: new Map(),
    delegated: [],
  }),
  search: async () => ({ hits: [], height: 1, complete: true, lanes: 0, proofs: 0, matched: 'device' }),
  open: async () => [],
};

it.each([
  ['type:AllergyIntolerance', 'withheld'],
  ['type:allergyintolerance', 'withheld'],
  ['type:Immunization', undefined],
])('a withheld message that mentions an allergy gives %s the gap %s', async (keywords, gap) => {
  expect((await searchShared(share, { keywords })).gap).toBe(gap);
});

it.each([
  [{}, 'withheld'],
  [{ isErased: true }, undefined],
])('a withheld entry gives the listing %o the gap %s', async (scope, gap) => {
  const withEntry = {
    ...share,
    marks: async () => ({ ...(await share.marks()), all: new Map([['01', 'chosen']]) }),
    search: async (query) => ({ ...(await share.search(query)), hits: [{ recordId: Uint8Array.of(1) }] }),
  };
  expect((await searchShared(withEntry, { keywords: '*', ...scope })).gap).toBe(gap);
});
