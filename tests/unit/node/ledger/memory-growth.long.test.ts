import { queryObjects } from 'node:v8';
import { expect, test } from 'vitest';
import { DirectoryLists, VERSIONS_MAX } from '../../../../node/indexes/directory-lists.ts';
import { systemClock } from '../../../../node/runtime/clock.ts';
import { link, node, person } from '../../ledger/consortium.ts';
import { silentLogger, TestChain } from '../test-chain.ts';

/** Enough to fill every cache of recent blocks before the first count. */
const BLOCKS = VERSIONS_MAX + 24;
/** Allows for the cache of recently decoded transactions, which holds up to 4 MB. */
const ARRAYS_OF_TRANSACTION = 15;

type Constructor = abstract new (...args: never[]) => object;
/** Returns the number of live objects of a class after a garbage collection. */
const alive = (kind: Constructor): number => queryObjects(kind as never, { format: 'count' });

test('a node keeps the current state in memory, but not earlier states or blocks', async () => {
  const chain = new TestChain();
  const { application, signer, store } = chain;
  const lists = new DirectoryLists({
    store,
    clock: systemClock,
    logger: silentLogger,
    height: () => application.height,
    decode: application.decode,
  });
  const commit = async (...wires: Uint8Array[]): Promise<void> => {
    for (const wire of wires) expect(application.mempool.admit(wire, true).kind).toBe('new');
    await chain.commit();
    expect(lists.newest()?.height).toBe(application.height);
  };
  const { id, publicKeys } = person('maria');
  await commit();
  const body = { role: 'patient', home: node('north').id, keys: publicKeys, profile: null } as const;
  await commit(signer.sign('maria', 'person.register', body));
  await commit(signer.sign('north-admin-1', 'person.approve', { person: id, reason: null }));
  const replace = async (): Promise<void> => {
    const entries = [{ recipient: id, box: link(`box ${application.height}`) }];
    await commit(signer.sign('maria', 'keyring.update', { patient: id, entries }));
  };
  const counts = async (step: () => Promise<void>): Promise<[states: number, arrays: number]> => {
    for (let i = 0; i < BLOCKS; i += 1) await step();
    return [alive(application.state.constructor as Constructor), alive(Uint8Array)];
  };
  const [states, arrays] = await counts(replace);
  const [statesThen, arraysThen] = await counts(replace);
  // Objects left by earlier tests in this process may be collected meanwhile.
  expect(statesThen).toBeLessThanOrEqual(states);
  expect(arraysThen - arrays).toBeLessThan(BLOCKS * ARRAYS_OF_TRANSACTION);
  const [, idle] = await counts(commit);
  const [, idleThen] = await counts(commit);
  expect(idleThen - idle).toBeLessThan(BLOCKS / 4);
  store.close();
});
