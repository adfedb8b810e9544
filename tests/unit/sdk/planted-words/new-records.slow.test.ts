import { it } from 'vitest';
import { PRESET_NAMES } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { byTier } from '../../../tier.ts';
import { PlantedChart } from './planted-chart.ts';

it('a share opens exactly the planted words that its form promises', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'latex');
  await world.assign('alice');
  const chart = new PlantedChart(world);
  const running = await chart.share(chart.preset('opinion'));
  await chart.write();
  await chart.expectAsPromised(chart.preset('opinion'), running);
  await chart.expectAsPromised(chart.treating());
  await chart.expectAsPromised(chart.longAgo());
  for (const form of chart.randomForms(byTier(2, 30))) await chart.expectAsPromised(form);
  world.wait(250);
  for (const name of PRESET_NAMES) await chart.expectAsPromised(chart.preset(name));
  await chart.expectWholeForDoctor();
});
