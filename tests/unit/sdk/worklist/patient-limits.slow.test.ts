import { expect, it } from 'vitest';
import { World } from '../../../sim/lifetimes/world.ts';
import { add, ago, listed, pulse } from './support.ts';

async function correctToInfant(world: World): Promise<void> {
  const chart = (await world.fresh('gp')).chart({ patient: world.patient });
  const [entry] = (await chart.search({ type: 'Patient' })).entries;
  await chart.update(entry!, { ...entry!.resource, birthDate: ago(100).slice(0, 10) });
}

it('a further Patient without a date of birth does not make a child an adult', async () => {
  using world = await World.open();
  await world.enrol();
  await correctToInfant(world);
  await add(world, 'gp', { resourceType: 'Patient', id: 'lab-7', name: [{ family: 'Example' }] });
  const urgent = await add(world, 'gp', pulse(55));
  expect(await listed(await world.as('gp'))).toEqual([['urgent-value', urgent]]);
});
