import { it } from 'vitest';
import { FIRST_RECORD, withPurpose } from '../../../../dashboard/app/pages/sharing/share-values.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { byTier } from '../../../tier.ts';
import { PlantedChart } from './planted-chart.ts';

const RELEASES = [
  ['0.5.0', '0.5.0'],
  [undefined, '0.5.0'],
  ['0.5.0', undefined],
  [undefined, undefined],
] as const;

it.each(RELEASES.slice(0, byTier(2, 4)))(
  'entries that arrive late with earlier dates open in no narrower share (writer %s, issuer %s)',
  async (writer, issuer) => {
    using world = await World.open();
    await world.write('pat', 'allergy', 'latex');
    await world.assign('alice');
    const chart = new PlantedChart(world);
    await chart.writeHistory('current', writer);
    world.wait(400);
    const recentOnly = chart.preset('opinion', { includeCurrent: false });
    const study = { ...recentOnly, ...withPurpose('HRESCH'), includeNew: true };
    const shares = [];
    for (const form of [chart.preset('cover'), chart.preset('opinion'), recentOnly, study])
      shares.push({ form, grant: await chart.share(form, issuer) });

    await chart.writeHistory('late', writer);
    const own = (await world.as('pat')).chart();
    await own.repairShares();
    for (const late of (await own.lateEntries()).shares) await own.shareLateEntries(late);
    for (const form of [
      chart.preset('opinion'),
      recentOnly,
      { ...recentOnly, from: FIRST_RECORD, to: '2017-03' },
    ])
      shares.push({ form, grant: await chart.share(form, issuer) });
    await (await releasedClient('0.5.0', world, 'alice')).chart({ patient: world.patient }).repairShares();
    for (const { form, grant } of shares) await chart.expectAsPromised(form, grant);
  },
);
