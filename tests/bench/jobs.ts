/**
 * End-to-end benchmarks of the operations that users wait for, run through the built package and compared
 * with PostgreSQL: `npm run bench:jobs -- --help`.
 */
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { Argument, Command, InvalidArgumentError, Option } from 'commander';
import { nobleBackend } from 'phr-mesh';
import { createNativeBackend } from 'phr-mesh/native';
import { MeshJobs } from './jobs/mesh-jobs.ts';
import { startMesh } from './jobs/mesh-network.ts';
import {
  createMeter,
  formatResult,
  JOBS,
  type Job,
  type Measure,
  type Result,
  type System,
} from './jobs/meter.ts';
import { findPostgres, startPostgres } from './jobs/postgres-cluster.ts';
import { runPostgresJobs } from './jobs/postgres-jobs.ts';
import { UnitSampler } from './jobs/unit-sampler.ts';
import type { Sizes } from './jobs/workload.ts';

interface Options extends Sizes {
  readonly rtt: number;
  readonly warmUp: number;
  readonly backend: 'native' | 'noble';
  readonly postgres: boolean;
  readonly profile?: string;
  readonly json?: string;
}

const atLeast = (min: number) => (text: string) => {
  if (!/^\d+$/.test(text) || Number(text) < min)
    throw new InvalidArgumentError(`Expected a whole number from ${min}.`);
  return Number(text);
};

const program = new Command('npm run bench:jobs --')
  .description(
    `Starts four nodes and measures these jobs. Linux only. Readers start on a new device.

  write           a patient writes one record at a time
  import          she imports her history in one call
  import-batched  the same in calls of 256, as "phr import" does
  import-pages    the same as a FHIR bundle on the pages, in Chromium
  open            her doctor lists and opens it at her node
  open-remote     a doctor does so at another node
  delegate        a delegate opens a part of it under a grant

A unit is the processor time of one Ed25519 verification. Seconds need a quiet machine.`,
  )
  .addArgument(new Argument('[jobs...]', 'all by default').choices(JOBS))
  .option('--writes <n>', 'single writes', atLeast(1), 40)
  .option('--records <n>', 'records to import and open', atLeast(10), 2000)
  .option('--shared <n>', 'records for the delegate, at most 40 % of all', atLeast(1), 200)
  .option('--rtt <ms>', 'round trip from client to server and between servers', atLeast(0), 0)
  .option(
    '--warm-up <n>',
    'records of an unmeasured first run, which warms client and servers',
    atLeast(0),
    1000,
  )
  .addOption(
    new Option('--backend <name>', "the client's cryptography")
      .choices(['native', 'noble'])
      .default('native'),
  )
  .option('--no-postgres', 'skip the comparison with PostgreSQL')
  .option('--profile <folder>', 'write a CPU profile of each job and process; this slows them', (path) =>
    resolve(path),
  )
  .option('--json <file>', 'write all figures to a file')
  .parse();
const options = program.opts<Options>();
const jobs = program.args.length > 0 ? (program.args as Job[]) : JOBS;
const results: Result[] = [];
const say = (text: string): void => void process.stdout.write(`${text}\n`);

/** Runs `task`, and stops the servers that it starts, also after a failure or Ctrl-C. */
async function withCleanup(task: (cleanup: AsyncDisposableStack) => Promise<void>): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const interrupted = new Promise<never>((_, reject) => {
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => reject(new Error('interrupted')));
    process.stdout.on('error', reject);
  });
  await Promise.race([task(cleanup), interrupted]);
}

async function benchmark(
  system: System,
  run: (jobs: readonly Job[], sizes: Sizes, measure: Measure) => Promise<void>,
): Promise<void> {
  if (options.warmUp > 0) {
    const few = Math.ceil(options.warmUp / 8);
    const withoutBrowser = jobs.map((job) => (job === 'import-pages' ? 'import' : job));
    await run(
      withoutBrowser,
      { records: Math.max(10, options.warmUp), writes: few, shared: few },
      (_job, _count, task) => task(),
    );
  }
  using sampler = new UnitSampler();
  const measure = await createMeter(system, sampler, (result) => {
    results.push(result);
    say(formatResult(result));
    if (options.json !== undefined)
      writeFileSync(options.json, JSON.stringify({ options, results }, undefined, 2));
  });
  await run(jobs, options, measure);
}

say(`Node ${process.version}, ${options.backend} backend, ${options.rtt} ms added to each round trip`);
await withCleanup(async (cleanup) => {
  const network = await startMesh(cleanup, options.rtt, options.profile);
  const mesh = new MeshJobs(
    network,
    options.backend === 'native' ? await createNativeBackend() : nobleBackend,
  );
  await benchmark(network, (...args) => mesh.run(...args));
});
if (options.postgres) {
  await withCleanup(async (cleanup) => {
    const programs = findPostgres();
    if (programs === undefined)
      return say(
        'PostgreSQL was not measured: initdb is not in /usr/lib/postgresql/*/bin or on the PATH. Install the server to compare.',
      );
    const cluster = await startPostgres(cleanup, programs, options.rtt);
    await benchmark(cluster, (...args) => runPostgresJobs(cluster, ...args));
  });
}
