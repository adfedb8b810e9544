import { expect, it } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { createNodeServices } from '#node/services';
import { node, person } from '../ledger/consortium.ts';
import { TestChain } from './test-chain.ts';

it('reports a resent transaction as committed if its block arrives while its attachments are copied', async () => {
  const chain = new TestChain();
  const { application, store } = chain;
  await chain.commit();
  const wire = chain.signer.sign('pia', 'person.register', {
    role: 'patient',
    home: node('north').id,
    keys: person('pia').publicKeys,
    profile: linkOf('raw', utf8('profile')),
  });
  const relay = { submit: (sent: Uint8Array) => application.mempool.admit(sent, true) };
  expect(relay.submit(wire).kind).toBe('new');
  const services = createNodeServices({
    application,
    store,
    relay,
    backfill: {},
    oracle: {},
    quorumInReach: () => true,
    replication: { spread: () => chain.commit() },
  } as unknown as Parameters<typeof createNodeServices>[0]);
  expect(await services.submit(wire, { signal: new AbortController().signal })).toMatchObject({ height: 2 });
  store.close();
});

it.each([
  ['full', 'mempool-full'],
  ['malformed', 'malformed'],
])('answers %s from the mempool with %s, since clients retry only the first', async (kind, code) => {
  const chain = new TestChain();
  const { application, store } = chain;
  await chain.commit();
  const body = { role: 'patient', home: node('north').id, keys: person('pia').publicKeys, profile: null };
  const services = createNodeServices({
    application,
    store,
    relay: { submit: () => ({ kind }) },
    backfill: {},
    oracle: {},
    quorumInReach: () => true,
  } as unknown as Parameters<typeof createNodeServices>[0]);
  const wire = chain.signer.sign('pia', 'person.register', body);
  await expect(services.submit(wire, { signal: new AbortController().signal })).rejects.toMatchObject({
    code,
  });
  store.close();
});
