import { it } from 'vitest';
import { PRESET_NAMES } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { byTier } from '../../../tier.ts';
import { PlantedChart } from './planted-chart.ts';

const RELEASES = [
  ['0.3.0', 4],
  ['0.4.0', 5],
] as const;

it.each(RELEASES.slice(byTier(-1, 0)))(
  'a share of what %s stored opens exactly the planted words that its form promises',
  async (release, rules) => {
    using world = await World.open(rules);
    await world.write('pat', 'allergy', 'latex');
    await world.assign('alice');
    const chart = new PlantedChart(world);
    await chart.write(release);
    const running = await chart.share(chart.preset('opinion'), '0.4.0');
    await world.voteRules();
    await chart.expectAsPromised(chart.treating());
    for (const name of PRESET_NAMES.slice(byTier(-1, 0))) await chart.expectAsPromised(chart.preset(name));
    await chart.expectAsPromised(chart.preset('opinion'), running);
    for (const form of await chart.randomForms(byTier(1, 30))) await chart.expectAsPromised(form);
    await chart.expectWholeForDoctor();
  },
);
