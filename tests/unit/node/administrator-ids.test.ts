import { expect, test } from 'vitest';
import { APPOINTMENT_WINDOW_MS, type MemberChange } from '#consensus/ledger';
import { administratorIds } from '#node/api';
import { Consortium, genesisOf, node, person } from '../ledger/consortium.ts';

test('the administrators who never registered: of a founder, of a later member, and appointed ones', () => {
  const genesis = genesisOf('test', 4);
  const chain = new Consortium(genesis);
  const change: MemberChange = {
    kind: 'administrators',
    appoint: [person('appointed').publicKeys],
    suspend: [],
  };
  const proposal = chain.must('east-admin-1', 'membership.update', { institution: node('east').id, change });
  for (const voter of ['north-admin-1', 'north-admin-2', 'south-admin-1', 'south-admin-2'])
    chain.must(voter, 'membership.vote', { proposal });
  chain.timeMs += APPOINTMENT_WINDOW_MS;
  chain.must('east-admin-1', 'membership.finish', { proposal });
  const admission = chain.must('north-admin-1', 'membership.admit', chain.application('fifth'));
  chain.agree(admission, 'north', 'east', 'south');

  const of = (name: string) => administratorIds(genesis, chain.get, node(name).id, [admission]);
  const ids = (...names: string[]) => names.map((name) => person(name).id);
  expect(of('east')).toEqual(ids('east-admin-1', 'east-admin-2', 'appointed'));
  expect(of('fifth')).toEqual(ids('fifth-admin-1', 'fifth-admin-2'));
});
