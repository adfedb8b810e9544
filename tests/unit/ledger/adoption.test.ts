import { expect, test } from 'vitest';
import { readAdoptionHeight } from '#consensus/ledger';
import { Consortium, genesisOf, INSTITUTIONS } from './consortium.ts';

test('a later vote does not change the height at which a version was adopted', () => {
  const chain = new Consortium(genesisOf('test', 5));
  const heights = () => [4, 5, 6, 7].map((version) => readAdoptionHeight(chain.get, version, chain.genesis));
  const adopt = (version: number, fromHeight: number): void => {
    chain.agree(chain.must('north-admin-1', 'rules.propose', { version, fromHeight }), ...INSTITUTIONS);
    chain.advance(fromHeight);
  };
  expect(heights()).toEqual([1, 1, Infinity, Infinity]);
  adopt(6, 20);
  expect(heights()).toEqual([1, 1, 20, Infinity]);
  adopt(7, 40);
  expect(heights()).toEqual([1, 1, 20, 40]);
});
