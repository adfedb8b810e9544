/**
 * Prints the round trips and kB of a doctor's daily jobs on charts that have aged along one axis each:
 *
 *   node tests/bench/dashboard/aged-charts.ts [years]
 *
 * `PHR_TRACE=1` prints each request.
 */
import { agedChartJobs } from '../../unit/sdk/scale/aged-chart-jobs.ts';
import { AXES, type Axis } from '../../unit/sdk/scale/aged-charts.ts';
import { openAgedChart } from '../../unit/sdk/scale/saved-worlds.ts';

const YEARS = Number(process.argv[2] ?? 10);

async function printCosts(axis: Axis, years: number, isReviewed = true): Promise<void> {
  console.log(`${axis}: ${AXES[axis].aYear * years}${isReviewed ? '' : ', with old results to review'}`);
  const jobs = agedChartJobs(await openAgedChart(axis, years), { isReviewed });
  for await (const [job, { roundTrips, bytes }] of jobs)
    console.log(`  ${job}: ${roundTrips} round trips, ${Math.round(bytes / 1000)} kB`);
}

await printCosts('idle years', 1);
for (const axis of Object.keys(AXES) as Axis[]) await printCosts(axis, YEARS);
await printCosts('messages', YEARS, false);
