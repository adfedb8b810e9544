import { expect, it, onTestFinished } from 'vitest';
import { signKeyChange } from '#consensus/ledger';
import { createRecoveryIndexer, RecoveredAccounts } from '#node/indexes/recovered-accounts.ts';
import { systemClock } from '#node/runtime/clock.ts';
import { backend, person } from '../ledger/consortium.ts';
import { silentLogger, TestChain } from './test-chain.ts';

it('a node that caught up without executing a change of keys finds the account by its new keys', async () => {
  const [ahead, behind] = [new TestChain(), new TestChain()];
  onTestFinished(() => [ahead, behind].forEach(({ store }) => store.close()));
  const { application, store } = behind;
  const get = (key: Uint8Array) => application.state.get(key);
  const accounts = new RecoveredAccounts(store, get);
  application.onCommit(({ events }) => accounts.committed(events));
  for (const chain of [ahead, behind]) await chain.commit();

  const [{ id }, next] = [person('north-admin-1'), person('new keys')];
  const signature = signKeyChange(backend, ahead.signer.chainId, id, next.publicKeys, next.sign.secretKey);
  const wire = ahead.signer.sign('north-admin-1', 'person.rotate-keys', { keys: next.publicKeys, signature });
  expect(ahead.application.mempool.admit(wire, true).kind).toBe('new');
  const block = ahead.build();
  ahead.application.onCommit(({ changes }) => void application.takeChanges(block, [...changes]));
  for (const chain of [ahead, behind]) await chain.commit(block);
  expect(accounts.find(next.id)).toBeUndefined();

  const init = { store, get, decode: application.decodeCommitted, height: () => application.height };
  createRecoveryIndexer({ ...init, clock: systemClock, logger: silentLogger }).indexNextBlocks();
  expect(accounts.find(next.id)).toEqual(id);
});
