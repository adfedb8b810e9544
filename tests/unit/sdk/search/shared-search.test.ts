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
