/** Charts from an import, HL7 messages and a wearable stay within their budgets. `npm run bench:pages` prints the same jobs. */
import { expect, test } from 'vitest';
import { GROWN_CHARTS, type GrownChart } from './grown-charts.ts';
import { grownChartJobs } from './page-jobs.ts';
import { openGrownChart } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

const ROUND_TRIPS_MAX = 25;

/** The kB of each chart's first screen, its owner's search, a default share and a share of everything. */
const BUDGETS = {
  imported: [920, 1_200, 1_200, 9_800],
  hl7: [820, 1_700, 1_050, 1_270],
  wearable: [1_500, 1_220, 1_540, 1_670],
};

test.each(Object.keys(BUDGETS) as GrownChart[])('the %s chart', { timeout: 900_000 }, async (kind) => {
  const world = await surround(await openGrownChart(kind, GROWN_CHARTS[kind].size));
  const budgets = [...BUDGETS[kind]];
  for await (const [job, cost] of grownChartJobs(world, GROWN_CHARTS[kind].word)) {
    expect.soft(cost.bytes / 1000, job).toBeLessThan(budgets.shift()!);
    const { roundTrips } = job.endsWith('everything') ? cost.marks['first allergy']! : cost;
    expect.soft(roundTrips, job).toBeLessThanOrEqual(ROUND_TRIPS_MAX);
  }
  expect(budgets).toEqual([]);
});
