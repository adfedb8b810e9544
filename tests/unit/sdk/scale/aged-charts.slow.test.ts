/**
 * A chart does not get slower by being used: a job grows only with what it must prove. BENCHMARKS.md has the causes,
 * and `node tests/bench/dashboard/aged-charts.ts` prints the counts.
 */
import { beforeAll, expect, test } from 'vitest';
import { byTier, everyNth } from '../../../tier.ts';
import { agedChartJobs } from './aged-chart-jobs.ts';
import type { Axis } from './aged-charts.ts';
import { openAgedChart } from './saved-worlds.ts';
import type { JobCost } from './sequence-meter.ts';

const TIMEOUT_MS = 3_600_000;
/** What any job may add. Proofs grow with the logarithm of the state, and a longer log may need another request. */
const NOISE = byTier({ roundTrips: 1, kilobytes: 50 }, { roundTrips: 4, kilobytes: 70 });
const JOBS = ['Home', 'first screen', 'note', 'share'];

/** The further kB that any job may add after a lock, and that each of `JOBS` may add on a new device. */
type Growth = readonly [afterLock: number, home: number, screen: number, note: number, share: number];

// prettier-ignore
const GROWTH: Record<Axis, readonly [oneYear: Growth, tenYears: Growth]> = {
  'idle years':          [[0, 0, 0, 0, 0],             [0, 0, 0, 0, 0]],
  'openings':            [[0, 0, 1_000, 1_000, 1_000], [0, 0, 2_400, 2_400, 2_400]],
  'ended shares':        [[0, 0, 0, 0, 0],             [50, 50, 50, 50, 50]],
  'messages':            [[0, 40, 90, 80, 160],        [0, 130, 180, 850, 1_750]],
  'acknowledged alerts': [[10, 0, 50, 20, 100],        [0, 0, 250, 220, 1_150]],
  'corrections':         [[0, 20, 90, 70, 70],         [0, 130, 780, 720, 720]],
  'erasures':            [[0, 0, 0, 0, 20],            [0, 90, 130, 130, 290]],
  'changes of keys':     [[0, 0, 0, 0, 0],             [100, 100, 100, 100, 100]],
  'former writers':      [[20, 0, 0, 0, 30],           [20, 0, 20, 20, 480]],
};

const costsOf = async (axis: Axis, years: number): Promise<Map<string, JobCost>> =>
  new Map(await Array.fromAsync(agedChartJobs(await openAgedChart(axis, years))));

let young: Map<string, JobCost>;
beforeAll(async () => void (young = await costsOf('idle years', 1)), TIMEOUT_MS);

test.each(everyNth(4, Object.keys(GROWTH) as Axis[]))(
  'daily jobs grow only with what they must prove of %s',
  { timeout: TIMEOUT_MS },
  async (axis) => {
    const aged = await costsOf(axis, axis === 'idle years' ? 10 : byTier(1, 10));
    const [afterLock, ...onNewDevice] = byTier(...GROWTH[axis]);
    const check = (job: string, kilobytes: number): void => {
      const more = (count: 'roundTrips' | 'bytes'): number => aged.get(job)![count] - young.get(job)![count];
      expect.soft(more('roundTrips'), `${job}: round trips`).toBeLessThanOrEqual(NOISE.roundTrips);
      expect.soft(more('bytes') / 1000, `${job}: kB`).toBeLessThanOrEqual(NOISE.kilobytes + kilobytes);
    };
    for (const [i, job] of JOBS.entries()) {
      check(`${job} after a lock`, afterLock);
      check(`${job} on a new device`, onNewDevice[i]);
    }
  },
);
