import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { openResultsToReview } from '../../../../dashboard/app/worker/alerts/results-to-review.ts';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { add, listed, potassium, pulse } from './support.ts';

it.each([
  [5, { reason: 'reader-only' }],
  [6, { code: 'refused' }],
])(
  'under rules version %i, a reader closes items only once nobody cares for the patient',
  async (rules, refusal) => {
    using world = await World.open(rules);
    await world.assign('alice');
    await add(world, 'pat', pulse(148));
    await add(world, 'pat', potassium(5.4));
    await world.share('pat', 'bob', { categories: ['vital-signs', 'laboratory'] });
    const bob = await world.as('bob');
    const { items } = await bob.worklist.list();
    expect(items).toMatchObject([{ mayAcknowledge: false }, { mayAcknowledge: false }]);
    expect((await getWorklist(fakeWorkerContext(bob, 'doctor'))).charts).toMatchObject([
      { isReadOnly: true },
    ]);
    for (const item of items) await expect(bob.worklist.acknowledge(item)).rejects.toMatchObject(refusal);
    expect(await listed(await world.as('alice'))).toHaveLength(2);

    await (await world.as('pat')).care.endAssignment(world.patient, await world.id('alice'));
    expect((await bob.worklist.list()).items).toMatchObject([
      { mayAcknowledge: true },
      { mayAcknowledge: true },
    ]);
    for (const item of items) await bob.worklist.acknowledge(item);
    expect(await listed(bob)).toEqual([]);
  },
);

it('lists each item once however many shares hold it, under the share that lets him treat', async () => {
  using world = await World.open();
  await world.assign('alice');
  const urgent = await add(world, 'pat', pulse(148));
  const [sign, result] = [await add(world, 'pat', pulse(112)), await add(world, 'pat', potassium(5.4))];
  const reading = await world.share('pat', 'bob', { categories: ['vital-signs', 'laboratory'] });
  const grant = await world.share('pat', 'bob', {
    categories: ['vital-signs', 'allergy', 'medication'],
    expiresAtMs: world.now + 5 * DAY_MS,
  });
  const [pat, bob] = [await world.as('pat'), await world.as('bob')];
  expect(await listed(bob)).toEqual([
    ['urgent-value', urgent],
    ['results', ...[sign, result].toSorted()],
  ]);
  await pat.submit('grant.treat', { grant });
  expect((await bob.worklist.list()).items).toMatchObject([
    { grant, mayAcknowledge: true },
    { grants: [grant, reading] },
  ]);
  const page = fakeWorkerContext(bob, 'doctor');
  const [{ review }] = (await getWorklist(page)).charts;
  const { results, left } = await openResultsToReview(page, { ...review, patient: toHex(world.patient) });
  expect([results.map(({ id }) => id).toSorted(), left]).toEqual([[sign, result].toSorted(), 0]);
  // A result that an incomplete search misses has not been reviewed.
  const gap = vi.spyOn(bob.alerts, 'toReview').mockResolvedValue({ hits: [], complete: false });
  expect((await openResultsToReview(page, { ...review, patient: toHex(world.patient) })).left).toBe(2);
  gap.mockRestore();

  await pat.sharing.revoke(reading);
  await pat.care.endAssignment(world.patient, await world.id('alice'));
  expect(await listed(bob)).toEqual([['urgent-value', urgent], ['results', sign], ['care-ending']]);
});

it('lets a doctor in charge who lacks the keys close what he reads under a share', async () => {
  using world = await World.open();
  await world.assign('alice');
  await add(world, 'pat', potassium(5.4));
  await world.share('pat', 'bob', { categories: ['laboratory'] });
  const [pat, bob] = [await world.as('pat'), await world.as('bob')];
  expect((await bob.worklist.list()).items).toMatchObject([{ kind: 'results', mayAcknowledge: false }]);

  await world.administratorOf('pat').care.assign(world.patient, bob.keys.id);
  await pat.submit('assignment.accept', { patient: world.patient, doctor: bob.keys.id });
  const { items, unchecked } = await bob.worklist.list();
  expect(unchecked).toMatchObject([{ reason: 'no-keys' }]);
  expect(items).toMatchObject([{ kind: 'results', mayAcknowledge: true }]);
  await bob.worklist.acknowledge(items[0]);
  expect(await listed(await world.as('alice'))).toEqual([]);
});

it('lists a critical finding in a share without vital signs or laboratory results', async () => {
  using world = await World.open();
  await world.assign('alice');
  const urgent = await add(world, 'alice', {
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ code: 'imaging' }] }],
    code: { text: 'Chest X-ray' },
    valueString: 'Tension pneumothorax',
    interpretation: [{ coding: [{ code: 'AA' }] }],
  });
  await world.share('pat', 'bob', { categories: ['imaging'] });
  for (const name of ['alice', 'bob'])
    expect(await listed(await world.as(name)), name).toEqual([['urgent-value', urgent]]);
});
