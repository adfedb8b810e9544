/** Charts from an import, HL7 messages and a wearable stay within their budgets. `npm run bench:pages` prints the same jobs. */
import { expect, test } from 'vitest';
import { byTier } from '../../../tier.ts';
import { GROWN_CHARTS, type GrownChart } from './grown-charts.ts';
import { grownChartJobs } from './page-jobs.ts';
import { openGrownChart } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

const ROUND_TRIPS_MAX = 25;

/** A small size of each chart, and the kB of its first screen, its owner's search, a default share and a share of everything. */
// prettier-ignore
const BUDGETS = {
  imported: { size: 70, small: [240, 130, 480, 1_700], full: [920, 1_200, 1_200, 9_800] },
  hl7:      { size: 12, small: [400, 130, 480, 600],   full: [690, 1_700, 810, 970] },
  wearable: { size: 40, small: [570, 190, 480, 600],   full: [1_500, 1_220, 1_540, 1_670] },
};

test.each(Object.keys(BUDGETS) as GrownChart[])('the %s chart', { timeout: 900_000 }, async (kind) => {
  const { size, small, full } = BUDGETS[kind];
  const world = await surround(await openGrownChart(kind, byTier(size, GROWN_CHARTS[kind].size)));
  const budgets = [...byTier(small, full)];
  for await (const [job, cost] of grownChartJobs(world, GROWN_CHARTS[kind].word)) {
    expect.soft(cost.bytes / 1000, job).toBeLessThan(budgets.shift()!);
    const { roundTrips } = job.endsWith('everything') ? cost.marks['first allergy']! : cost;
    expect.soft(roundTrips, job).toBeLessThanOrEqual(ROUND_TRIPS_MAX);
  }
  expect(budgets).toEqual([]);
});
