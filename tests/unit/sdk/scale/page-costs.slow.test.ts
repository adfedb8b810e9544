/**
 * The pages stay within their budgets for realistic patients and doctors, and no job's counts grow faster than the chart.
 * `npm run bench:pages` prints the same jobs.
 */
import { describe, expect, test } from 'vitest';
import { toHex } from '#crypto';
import { readKitSerial, readNextSequence, readWriters } from '#consensus/ledger';
import { byTier, everyNth } from '../../../tier.ts';
import { excessOf, fasterThanChart, type Counts } from './budget-checks.ts';
import { HISTORY_JOBS } from './history-jobs.ts';
import { BUDGETS } from './job-budgets.ts';
import { LONG_CHART_JOBS } from './long-chart-jobs.ts';
import { MeteredBrowser } from './metered-browser.ts';
import { useNetworkDate } from './network-date.ts';
import { showChart } from './page-calls.ts';
import { chartJobs, practiceJobs, wardJobs, type MeasuredJobs } from './page-jobs.ts';
import { clientOf, STAYS_A_YEAR, type RealisticWorld } from './realistic-world.ts';
import { openHistory, openPractice, openReadWard, openWard } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

/** The timeout allows for the long tier, which first has to build its test data. */
const TIMEOUT_MS = 3_600_000;
const CHART = byTier({ patients: 2, years: 2 }, { patients: 1, years: 10 });
const WARD = byTier(CHART, { patients: 30, years: 10 });
const PRACTICE = { patients: byTier(30, 2_000) };
/** The length of the chart with which growth is compared. */
const SHORT_YEARS = byTier(0.5, 1);
const SIZE = byTier('small', 'full' as const);

const wardOf = (size: typeof CHART) => async (years: number) =>
  await surround(await openReadWard({ ...size, years }));
const metered = (name: keyof typeof LONG_CHART_JOBS) => (world: RealisticWorld) =>
  LONG_CHART_JOBS[name](world, (user) => new MeteredBrowser(world.network, user));

/** The jobs of each table of budgets, and their world for charts of a given length. */
const GROUPS: Record<
  Exclude<keyof typeof BUDGETS, 'practice'>,
  [open: (years: number) => Promise<RealisticWorld>, jobs: (world: RealisticWorld) => MeasuredJobs]
> = {
  chart: [wardOf(CHART), chartJobs],
  ward: [(years) => openWard({ ...WARD, years }), wardJobs],
  share: [wardOf(CHART), metered('share')],
  search: [wardOf(CHART), metered('search')],
  cover: [wardOf(CHART), metered('cover')],
  morning: [wardOf(WARD), metered('morning')],
  patient: [wardOf(CHART), metered('patient')],
  text: [async (years) => await surround(await openHistory(years)), HISTORY_JOBS.text],
  latest: [async (years) => await surround(await openHistory(years)), HISTORY_JOBS.latest],
};
/** The group whose growth CI checks too. Its search tries writers and compartments, and both numbers grow. */
const GROWTH_IN_CI = 'cover';

const run = async (jobs: MeasuredJobs): Promise<Map<string, Counts>> => new Map(await Array.fromAsync(jobs));

describe('with realistic patients and doctors', { timeout: TIMEOUT_MS }, () => {
  test('a chart has the stated size, and the SDK finds and opens its records', async () => {
    const { network, patients } = await openWard(CHART);
    const [get, patient] = [(key: Uint8Array) => network.state.get(key), patients[0]];
    const stays = CHART.years * STAYS_A_YEAR;
    const lengths = readWriters(get, patient).map((writer) => readNextSequence(get, patient, writer));
    expect(lengths.filter((length) => length === 10)).toHaveLength(10 * stays);
    expect(readKitSerial(get, patient) + 1).toBe(stays);
    const chart = { patient, type: 'Observation', text: 'sodium' };
    const found = await clientOf(network, 'gp').searchResources(chart);
    expect(found).toMatchObject({ complete: true, resources: { length: 30 * stays } });
  });

  test.each(everyNth(2, Object.keys(GROUPS) as (keyof typeof GROUPS)[]))(
    'the %s jobs stay within their budgets, and grow no faster than the chart',
    async (group) => {
      const [open, jobs] = GROUPS[group];
      const costs = await run(jobs(await open(CHART.years)));
      expect.soft(excessOf(costs, BUDGETS[group], SIZE)).toEqual([]);
      if (SIZE === 'small' && group !== GROWTH_IN_CI) return;
      const short = await run(jobs(await open(SHORT_YEARS)));
      expect(fasterThanChart(short, costs, CHART.years / SHORT_YEARS)).toEqual([]);
    },
  );

  test('opening a chart on a new device writes at most four transactions', async () => {
    const world = await wardOf(CHART)(CHART.years);
    using _ = useNetworkDate(world.network);
    const consultant = new MeteredBrowser(world.network, 'consultant');
    const { transactions } = await consultant.measure((call) => showChart(call, toHex(world.patients[0])));
    expect(transactions).toBeLessThanOrEqual(4);
  });

  test('a practice’s home page stays within its budget', async () => {
    const costs = await run(practiceJobs(await openPractice(PRACTICE)));
    expect(excessOf(costs, BUDGETS.practice, SIZE)).toEqual([]);
  });
});

describe('controls', () => {
  const counts = {
    requests: 20,
    bytes: 50_000,
    hmacs: 9_000,
    signatureChecks: 40,
    roundTrips: 2,
    commits: 2,
  };

  test('a count that exceeds its budget is reported, and so is a job or a budget without the other', () => {
    const [tight, enough] = [
      [19, 49, 8_999, 39],
      [20, 50, 9_000, 40],
    ] as const;
    const budget = [tight, enough, [1, 1]] as const;
    const costs = new Map([
      ['large', counts],
      ['new', counts],
    ]);
    const sequence = ['large: 2 roundTrips', 'large: 2 commits'];
    const rest = ['new: no budget', 'renamed: no such job'];
    expect(excessOf(costs, { large: budget, renamed: budget }, 'full')).toEqual([...sequence, ...rest]);
    expect(excessOf(costs, { large: budget, renamed: budget }, 'small')).toEqual([
      'large: 20 requests',
      'large: 50000 bytes',
      'large: 9000 hmacs',
      'large: 40 signatureChecks',
      ...sequence,
      ...rest,
    ]);
  });

  test('a count that grows faster than the chart is reported', () => {
    const long = { ...counts, hmacs: 90_001, signatureChecks: 400 };
    expect(fasterThanChart(new Map([['search', counts]]), new Map([['search', long]]), 10)).toEqual([
      'search: from 9000 to 90001 hmacs',
    ]);
  });
});
