/** Daily pages skip ended shares. None that runs may be skipped, and the ended ones must be there on request. */
import { expect, it, vi } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { createClient, flushCachedViews, loadCachedView, saveCachedView } from '#client/sdk';
import { listEndedShares } from '../../../../dashboard/app/worker/doctor/ended-shares.ts';
import {
  namesOfPatients,
  rememberRequestedPatient,
} from '../../../../dashboard/app/worker/doctor/known-patients.ts';
import { getSharedGrant, listSharedWithMe } from '../../../../dashboard/app/worker/doctor/shared-with-me.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { fetchForPages } from '../../sdk/scale/page-routes.ts';
import { eraseAccount } from '../../sdk/support/erasure.ts';

const idsOf = (all) => all.map(({ id }) => (typeof id === 'string' ? id : toHex(id)));

/** Pat gives Bob a grant for each of these numbers of days. */
async function give(world: World, days: number[]) {
  const [pat, delegate, { network, now }] = [await world.as('pat'), await world.id('bob'), world];
  await world.assign('alice');
  const init = { patient: world.patient, delegate, categories: ['allergy'], months: ['all'] };
  const grants: Uint8Array[] = [];
  for (const one of days) {
    const terms = { ...init, expiresAtMs: now + one * DAY_MS, letter: { patient: 'KELLER, Maria' } };
    grants.push((await pat.sharing.grant(terms)).grant);
  }
  return {
    pat,
    ids: grants.map((id) => toHex(id)),
    revoke: (i: number) => pat.submit('grant.revoke', { grant: grants[i] }),
    /** A new device, which finds the views that its owner's others left at the node. */
    device: (aheadMs = 0, owner = 'bob') =>
      createClient({
        baseUrl: 'http://node.test',
        genesis: network.genesisBytes,
        nodeId: toHex(network.nodes[0].id),
        backend: network.backend,
        keys: network.person(owner),
        fetch: fetchForPages(network, 0),
        clock: { now: () => world.now + aheadMs },
      }),
  };
}

it('skips a grant only while the ledger proves that its whole share has ended', async () => {
  using world = await World.open();
  const { ids, revoke, device } = await give(world, [1, 10, 20, 20]);
  const open = device();
  const expectCurrent = async (positions: number[], first = device()) => {
    const wanted = positions.map((i) => ids[i]);
    for (const client of [first, device(), open]) {
      expect(idsOf(await client.sharing.currentReceived({}))).toEqual(wanted);
      expect(idsOf(await client.sharing.currentGrantsOf(world.patient, {}))).toEqual(wanted);
      await flushCachedViews(client);
    }
  };
  await expectCurrent([0, 1, 2, 3], device(15 * DAY_MS));
  world.wait(2);
  const restore = world.network.backUp();
  await revoke(1);
  await revoke(2);
  await expectCurrent([2, 3]);
  await revoke(3);
  await expectCurrent([]);
  expect(idsOf(await open.sharing.received())).toEqual(ids);
  expect(idsOf(await open.sharing.grantsOf(world.patient))).toEqual(ids);
  restore();
  await expectCurrent([1, 2, 3]);
});

it('does not give a revoked share again on a device that skips it', async () => {
  using world = await World.open();
  const { device } = await give(world, [1, 2, 3]);
  const scope = { patient: world.patient, categories: ['allergy'], months: ['all'] };
  const terms = { ...scope, delegate: await world.id('bob'), expiresAtMs: world.now + 9 * DAY_MS, key: 'k' };
  const first = device(0, 'pat');
  const { grant } = await first.sharing.grant(terms);
  expect((await device(0, 'pat').sharing.grant(terms)).grant).toEqual(grant);
  await first.submit('grant.revoke', { grant });
  expect(await first.sharing.currentGrantsOf(world.patient, {})).toHaveLength(3);
  await flushCachedViews(first);
  await expect(device(0, 'pat').sharing.grant(terms)).rejects.toMatchObject({ reason: 'share-ended' });

  // Release 0.9.0 saves cursors without the revoked grants.
  const saved = await loadCachedView(first, 'grants-of 1');
  expect(saved.cursors[0][1].revoked).toMatchObject([{ id: toHex(grant) }]);
  const cursors = saved.cursors.map(([owner, { count, current }]) => [owner, { count, current }]);
  saveCachedView(first, 'grants-of 1', { ...saved, cursors });
  await flushCachedViews(first);
  await expect(device(0, 'pat').sharing.grant(terms)).rejects.toMatchObject({ reason: 'share-ended' });
  expect((await device(0, 'pat').sharing.grant({ ...terms, key: 'other' })).grant).not.toEqual(grant);
});

it('lists ended shares on request, newest first, and forgets the name of an erased patient', async () => {
  using world = await World.open();
  const { pat, ids, revoke, device } = await give(world, [1, 30, 2, 40]);
  await revoke(3);
  world.wait(3);
  const [bob, patient] = [device(), toHex(world.patient)];
  const page = benchWorkerContext(bob);
  const listed = async (limit: number) => {
    const { rows, hasOlder } = await listEndedShares(page, { limit });
    return [idsOf(rows).map((id) => ids.indexOf(id)), hasOlder];
  };
  expect(idsOf(await listSharedWithMe(page))).toEqual([ids[1]]);
  expect(await listed(0)).toEqual([[], true]);
  expect(await listed(2)).toEqual([[3, 2], true]);
  expect(await listed(3)).toEqual([[3, 2, 0], false]);
  expect(await getSharedGrant(page, { grant: ids[0] })).toMatchObject({ state: 'over', others: [] });

  const thread = { grant: fromHex(ids[0]), patient: world.patient, isIssuer: false, unread: 1 };
  vi.spyOn(bob.advice, 'threads').mockResolvedValueOnce([thread]);
  expect(await listed(0)).toEqual([[0], true]);

  await revoke(1);
  const names = async () => [
    (await namesOfPatients(page, [patient])).get(patient)?.name ?? '',
    ...(await listEndedShares(page, { limit: 4 })).rows.map(({ person }) => person.name),
  ];
  expect(await names()).toEqual(Array(5).fill('KELLER, Maria'));
  await rememberRequestedPatient(bob, patient, 'Maria Keller');
  await eraseAccount(world.network, pat);
  expect(await names()).toEqual(Array(5).fill(''));
  expect(await loadCachedView(bob, 'asked 1')).toEqual([]);
});
