/** The appointments and names on a worklist stay right as time passes and other things change. */
import { expect, it } from 'vitest';
import { World } from '../../../sim/lifetimes/world.ts';
import { add, ago, enrolForStay, listed, potassium, untilChecked } from './support.ts';

const appointment = (times: object) => ({
  resourceType: 'Appointment',
  status: 'proposed',
  participant: [{ status: 'accepted' }],
  ...times,
});
const inDays = (days: number) => ({ start: ago(-days), end: ago(-days - 0.01) });

it('keeps a team patient’s later appointment through a restart of the network', async () => {
  using world = await World.open();
  await world.enrol();
  const gp = await world.as('gp');
  await add(world, gp, appointment(inDays(70)));
  await listed(gp);
  world.wait(30);
  await listed(gp);
  await untilChecked(world, 'practice');
  world.backUp();
  await world.restart();
  await listed(gp);
  world.wait(39);
  expect(await listed(gp)).toEqual([['appointment']]);
});

it('lists an appointment that has only requested times', async () => {
  using world = await World.open();
  await world.assign('alice');
  await add(world, 'pat', appointment({ requestedPeriod: [inDays(1), inDays(6)] }));
  expect(await listed(await world.as('alice'))).toEqual([['appointment']]);
});

it('warns before a discharge of an appointment in a later month', async () => {
  using world = await World.open();
  const { patient } = await enrolForStay(world);
  await add(world, 'nurse', appointment(inDays(40)));
  const { worklist } = await world.as('nurse');
  const { items } = await worklist.beforeDischarge(patient, await world.team('ward'));
  expect(items).toMatchObject([{ kind: 'appointment' }]);
  expect((await worklist.list({ patient })).items).toEqual([]);
});
