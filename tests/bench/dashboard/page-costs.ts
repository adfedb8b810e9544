/**
 * What the pages cost for realistic patients and doctors, on the in-memory network:
 *
 *   npm run bench:pages -- [chart] [ward] [practice] [--years 1,10] [--ward 30] [--practice 200,2000]
 *
 * The first run builds the worlds, which takes minutes for the ward and the practice.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { chartJobs, practiceJobs, wardJobs, type MeasuredJobs } from '../../unit/sdk/scale/page-jobs.ts';
import { openPractice, openWard } from '../../unit/sdk/scale/saved-worlds.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    years: { type: 'string', default: '1,10' },
    ward: { type: 'string', default: '30' },
    practice: { type: 'string', default: '200,2000' },
  },
});

interface Table {
  readonly sizes: string;
  title(size: number): string;
  jobs(size: number): Promise<MeasuredJobs>;
}

const inYears = (years: number): string => (years === 1 ? '1 year' : `${years} years`);
const TABLES: Record<string, Table> = {
  chart: {
    sizes: values.years,
    title: inYears,
    jobs: async (years) => chartJobs(await openWard({ patients: 1, years })),
  },
  ward: {
    sizes: values.years,
    title: (years) => `${values.ward} charts of ${inYears(years)}`,
    jobs: async (years) => wardJobs(await openWard({ patients: Number(values.ward), years })),
  },
  practice: {
    sizes: values.practice,
    title: (patients) => `${patients} patients`,
    jobs: async (patients) => practiceJobs(await openPractice({ patients })),
  },
};

using sampler = new UnitSampler();
const number = (value: number): string => value.toLocaleString('en-GB', { maximumSignificantDigits: 3 });
const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

for (const name of positionals.length > 0 ? positionals : Object.keys(TABLES)) {
  const table = TABLES[name];
  if (table === undefined) throw new Error(`choose among ${Object.keys(TABLES).join(', ')}`);
  const sizes = table.sizes.split(',').map(Number);
  const rows = new Map<string, string[]>();
  for (const size of sizes) {
    const jobs = await table.jobs(size);
    let startMs = Date.now();
    for await (const [job, { bytes, clientMs, requests, transactions }] of jobs) {
      // Lets the samples that were taken meanwhile arrive.
      await sleep(100);
      // `Date` follows the network's clock while the jobs run.
      const endMs = performance.timeOrigin + performance.now();
      const units = clientMs / sampler.between(startMs, endMs);
      const cells = [number(bytes / 1000), number(Math.round(units)), `${requests}`, `${transactions}`];
      rows.set(job, [...(rows.get(job) ?? []), ...cells]);
      startMs = endMs;
    }
  }
  const heads = sizes.flatMap((size) => [`${table.title(size)}: kB`, 'units', 'requests', 'transactions']);
  for (const row of [
    ['job', ...heads],
    ['---', ...heads.map(() => '---')],
  ])
    printRow(row);
  for (const [job, cells] of rows) printRow([job, ...cells]);
  console.log();
}
