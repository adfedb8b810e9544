import { expect, it } from 'vitest';
import { World } from '../../../sim/lifetimes/world.ts';

it('finds a patient’s first entry, written on another device after a search of the empty record', async () => {
  using world = await World.open();
  const phone = await world.as('pat');
  expect(await world.read(phone)).toMatchObject({ tokens: [], complete: true });
  await world.write(await world.fresh('pat'), 'allergy', 'zqpenicillin');
  expect(await world.read(phone)).toMatchObject({ tokens: ['zqpenicillin'], complete: true });
});
