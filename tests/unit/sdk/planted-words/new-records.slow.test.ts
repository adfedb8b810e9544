import { it } from 'vitest';
import { PRESET_NAMES } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { byTier, everyNth } from '../../../tier.ts';
import { PlantedChart } from './planted-chart.ts';

it('a share opens exactly the planted words that its form promises', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'latex');
  await world.assign('alice');
  const chart = new PlantedChart(world);
  const running = await chart.share(chart.preset('opinion'));
  await chart.write();
  // A vaccination is filed under its date, and the form warns that older records which arrive later may be left out.
  await chart.expectAsPromised(chart.preset('opinion'), running, ['zqoldformsvaccineqz']);
  await chart.expectAsPromised(chart.treating());
  await chart.expectAsPromised(chart.longAgo());
  for (const form of await chart.randomForms(byTier(1, 30))) await chart.expectAsPromised(form);
  world.wait(250);
  for (const name of everyNth(2, PRESET_NAMES)) await chart.expectAsPromised(chart.preset(name));
  await chart.expectWholeForDoctor();
});
