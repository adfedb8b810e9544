/** The pages stay within their budgets for realistic patients and doctors. `npm run bench:pages` prints the same jobs. */
import { describe, expect, test } from 'vitest';
import { readKitSerial, readNextSequence, readWriters } from '#consensus/ledger';
import { byTier } from '../../../tier.ts';
import { CHART_BUDGETS, PRACTICE_BUDGETS, WARD_BUDGETS, type JobBudgets } from './job-budgets.ts';
import { chartJobs, practiceJobs, wardJobs, type MeasuredJobs } from './page-jobs.ts';
import { clientOf, STAYS_A_YEAR } from './realistic-world.ts';
import { openPractice, openWard } from './saved-worlds.ts';
import { surround } from './surroundings.ts';

/** The timeout allows for the long tier, which first has to build its test data. */
const TIMEOUT_MS = 3_600_000;
const CHART = byTier({ patients: 2, years: 2 }, { patients: 1, years: 10 });
const WARD = byTier(CHART, { patients: 30, years: 10 });
const PRACTICE = { patients: byTier(30, 2_000) };

/**
 * Lists the figures that exceed their budgets, as well as jobs without a budget and budgets without a job.
 */
async function excessOf(jobs: MeasuredJobs, budgets: JobBudgets): Promise<string[]> {
  const [excess, unused] = [[] as string[], new Set(Object.keys(budgets))];
  for await (const [job, { requests, bytes, roundTrips, commits }] of jobs) {
    const [requestsMax, kilobytesMax] = budgets[job]?.[byTier(0, 1)] ?? [0, 0];
    if (requests > requestsMax) excess.push(`${job}: ${requests} requests`);
    if (bytes > 1000 * kilobytesMax) excess.push(`${job}: ${Math.ceil(bytes / 1000)} kB`);
    const [roundTripsMax, commitsMax] = budgets[job]?.[2] ?? [Infinity, Infinity];
    if (roundTrips > roundTripsMax) excess.push(`${job}: ${roundTrips} round trips in sequence`);
    if (commits > commitsMax) excess.push(`${job}: ${commits} commits in sequence`);
    unused.delete(job);
  }
  return [...excess, ...unused];
}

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

  test('the common tasks on one chart stay within their budgets', async () => {
    expect(await excessOf(chartJobs(await surround(await openWard(CHART))), CHART_BUDGETS)).toEqual([]);
  });

  test('a ward list stays within its budget', async () => {
    expect(await excessOf(wardJobs(await openWard(WARD)), WARD_BUDGETS)).toEqual([]);
  });

  test('a practice’s home page stays within its budget', async () => {
    expect(await excessOf(practiceJobs(await openPractice(PRACTICE)), PRACTICE_BUDGETS)).toEqual([]);
  });

  test('control: reports a cost that exceeds its budget', async () => {
    async function* jobs(): MeasuredJobs {
      yield [
        'large',
        {
          requests: 2,
          bytes: 1001,
          transactions: 0,
          clientMs: 0,
          hmacs: 0,
          signatureChecks: 0,
          roundTrips: 2,
          commits: 2,
          marks: {},
        },
      ];
    }
    const budget = [
      [1, 1],
      [1, 1],
      [1, 1],
    ] as const;
    const excess = await excessOf(jobs(), { large: budget, renamed: budget });
    expect(excess).toEqual([
      'large: 2 requests',
      'large: 2 kB',
      'large: 2 round trips in sequence',
      'large: 2 commits in sequence',
      'renamed',
    ]);
  });
});
