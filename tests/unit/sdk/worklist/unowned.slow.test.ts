/** Every patient is on a clinician's worklist, or else on her administrators' list. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import { ownTasks } from '../../../../dashboard/app/pages/alerts/own-tasks.ts';
import { listNames, listUnowned } from '../../../../dashboard/app/worker/administrator/unowned.ts';
import { getWorklist } from '../../../../dashboard/app/worker/alerts/worklist.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { add, blankDevice, enrolForStay, potassium } from './support.ts';

/** Why the patient is on her administrators' list, in the SDK and on the page. */
async function reasonOf(world: World): Promise<string | undefined> {
  const administrator = world.administratorOf('pat');
  const rows = (await administrator.worklist.unowned()).map(({ patient, reason }) => ({
    id: toHex(patient),
    reason,
  }));
  expect(await listUnowned(fakeWorkerContext(administrator, 'administrator'))).toEqual(rows);
  return rows.find(({ id }) => id === toHex(world.patient))?.reason;
}

const isOnHome = async (client: PhrClient): Promise<boolean> =>
  (await getWorklist(fakeWorkerContext(client, 'doctor'))).charts.map(ownTasks).some(({ review }) => review);

/** Whether Bob's Home shows her result, on a page that stayed open and on a new device. */
const bobSees = async (world: World): Promise<boolean[]> => [
  await isOnHome(await world.as('bob')),
  await isOnHome(await blankDevice(world, 'bob')),
];

async function shareResult(world: World): Promise<void> {
  await add(world, 'pat', potassium(5.4));
  await world.share('pat', 'bob', { categories: ['laboratory'], expiresAtMs: world.now + 60 * DAY_MS });
}

it('lists a patient whose only doctor lacks the keys, and shows her results to a colleague meanwhile', async () => {
  using world = await World.open();
  const [pat, alice] = [await world.as('pat'), await world.id('alice')];
  expect(await reasonOf(world)).toBe('no-care');
  await world.administratorOf('pat').care.assign(world.patient, alice);
  await pat.submit('assignment.accept', { patient: world.patient, doctor: alice });
  await shareResult(world);
  expect([await reasonOf(world), ...(await bobSees(world))]).toEqual(['no-keys', true, true]);
  expect((await (await world.as('bob')).worklist.list()).items).toMatchObject([
    { kind: 'results', isUnowned: true, mayAcknowledge: false },
  ]);
  const page = fakeWorkerContext(world.administratorOf('pat'), 'administrator');
  expect(Object.values(await listNames(page, { ids: [toHex(world.patient)] }))).toEqual([
    expect.stringMatching(/pat/),
  ]);

  await pat.care.giveKeys(world.patient, alice);
  expect([await reasonOf(world), ...(await bobSees(world))]).toEqual([undefined, false, false]);
});

it.each<[string, string, (world: World) => Promise<unknown>]>([
  ['is suspended', 'inactive', (world) => world.suspend('alice')],
  ['recovers her account', 'no-keys', (world) => world.recover('alice')],
  [
    'leaves',
    'no-care',
    async (world) => (await world.as('alice')).care.endAssignment(world.patient, await world.id('alice')),
  ],
])('lists her, and tells a colleague at once, when her only doctor %s', async (_, reason, act) => {
  using world = await World.open();
  await world.assign('alice');
  await shareResult(world);
  expect([await reasonOf(world), ...(await bobSees(world))]).toEqual([undefined, false, false]);
  await act(world);
  expect([await reasonOf(world), ...(await bobSees(world))]).toEqual([reason, true, true]);
});

it('lists a patient whose messages and requests lost their last doctor, although a ward cares for her', async () => {
  using world = await World.open();
  await world.assign('alice');
  await world.refer('alice', 'ward');
  const [pat, alice] = [await world.as('pat'), await world.id('alice')];
  await pat.messages.send(pat.chart({ patient: world.patient }), { text: 'Is my result back?' });
  expect(await reasonOf(world)).toBeUndefined();
  await pat.care.endAssignment(world.patient, alice);
  expect(await reasonOf(world)).toBe('no-doctor');
  await world.assign('bob');
  expect(await reasonOf(world)).toBeUndefined();
  expect((await (await world.as('bob')).worklist.list({ kinds: ['message'] })).items).toHaveLength(1);
});

it('lists her if only a treating colleague is left', async () => {
  using world = await World.open();
  await world.assign('alice');
  const pat = await world.as('pat');
  const grant = await world.share('pat', 'bob', { categories: ['laboratory', 'allergy', 'medication'] });
  await pat.submit('grant.treat', { grant });
  await pat.care.endAssignment(world.patient, await world.id('alice'));
  expect(await reasonOf(world)).toBe('no-care');
});

it('counts a home team while one of its doctors is at work', async () => {
  using world = await World.open();
  await world.enrol();
  await world.suspend('gp');
  expect(await reasonOf(world)).toBeUndefined();
  await world.suspend('partner');
  expect(await reasonOf(world)).toBe('inactive');
});

it('lists a patient once her stay has expired, but not a closed record', async () => {
  using world = await World.open();
  await enrolForStay(world);
  expect(await reasonOf(world)).toBeUndefined();
  world.wait(400);
  expect(await reasonOf(world)).toBe('no-care');
  await world.enrol('kid');
  await world.close('gp', { reason: 'death', survivor: null }, 'kid');
  expect(await world.administratorOf('kid').worklist.unowned()).not.toContainEqual(
    expect.objectContaining({ patient: await world.id('kid') }),
  );
});

it('needs no more requests for more patients, and refuses anybody but an administrator', async () => {
  using world = await World.open();
  const requests = async (): Promise<number> => {
    const before = world.network.requests.length;
    await world.administratorOf('pat').worklist.unowned();
    return world.network.requests.length - before;
  };
  await world.enrol();
  const few = await requests();
  for (const name of ['a', 'b', 'c', 'd']) await world.enrol(name);
  expect(await requests()).toBeLessThanOrEqual(few);
  await expect((await world.as('gp')).worklist.unowned()).rejects.toMatchObject({ code: 'no-access' });
});
