import { expect, it } from 'vitest';
import { stateKeys } from '#consensus/ledger';
import { id32 } from '../../ledger/consortium.ts';
import { TestChain } from '../test-chain.ts';

const id = id32('overfilled');

/** Earlier releases could store entries that are too large to decode. */
async function chainWithUnreadable(key: Uint8Array): Promise<TestChain> {
  const chain = new TestChain();
  const changes = [[key, Uint8Array.of(0)] as const];
  const empty = chain.build();
  const block = {
    ...empty,
    header: { ...empty.header, stateRoot: chain.application.state.with(changes).root },
  };
  chain.application.takeChanges(block, changes);
  await chain.commit(block);
  return chain;
}

it.each([
  ['emergency.review', stateKeys.emergency(id), { emergency: id, verdict: 'justified', text: null }],
  ['membership.vote', stateKeys.proposal(id), { proposal: id }],
  ['person.approve', stateKeys.person(id), { person: id, reason: null }],
] as const)(
  'a queued %s that needs an unreadable entry is refused, and the chain goes on',
  async (kind, key, body) => {
    for (const proposer of ['this node', 'a peer']) {
      const chain = await chainWithUnreadable(key);
      const { signer, application } = chain;
      const first = signer.sign('north-admin-1', 'membership.admit', signer.application('fifth'));
      const second = signer.sign('north-admin-1', kind, body, {
        nonce: application.decode(first).transaction.nonce + 1,
      });
      application.mempool.admit(first, true);
      const block = proposer === 'a peer' ? chain.build() : undefined;
      expect(application.mempool.admit(second, true)).toMatchObject({ kind: 'new' });
      const outcome = application.mempool.wait(application.decode(second).hash, new AbortController().signal);

      await chain.commit(block);
      expect(await outcome).toMatchObject({
        kind: 'refused',
        refusal: { code: 'not-permitted', facts: { cause: 'state-malformed' } },
      });
      expect(application.height).toBe(2);
    }
  },
);
