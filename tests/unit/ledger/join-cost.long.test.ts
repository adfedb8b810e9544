import { expect, test } from 'vitest';
import { cardIdOf } from '#crypto';
import {
  CONSORTIUM,
  readCount,
  readNetworkKey,
  RULES_KNOWN,
  readItem,
  unlockRights,
} from '#consensus/ledger';
import { addCareScene, card, teamChange } from './care-teams.ts';
import { backend, Consortium, genesisOf, id32, INSTITUTIONS, person } from './consortium.ts';
import { settleNetworkKey } from './network-key.ts';

/**
 * Counts the blocks of node transactions until a fifth member holds its share, and the other items that the
 * nodes must re-share.
 */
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

const growing = new Consortium(genesisOf('test', RULES_KNOWN));
settleNetworkKey(growing);
const { practice: team } = addCareScene(growing);

/** A copy of the ledger after the practice has grown to `count` patients with emergency access. */
function withPatients(count) {
  const { seal } = card('first card').publicKeys;
  for (let i = readCount(growing.get, 'team-patients', team); i < count; i++) {
    const keys = { sign: backend.signatures.keyPair(id32(`card ${i}`)).publicKey, seal };
    growing.must('desk', 'person.enrol', {
      patient: cardIdOf(keys),
      card: keys,
      seal,
      profile: null,
      identifiers: [],
      team,
      emergency: true,
    });
  }
  return growing.fork();
}
const [small, medium, large] = [100, 3_000, 10_000].map(withPatients);

test('a hospital joins with the same transactions for 100 and for 10,000 patients with emergency access', () => {
  const cost = joinCost(small);
  expect(cost).toMatchObject({ holders: 5, others: 0 });
  expect(joinCost(large)).toEqual(cost);
});

test('a doctor with 3,000 patients leaves in three transactions', () => {
  const chain = medium;
  const patients = Array.from({ length: 3_000 }, (_, i) => readItem(chain.get, 'team-patients', team, i));
  const readable = (name) =>
    patients.filter((id) => unlockRights(chain.get, id, person(name).id, chain.timeMs).length > 0).length;
  chain.admit('successor', 'doctor', 'north');
  expect(['gp', 'successor'].map(readable)).toEqual([3_000, 0]);
  chain.must('gp', 'team.change', { ...teamChange(chain, team, ['successor']), key: null, keyNumber: 1 });
  chain.must('successor', 'team.remove', { team, person: person('gp').id });
  chain.must('successor', 'team.change', teamChange(chain, team, ['successor', 'practice nurse']));
  expect(['gp', 'successor'].map(readable)).toEqual([0, 3_000]);
});
