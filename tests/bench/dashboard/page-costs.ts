/**
 * What the pages cost for realistic patients and doctors, on the in-memory network:
 *
 *   npm run bench:pages -- [chart] [share] [search] [cover] [morning] [patient] [text] [latest]
 *     [ward] [practice] [imported] [hl7] [wearable]
 *     [--years 1,10] [--ward 30] [--practice 200,2000]
 *     [--delay 50] [--blocks 4] [--people 20] [--trace]
 *
 * A round trip takes `delay` ms on the network's clock, other people commit `blocks` a second, and `people` unrelated
 * accounts exist. `--trace` prints each request with its place in the sequence.
 *
 * The first run builds the worlds, which takes minutes for the ward and the practice. Each size is measured in a new
 * process, so that all begin with uncompiled code, as a browser does.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { GROWN_CHARTS, type GrownChart } from '../../unit/sdk/scale/grown-charts.ts';
import {
  chartJobs,
  grownChartJobs,
  practiceJobs,
  wardJobs,
  type MeasuredJobs,
} from '../../unit/sdk/scale/page-jobs.ts';
import { HISTORY_JOBS } from '../../unit/sdk/scale/history-jobs.ts';
import { LONG_CHART_JOBS } from '../../unit/sdk/scale/long-chart-jobs.ts';
import { MeteredBrowser } from '../../unit/sdk/scale/metered-browser.ts';
import type { RealisticWorld } from '../../unit/sdk/scale/realistic-world.ts';
import {
  openGrownChart,
  openHistory,
  openPractice,
  openReadWard,
  openWard,
} from '../../unit/sdk/scale/saved-worlds.ts';
import { UnitSampler } from '../jobs/unit-sampler.ts';
import { surround } from '../../unit/sdk/scale/surroundings.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    years: { type: 'string', default: '1,10' },
    ward: { type: 'string', default: '30' },
    practice: { type: 'string', default: '200,2000' },
    delay: { type: 'string', default: '50' },
    blocks: { type: 'string', default: '4' },
    people: { type: 'string', default: '20' },
    trace: { type: 'boolean' },
    // Used only by the child process that takes the measurements.
    size: { type: 'string' },
  },
});
if (values.trace) process.env['PHR_TRACE'] = '1';

interface Table {
  readonly sizes: string;
  title(size: number): string;
  open(size: number): Promise<RealisticWorld>;
  jobs(world: RealisticWorld): MeasuredJobs;
}

/** A job's name and figures. */
type Row = readonly string[];

const inYears = (years: number): string => (years === 1 ? '1 year' : `${years} years`);
const TABLES: Record<string, Table> = {
  chart: {
    sizes: values.years,
    title: inYears,
    open: (years) => openReadWard({ patients: 1, years }),
    jobs: chartJobs,
  },
  ward: {
    sizes: values.years,
    title: inYears,
    open: (years) => openWard({ patients: Number(values.ward), years }),
    jobs: wardJobs,
  },
  practice: {
    sizes: values.practice,
    title: (patients) => `${patients.toLocaleString('en-GB')} patients`,
    open: (patients) => openPractice({ patients }),
    jobs: practiceJobs,
  },
};

for (const [name, jobs] of Object.entries(LONG_CHART_JOBS))
  TABLES[name] = {
    sizes: values.years,
    title: inYears,
    open: (years) => openReadWard({ patients: name === 'morning' ? Number(values.ward) : 1, years }),
    jobs: (world) => jobs(world, (user) => new MeteredBrowser(world.network, user)),
  };

for (const [name, jobs] of Object.entries(HISTORY_JOBS))
  TABLES[name] = { sizes: values.years, title: inYears, open: openHistory, jobs };

for (const [kind, { size, unit, word }] of Object.entries(GROWN_CHARTS))
  TABLES[kind] = {
    sizes: `${size}`,
    title: () => `${size} ${unit}`,
    open: () => openGrownChart(kind as GrownChart, size),
    jobs: (world) => grownChartJobs(world, word),
  };

const rounded = (value: number): string => value.toLocaleString('en-GB', { maximumSignificantDigits: 2 });
const printRow = (cells: Row): void => console.log(`| ${cells.join(' | ')} |`);

async function measure(table: Table, size: number): Promise<Row[]> {
  const world = await surround(await table.open(size), {
    people: Number(values.people),
    roundTripMs: Number(values.delay),
    otherBlocksPerSecond: Number(values.blocks),
  });
  using sampler = new UnitSampler();
  const rows: Row[] = [];
  let startMs = Date.now();
  for await (const [
    job,
    { bytes, clientMs, hmacs, signatureChecks, requests, transactions, roundTrips, commits, marks },
  ] of table.jobs(world)) {
    if (values.trace) console.log(`= ${job}\n`);
    // Wait for the samples taken during the job to arrive.
    await sleep(100);
    // `Date` follows the network's clock while the jobs run.
    const endMs = performance.timeOrigin + performance.now();
    const units = clientMs / sampler.between(startMs, endMs);
    rows.push([
      job,
      rounded(bytes / 1000),
      rounded(units),
      rounded(hmacs),
      rounded(signatureChecks),
      requests.toLocaleString('en-GB'),
      `${transactions}`,
      [roundTrips, ...Object.entries(marks).map(([name, at]) => `${name}: ${at.roundTrips}`)].join('; '),
      `${commits}`,
    ]);
    startMs = endMs;
  }
  return rows;
}

async function measureInNewProcess(name: string, size: number): Promise<Row[]> {
  const shared = (['ward', 'delay', 'blocks', 'people'] as const).map((flag) => `--${flag}=${values[flag]}`);
  const child = fork(import.meta.filename, [name, ...shared, '--size', `${size}`]);
  const [rows] = (await Promise.race([once(child, 'message'), once(child, 'exit')])) as unknown[];
  if (!Array.isArray(rows)) throw new Error(`the jobs of the ${name} failed`);
  return rows as Row[];
}

async function printTable(name: string, table: Table): Promise<void> {
  const sizes = table.sizes.split(',').map(Number);
  const columns: Row[][] = [];
  for (const size of sizes) {
    // Build the test data unless a saved copy exists.
    await table.open(size);
    columns.push(await measureInNewProcess(name, size));
  }
  const heads = sizes.flatMap((size) => [
    `${table.title(size)}: kB`,
    'units',
    'HMACs',
    'signature checks',
    'requests',
    'transactions',
    'round trips',
    'commits',
  ]);
  printRow([name, ...heads]);
  printRow(['---', ...heads.map(() => '---')]);
  for (const [i, [job = '']] of columns[0]!.entries())
    printRow([job, ...columns.flatMap((rows) => rows[i]!.slice(1))]);
  console.log();
}

for (const name of positionals.length > 0 ? positionals : Object.keys(TABLES)) {
  const table = TABLES[name];
  if (table === undefined) throw new Error(`choose among ${Object.keys(TABLES).join(', ')}`);
  if (values.size === undefined) await printTable(name, table);
  else process.send?.(await measure(table, Number(values.size)), () => process.exit());
}
