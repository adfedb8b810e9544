/** The errors that a node's services give, over a real ledger and scripted components. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { linkOf, utf8 } from '#crypto';
import { createNodeServices } from '#node/services';
import { StorageError } from '#storage';
import { systemClock } from '../../../node/runtime/clock.ts';
import { WAIT_MS } from '../../tier.ts';
import { id32, node, person, standardConsortium } from '../ledger/consortium.ts';
import { TestChain } from './test-chain.ts';

const OPTIONS = { signal: new AbortController().signal };
const BYTES = utf8('block');
const LINK = linkOf('raw', BYTES);
const failing =
  (error: Error = new Error('away')) =>
  () =>
    Promise.reject(error);
const succeeding = (value?: unknown) => () => Promise.resolve(value);
const blocks = (changed: object) => ({
  network: { blocks: { has: succeeding(false), get: succeeding(BYTES), put: succeeding(), ...changed } },
});

/** Calls the services of a node whose components all work, apart from `changed`. Returns 'ok', or the error's code. */
async function outcomeOf(call, changed = {}, hasBlock = true): Promise<string> {
  const chain = new TestChain();
  const { application, store } = chain;
  onTestFinished(() => store.close());
  if (hasBlock) await chain.commit();
  const services = createNodeServices({
    nodeId: node('north').id,
    application,
    store,
    backfill: {},
    oracle: {},
    now: () => chain.nowMs,
    setTimeout: systemClock.setTimeout,
    submitTimeoutMs: WAIT_MS,
    status: () => ({ quorum: 3, validators: [{ connected: true }] }),
    quorumInReach: () => true,
    backups: () => [],
    disk: { require: succeeding(), hasRoom: succeeding(true) },
    pendingUploads: { stage: () => true },
    retention: { seen: succeeding() },
    recordLog: { read: () => [BYTES] },
    replication: { spread: succeeding(), collectReceipts: succeeding([]) },
    relay: {
      submit(wire) {
        const admission = application.mempool.admit(wire, true);
        if (admission.kind === 'new') queueMicrotask(() => void chain.commit());
        return admission;
      },
    },
    ...blocks({}),
    ...changed,
  } as never);
  try {
    await call(services, chain);
    return 'ok';
  } catch (error) {
    return [error.code, error.facts?.refusal ?? []].flat().join(' ');
  }
}

const backups = (role, home) => (services) => services.backups({ role, home: node(home).id });
const put = (services) => services.putBlocks([{ codec: 'raw', bytes: BYTES }], id32('maria'));
const get = (services) => services.getBlock(LINK, OPTIONS);
const receipts = (services) => services.receipts({}, OPTIONS);
const log = (services) => services.log(id32('maria'), []);
const duplicates = (services) => services.duplicates(id32('maria'), OPTIONS);
const tagsOf = (name) => (services) => services.tags(person(name).id, new Uint8Array(), OPTIONS);
const unindexed = {
  application: { state: standardConsortium().state, onCommit() {} },
  recordLog: { read: () => undefined },
};

it.each([
  ['backups, for its administrator', 'ok', backups('administrator', 'north')],
  ['backups, for another’s administrator', 'forbidden', backups('administrator', 'east')],
  ['backups, for its auditor', 'forbidden', backups('auditor', 'north')],
  ['an upload', 'ok', put],
  ['an upload beyond the quota', 'quota-reached', put, { pendingUploads: { stage: () => false } }],
  [
    'an upload to a full disk',
    'storage-full',
    put,
    { disk: { require: failing(new StorageError('disk-full')) } },
  ],
  [
    'an upload of an erased block',
    'forbidden',
    put,
    blocks({ put: failing(new StorageError('block-erased')) }),
  ],
  ['a block', 'ok', get],
  ['a block that nobody sends', 'block-unavailable', get, blocks({ get: failing() })],
  [
    'a block while it is cut off',
    'block-unavailable',
    get,
    { status: () => ({ validators: [{ self: true }] }) },
  ],
  ['receipts', 'ok', receipts],
  [
    'receipts that too few give',
    'not-enough-holders',
    receipts,
    { replication: { collectReceipts: failing() } },
  ],
  ['a log', 'ok', log],
  ['an empty log', 'not-found', log, { recordLog: { read: () => [] } }],
  ['a log that it has not indexed', 'unavailable', log, { recordLog: { read: () => undefined } }],
  ['tags in an empty chart', 'ok', tagsOf('pia'), unindexed],
  ['tags in a chart that it has not indexed', 'not-found', tagsOf('maria'), unindexed],
  ['duplicates', 'ok', duplicates],
  ['duplicates before it has all blocks', 'unavailable', duplicates, { store: { blockAt: () => undefined } }],
])('a node is asked for %s: %s', async (_case, outcome, call, changed) => {
  expect(await outcomeOf(call, changed)).toBe(outcome);
});

it('proves nothing before its first block', async () => {
  const read = (services) => services.read([id32('key')]);
  expect([await outcomeOf(read, {}, false), await outcomeOf(read)]).toEqual(['unavailable', 'ok']);
});

describe('a submission', () => {
  const register =
    (changed = {}) =>
    (services, { signer }) => {
      const body = { role: 'patient', home: node('north').id, keys: person('pia').publicKeys, profile: LINK };
      return services.submit(signer.sign('pia', 'person.register', body, changed), OPTIONS);
    };
  const admitting = (kind) => ({ relay: { submit: () => ({ kind }) } });
  /** Gives up as soon as the wait begins. */
  const impatient = { setTimeout: (giveUp) => (giveUp(), () => undefined) };

  it.each([
    ['that is valid', 'ok', register()],
    ['that is no transaction', 'malformed', (services) => services.submit(BYTES, OPTIONS)],
    ['for another chain', 'refused-by-ledger other-chain', register({ chainId: id32('other') })],
    ['without a quorum', 'no-quorum', register(), { quorumInReach: () => false }],
    [
      'whose attachment too few hold',
      'not-enough-holders',
      register(),
      { replication: { spread: failing() } },
    ],
    ['to a full mempool', 'mempool-full', register(), admitting('full')],
    ['that the mempool cannot read', 'malformed', register(), admitting('malformed')],
    [
      'that no block takes in time',
      'not-committed-in-time',
      register(),
      { ...admitting('new'), ...impatient },
    ],
    [
      'that the ledger refuses after its admission',
      'refused-by-ledger expired',
      (services, chain) => {
        const settlement = Promise.resolve({ kind: 'refused', refusal: { code: 'expired', facts: {} } });
        chain.application.mempool.watch = () => ({ settlement, giveUp() {} });
        return register()(services, chain);
      },
      admitting('new'),
    ],
  ])('%s: %s', async (_case, outcome, call, changed) => {
    expect(await outcomeOf(call, changed)).toBe(outcome);
  });
});
