/** Who is told of an emergency, and what its doctor is told when it opens nothing. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { findEmergencies } from '../../../../dashboard/app/worker/emergencies.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';

let world: World;
beforeAll(async () => {
  world = await World.open();
  await (await world.as('pat')).emergencies.allow(world.patient);
});
afterAll(() => world[Symbol.dispose]());

it('lists an emergency for a guardian and a covering doctor, until their time is over', async () => {
  await world.appoint('dad', 'pat', 2);
  const cover = { patient: world.patient, doctors: [await world.id('carl')], untilMs: world.now + DAY_MS };
  await (await world.as('pat')).guardians.cover(cover);
  await world.emergency('erik');
  const countFor = async (name: string) => (await (await world.as(name)).emergencies.notices()).length;
  expect(await Promise.all(['pat', 'dad', 'carl'].map(countFor))).toEqual([1, 1, 1]);
  world.wait(3);
  expect(await Promise.all(['pat', 'dad', 'carl'].map(countFor))).toEqual([1, 0, 0]);
});

it('still asks another institution for its review after the patient has given hers', async () => {
  const [id, { emergencies }] = [await world.emergency('carl'), await world.as('pat')];
  await emergencies.end(id);
  await emergencies.review(id, 'not-justified');
  const { concerns } = await findEmergencies(world.outsideAdministrator, { limit: 8 }, {});
  expect(concerns).toMatchObject([{ emergency: { id }, may: { review: true } }]);
});

it('does not blame the countersignature after the patient has turned emergency access off', async () => {
  const id = await world.emergency('bob');
  await (await world.as('pat')).emergencies.unshare(world.patient);
  expect(await outcomeOf(world.readEmergency('bob', id))).toBe('no-access: emergency not open');
});
