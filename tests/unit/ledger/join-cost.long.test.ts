import { expect, test } from 'vitest';
import { cardIdOf } from '#crypto';
import { CONSORTIUM, readCount, readNetworkKey, RULES_KNOWN } from '#consensus/ledger';
import { addCareScene, card } from './care-teams.ts';
import { backend, Consortium, genesisOf, id32, INSTITUTIONS } from './consortium.ts';
import { settleNetworkKey } from './network-key.ts';

/** The blocks that the nodes send until a fifth member holds its share, and how much else they would have to re-share. */
function joinCost(chain) {
  const fromHeight = chain.height + 14;
  chain.agree(
    chain.must('north-admin-1', 'membership.admit', chain.application('joiner', fromHeight)),
    ...INSTITUTIONS,
  );
  chain.advance(fromHeight);
  const before = chain.height;
  settleNetworkKey(chain, [...INSTITUTIONS, 'joiner']);
  return {
    blocks: chain.height - before,
    holders: readNetworkKey(chain.get, 1).confirmedBy.length,
    others: readCount(chain.get, 'held', CONSORTIUM),
  };
}

test('a hospital joins with the same transactions for 100 and for 10,000 patients with emergency access', () => {
  const chain = new Consortium(genesisOf('test', RULES_KNOWN));
  settleNetworkKey(chain);
  const { practice: team } = addCareScene(chain);
  const { seal } = card('first card').publicKeys;
  const costs = [100, 10_000].map((patients) => {
    for (let i = readCount(chain.get, 'team-patients', team); i < patients; i++) {
      const keys = { sign: backend.signatures.keyPair(id32(`card ${i}`)).publicKey, seal };
      chain.must('desk', 'person.enrol', {
        patient: cardIdOf(keys),
        card: keys,
        seal,
        profile: null,
        identifiers: [],
        team,
        emergency: true,
      });
    }
    return joinCost(chain.fork());
  });
  expect(costs[0]).toMatchObject({ holders: 5, others: 0 });
  expect(costs[1]).toEqual(costs[0]);
});
