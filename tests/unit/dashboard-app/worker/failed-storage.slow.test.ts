import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { createClient } from '#client/sdk';
import { browserOfflineStore } from '../../../../dashboard/app/worker/browser-store/offline-store.ts';
import { listAllergens } from '../../../../dashboard/app/worker/entry/entries.ts';
import { outboxCalls } from '../../../../dashboard/app/worker/record/outbox.ts';
import { useBrowserStorage } from '../../sdk/scale/browser-storage.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { allergyFixture, fakeWorkerContext } from './helpers.ts';

it('saves without storage, but never takes an unread outbox for an empty one', async () => {
  const { network, maria } = await openClinic();
  const { keys, backend } = maria;
  const client = createClient({
    baseUrl: 'http://node.test',
    genesis: network.genesisBytes,
    fetch: network.fetchOf(),
    nodeId: toHex(network.nodes[0].id),
    clock: { now: () => network.timeMs },
    keys,
    backend,
    offlineStore: browserOfflineStore,
  });
  const page = fakeWorkerContext(client);
  const entry = { patient: keys.id, resources: [allergyFixture('Latex')] };
  expect(await client.outbox.create(entry)).toMatchObject({ kind: 'stored' });
  await expect(outboxCalls['outbox.list'](page)).rejects.toThrow('storage');
  await expect(outboxCalls['outbox.count'](page)).rejects.toThrow('storage');
  expect(await listAllergens(page, { patient: '' })).toMatchObject({ allergies: [{}], isComplete: false });

  using _ = useBrowserStorage(new Map());
  expect(await outboxCalls['outbox.list'](page)).toEqual([]);
  expect(await listAllergens(page, { patient: '' })).toMatchObject({ isComplete: true });
});
