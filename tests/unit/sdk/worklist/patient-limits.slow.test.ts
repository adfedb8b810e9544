import { expect, it } from 'vitest';
import { resourceRecord } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { add, ago, listed, pulse } from './support.ts';
import { eraseEntry } from '../support/erasure.ts';

async function correctToInfant(world: World): Promise<void> {
  const chart = (await world.fresh('gp')).chart({ patient: world.patient });
  const [entry] = (await chart.search({ type: 'Patient' })).entries;
  await chart.update(entry!, { ...entry!.resource, birthDate: ago(100).slice(0, 10) });
}

it('running clients and devices follow a corrected date of birth', async () => {
  using world = await World.open();
  await world.enrol();
  const watch = await world.device('gp');
  const write = async () => [await add(world, 'gp', pulse(55)), await add(world, watch, pulse(55))];
  await write();
  await correctToInfant(world);
  const urgent = await write();
  expect(await listed(await world.as('gp'))).toContainEqual(['urgent-value', ...urgent.toSorted()]);
});

// An adult’s pulse of 55 is normal, and one of 45 is only low.
it.each([55, 45])('marks an infant’s pulse of %i by her own limits', async (value) => {
  using world = await World.open();
  await world.enrol();
  await correctToInfant(world);
  await add(world, 'gp', pulse(value));
  const [item] = (await (await world.as('gp')).worklist.list()).items;
  expect(item!.text).toContain(`${value}/min (critical, low)`);
});

it('a further Patient without a date of birth does not make a child an adult', async () => {
  using world = await World.open();
  await world.enrol();
  await correctToInfant(world);
  await add(world, 'gp', { resourceType: 'Patient', id: 'lab-7', name: [{ family: 'Example' }] });
  const urgent = await add(world, 'gp', pulse(55));
  expect(await listed(await world.as('gp'))).toEqual([['urgent-value', urgent]]);
});

it('her own client and the device that she connects follow a doctor’s correction', async () => {
  using world = await World.open();
  await world.assign('gp');
  await add(world, 'pat', pulse(55));
  await correctToInfant(world);
  const urgent = [await add(world, 'pat', pulse(55)), await add(world, await world.device(), pulse(55))];
  expect(await listed(await world.as('gp'))).toContainEqual(['urgent-value', ...urgent.toSorted()]);
});

it('running clients and devices return to the defaults once her limits are erased', async () => {
  using world = await World.open();
  await world.assign('gp');
  const [gp, pat, watch] = [await world.as('gp'), await world.as('pat'), await world.device()];
  await gp.alerts.setLimits(world.patient, { limits: { '8867-4': { low: 30, high: 200 } } });
  const write = async () => [await add(world, gp, pulse(170)), await add(world, watch, pulse(170))];
  const [limits] = (await pat.chart().search({ categories: ['vital-signs'] })).entries;
  await write();
  await eraseEntry(world.network, pat.chart(), limits!);
  const urgent = await write();
  expect(await listed(gp)).toContainEqual(['urgent-value', ...urgent.toSorted()]);
});

it('somebody else’s imported details do not give her age', async () => {
  using world = await World.open();
  const [pat, gp] = [await world.as('pat'), await world.as('gp')];
  const { patient } = world;
  await world.administratorOf('pat').care.assign(patient, gp.keys.id);
  await pat.care.acceptAssignment(gp.keys.id);
  await add(world, gp, { resourceType: 'Patient', birthDate: '2020-01-01' });
  const mother = resourceRecord({ resourceType: 'Patient', birthDate: '1990-01-01' });
  await gp.records.upload({ patient, records: [{ ...mother, origin: { about: 'other' } }] });
  expect(await gp.alerts.limits(patient)).toMatchObject({ birthDate: '2020-01-01' });
});

it('a team that had only the summary uses her own limits once it has the full record', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  const [gp, nurse] = [await world.as('gp'), await world.as('nurse')];
  await gp.alerts.setLimits(patient, { limits: { '8867-4': { low: 45, high: 110 } } });
  await world.admit('nurse', 'ward', 'summary');
  await nurse.alerts.writerLimits(patient);
  await world.admit('nurse', 'ward');
  const urgent = await add(world, nurse, pulse(115));
  expect(await listed(gp)).toEqual([['urgent-value', urgent]]);
});
