/**
 * Compares the processor time of the pages' main jobs with that of release 0.5.0, on the same ten-year chart:
 *
 *   node tests/bench/releases.ts <0.5.0, installed or as a built checkout> [--rounds 3] [--years 10] [--only share,cover]
 *
 * Each person runs the release's own built worker in a new process, signs in with a passphrase, and starts her client
 * after her first page. So each release loads its cryptography and does its background work as it does in a browser.
 * Drawing, the network's delay and the in-memory nodes do not count. The releases take turns, each on a fresh copy of
 * the network, and the table gives the medians.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureBuilt } from '#dashboard/build';
import { LONG_CHART_JOBS } from '../unit/sdk/scale/long-chart-jobs.ts';
import { userOf } from '../unit/sdk/scale/metered-browser.ts';
import { openReadWard } from '../unit/sdk/scale/saved-worlds.ts';
import { surround } from '../unit/sdk/scale/surroundings.ts';
import { BuiltBrowser, type WorkerTime } from './releases/built-browser.ts';
import { pagesOf, pagesOf050, type BuiltPages } from './releases/built-pages.ts';

interface Row {
  readonly title: string;
  readonly group: keyof typeof LONG_CHART_JOBS;
  /** The jobs whose times are added. Default: the job that the title names. */
  readonly jobs?: readonly string[];
  /** The share of 0.5.0's time that the job should take at most. */
  readonly goal?: number;
  readonly isSlowLine?: boolean;
}

const PATIENT_JOBS = ['patient’s sign-in', 'patient’s Home', 'patient’s menu counts'];
const ROWS: readonly Row[] = [
  { title: 'first screen while a share runs', group: 'share', goal: 0.3 },
  { title: 'note and reload while a share runs', group: 'share', goal: 0.25 },
  { title: 'default share', group: 'share', goal: 0.33 },
  { title: 'colleague’s first screen', group: 'share', goal: 0.4 },
  { title: 'next search word under a cover share', group: 'cover', goal: 0.1 },
  { title: 'doctor’s Home on another device', group: 'morning', goal: 0.15 },
  { title: 'patient’s sign-in, Home and counts', group: 'patient', jobs: PATIENT_JOBS, goal: 0.4 },
  {
    title: 'the same at a first visit on a slow line',
    group: 'patient',
    jobs: PATIENT_JOBS,
    isSlowLine: true,
  },
];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '3' },
    years: { type: 'string', default: '10' },
    only: { type: 'string' },
  },
});
const [rounds, years] = [Number(values.rounds), Number(values.years)];
const rows = ROWS.filter(({ group }) => values.only?.split(',').includes(group) ?? true);
if (positionals[0] === undefined) throw new Error('name the folder of release 0.5.0');
if (![rounds, years].every((number) => Number.isInteger(number) && number > 0))
  throw new Error('--rounds and --years take a positive whole number');
if (rows.length === 0) throw new Error('--only takes share, cover, morning and patient');

const jobsOf = ({ title, jobs = [title] }: Row): readonly string[] => jobs;

/** Runs the group of jobs that these rows share, up to the last job that they need. */
async function measure(some: readonly Row[], pages: BuiltPages): Promise<Map<string, WorkerTime>> {
  const [{ group, isSlowLine = false }] = some as [Row];
  const world = await surround(await openReadWard({ patients: 1, years }));
  using browsers = new DisposableStack();
  const times = new Map<string, WorkerTime>();
  for await (const [job, time] of LONG_CHART_JOBS[group](world, (user) =>
    browsers.use(new BuiltBrowser(world.network, userOf(user), pages, isSlowLine)),
  )) {
    times.set(job, time);
    if (some.flatMap(jobsOf).every((name) => times.has(name))) break;
  }
  return times;
}

const releaseOf = (name: string, pages: BuiltPages) => ({ name, pages, times: new Map<Row, WorkerTime[]>() });
const earlier = releaseOf('0.5.0', pagesOf050(positionals[0]));
await ensureBuilt(() => console.error('building the pages'));
const current = releaseOf('this checkout', pagesOf(join(import.meta.dirname, '../..')));

for (let round = 1; round <= rounds; round += 1)
  for (const some of Map.groupBy(rows, ({ group, isSlowLine }) => `${group} ${isSlowLine}`).values())
    for (const { name, pages, times } of round % 2 === 1 ? [earlier, current] : [current, earlier]) {
      const found = await measure(some, pages);
      for (const [job, { ms, laterMs }] of found)
        console.error(`round ${round}, ${name}, ${job}: ${ms.toFixed(0)} ms, later ${laterMs.toFixed(0)} ms`);
      for (const row of some) {
        const sum = (part: keyof WorkerTime): number =>
          jobsOf(row).reduce((total, job) => total + found.get(job)![part], 0);
        times.set(row, [...(times.get(row) ?? []), { ms: sum('ms'), laterMs: sum('laterMs') }]);
      }
    }

function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

console.log(
  '| job | 0.5.0, seconds | this checkout | ratio | goal | ratio with the maintenance that follows |',
);
console.log('| --- | --- | --- | --- | --- | --- |');
for (const row of rows) {
  const seconds = (of: (time: WorkerTime) => number): number[] =>
    [earlier, current].map(({ times }) => median(times.get(row)!.map(of)) / 1000);
  const [before = 0, after = 0] = seconds(({ ms }) => ms);
  const [allBefore = 0, allAfter = 0] = seconds(({ ms, laterMs }) => ms + laterMs);
  const figures = [before, after, after / before, row.goal, allAfter / allBefore];
  console.log(`| ${[row.title, ...figures.map((figure) => figure?.toFixed(2) ?? 'none')].join(' | ')} |`);
}
// The in-memory nodes may still hold a long poll.
process.exit();
