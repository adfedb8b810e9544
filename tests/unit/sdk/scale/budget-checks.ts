/** Compares the counts of jobs with their budgets, and with the counts on a shorter chart. */
import type { JobBudgets } from './job-budgets.ts';
import type { JobCost } from './sequence-meter.ts';

const COUNTS = ['requests', 'bytes', 'hmacs', 'signatureChecks', 'roundTrips', 'commits'] as const;

export type Counts = Pick<JobCost, (typeof COUNTS)[number]>;

/** A count below these values is mostly chance, such as whether a proof had just expired, so growth is measured from here. */
const NOISE: Counts = {
  requests: 2,
  bytes: 10_000,
  hmacs: 500,
  signatureChecks: 10,
  roundTrips: 2,
  commits: 1,
};

/** A job that reads every record has bytes in proportion to the chart, give or take the sizes of its proofs. */
const BYTES_TOLERANCE = 1.1;

/** Lists the counts that exceed their budgets, as well as jobs without a budget and budgets without a job. */
export function excessOf(
  costs: ReadonlyMap<string, Counts>,
  budgets: JobBudgets,
  size: 'small' | 'full',
): string[] {
  const excess = [...costs].flatMap(([job, cost]) => {
    const budget = budgets[job];
    if (budget === undefined) return [`${job}: no budget`];
    const [small, full, [roundTrips, commits] = [Infinity, Infinity]] = budget;
    const [requests, kilobytes, hmacs, signatureChecks] = size === 'small' ? small : full;
    const limits: Counts = { requests, bytes: 1000 * kilobytes, hmacs, signatureChecks, roundTrips, commits };
    return COUNTS.filter((name) => cost[name] > limits[name]).map((name) => `${job}: ${cost[name]} ${name}`);
  });
  const unused = Object.keys(budgets).filter((job) => !costs.has(job));
  return [...excess, ...unused.map((job) => `${job}: no such job`)];
}

/** Lists the counts that are more than `factor` times as large on a chart that is `factor` times as long. */
export function fasterThanChart(
  short: ReadonlyMap<string, Counts>,
  long: ReadonlyMap<string, Counts>,
  factor: number,
): string[] {
  return [...long].flatMap(([job, after]) => {
    const before = short.get(job)!;
    const limit = (name: keyof Counts): number =>
      factor * Math.max(before[name], NOISE[name]) * (name === 'bytes' ? BYTES_TOLERANCE : 1);
    return COUNTS.filter((name) => after[name] > limit(name)).map(
      (name) => `${job}: from ${before[name]} to ${after[name]} ${name}`,
    );
  });
}
