import { expect, test } from 'vitest';
import { KEY_REQUEST_LIFETIME_MS, STATE } from '#consensus/ledger';
import { decodeProxyReply, ReencryptionProxy } from '../../../../node/proxy/reencryption-proxy.ts';
import { encodeUnlockQuery } from '../../../../node/proxy/unlocker.ts';
import { keyRequest } from '../../ledger/care-teams.ts';
import { backend, id32, node } from '../../ledger/consortium.ts';
import { idOf, sceneOf } from '../../ledger/refusals/scene.ts';

test.each([
  ['a committed request', 'answered', {}],
  ['an unknown request', 'access-unknown', { id: id32('no request') }],
  ['a node without a share', 'no-share', { holder: 'fifth' }],
  ['an expired request', 'not-unlockable', { ageMs: KEY_REQUEST_LIFETIME_MS }],
  ['a requester who was suspended since', 'not-unlockable', { meanwhile: (s) => s.suspend('gp') }],
  [
    'a requester whose institution has left',
    'not-unlockable',
    { meanwhile: (s) => s.chain.patch(STATE.person, [idOf('gp')], { home: node('former').id }) },
  ],
  [
    'a requester whose team’s care has ended',
    'not-unlockable',
    { meanwhile: (s) => s.chain.patch(STATE.care, [s.patient], { periods: [] }) },
  ],
  ['a ledger that forks meanwhile', 'ledger-forked', { forks: [false, true] }],
])('unlocking for %s: %s', async (_case, outcome, { id, holder = 'east', ageMs = 0, meanwhile, forks }) => {
  const s = sceneOf();
  const { chain } = s;
  const request = s.ok('gp', 'key.request', keyRequest(chain, s.teams.practice, 'full', s.patient));
  chain.timeMs += ageMs;
  meanwhile?.(s);
  const proxy = new ReencryptionProxy({
    backend,
    keys: node(holder),
    chainId: chain.chainId,
    head: () => chain,
    fresh: () => true,
    isForked: () => forks?.shift(),
    clock: { now: () => chain.timeMs, setTimeout: () => () => undefined },
  });
  const query = encodeUnlockQuery({ id: id ?? request, height: chain.height });
  const reply = decodeProxyReply(await proxy.answer(query, new AbortController().signal));
  expect('answer' in reply ? 'answered' : reply.refused).toBe(outcome);
});
