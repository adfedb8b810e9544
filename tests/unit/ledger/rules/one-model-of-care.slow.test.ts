import { AssertionError } from 'node:assert';
import { describe, expect, test } from 'vitest';
import {
  decodeTransaction,
  KINDS,
  RULES_KNOWN,
  selectTransactions,
  TRANSACTION_KINDS,
} from '#consensus/ledger';
import { addRegion, CARE_STORIES, Story } from '../care-stories.ts';
import { jobs } from '../care-teams.ts';
import { backend, Consortium, genesisOf, link } from '../consortium.ts';

function regionUnder(rules) {
  const chain = new Consortium(genesisOf('test', rules));
  return { chain, teams: addRegion(chain) };
}
const [newest, earlier] = [regionUnder(RULES_KNOWN), regionUnder(4)];

describe.each(Object.entries(CARE_STORIES))('%s', (name, play) => {
  const playIn = ({ chain, teams }) => play(new Story(chain.fork(), teams, name));

  test('holds under the newest rules', () => {
    expect(() => playIn(newest)).not.toThrow();
  });

  test('control: does not hold under version 4', () => {
    expect(() => playIn(earlier)).toThrow(AssertionError);
  });
});

describe('transaction kinds that release 0.3.0 cannot decode', () => {
  const chain = newest.chain.fork();
  const phone = (by, nonce) => chain.sign(by, 'person.phone', { phone: link('phone') }, { nonce });
  const next = chain.nonce('gp');
  const job = chain.sign(
    'gp',
    'team.assign',
    jobs(chain, newest.teams.practice, { 'practice nurse': 'clinician' }),
  );
  const other = phone('surgeon', chain.nonce('surgeon'));

  test('each transaction kind of versions 5 and 6 is presented as a kind that release 0.3.0 knows', () => {
    const sinceOf = (kind) => KINDS[kind].since ?? 1;
    for (const kind of TRANSACTION_KINDS.filter((one) => sinceOf(one) <= 6)) {
      const { shownAs } = KINDS[kind];
      expect([kind, sinceOf(shownAs ?? kind) <= 4, shownAs !== undefined]).toEqual([
        kind,
        true,
        sinceOf(kind) > 4,
      ]);
    }
  });

  test('a block is valid only if its transactions of new kinds come last', () => {
    expect(chain.fork().apply(job, other)).toBe('malformed');
    expect(chain.fork().apply(other, job)).toBe('ok');
  });

  test('the proposer moves transactions of new kinds to the end of the block, and defers the same sender’s next transaction to the next block', () => {
    const candidates = [phone('gp', next + 1), job, other].map((wire) => decodeTransaction(wire));
    const { chosen, refused } = selectTransactions(backend, chain.state, chain.context(), candidates);
    expect(chosen.map(({ wire }) => wire)).toEqual([other, job]);
    expect(refused.map(({ refusal }) => refusal.code)).toEqual(['nonce-ahead']);
  });
});
