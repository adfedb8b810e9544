/** What `phr fhir`, its HL7 feed and `phr import` cost: `npm run bench:servers -- --help`. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Argument, Command } from 'commander';
import { fromHex } from '#crypto';
import { ROOT } from '../../scripts/devnet/entry-points.ts';
import { diskUsage } from './jobs/meter.ts';
import { cpuSeconds, devnetCpuSeconds } from './network/cpu-time.ts';
import { receivedBytes } from './servers/received-bytes.ts';
import { startServer, type WardServer } from './servers/server.ts';
import { openWard, type Ward } from './servers/ward.ts';
import { resultMessage, syntheaChart, weighing, WEIGHT_CODE, type WardPatient } from './servers/workload.ts';

const JOBS = ['feed', 'ward', 'import'] as const;
const FEED_PATIENTS = 20;
const SHORT_CHARTS_MAX = 10;
const QUIET_MS = 61_000;

const program = new Command('npm run bench:servers --')
  .description(
    `Starts a devnet and a ward's server, and measures these jobs. Linux only.

  feed    a backlog of HL7 messages with eight results each, and then single messages
  ward    searches, creates and summaries, for each patient of a ward in turn
  import  "phr import" of a Synthea chart`,
  )
  .addArgument(new Argument('[jobs...]', 'all by default').choices(JOBS))
  .option('--charts <n>', 'ten-year charts on the ward', Number, 30)
  .option('--messages <n>', 'messages in the backlog', Number, 600)
  .option('--nodes <n>', 'nodes of the devnet', Number, 4)
  .option('--beside <folder>', 'also measure the built package of another release')
  .option('--keep <folder>', 'keep the ward there, and use it again')
  .option(
    '--server <file>',
    'run the server from this file, such as cli/main.ts, to try a change without a build',
  )
  .option('--profile <folder>', "write the server's CPU profile for each step; this slows it")
  .parse();
const options = program.opts<
  Record<'charts' | 'messages' | 'nodes', number> &
    Partial<Record<'beside' | 'keep' | 'server' | 'profile', string>>
>();
const jobs = program.args.length > 0 ? program.args : JOBS;
const say = (text: string): void => void process.stdout.write(`${text}\n`);

class Meter {
  readonly #ward: Ward;
  readonly #server: WardServer;

  constructor(ward: Ward, server: WardServer) {
    this.#ward = ward;
    this.#server = server;
  }

  /** Prints the cost of each of a step's `count` units, with the server's work in the background. */
  async measure(step: string, count: number, run: () => Promise<unknown>): Promise<void> {
    const saveProfile = this.#server.profile(step.replaceAll(/\W+/g, '-'));
    const before = await this.#read();
    await run();
    const [server = 0, node = 0, bytes = 0] = (await this.#read()).map(
      (value, i) => (value - before[i]!) / count,
    );
    await saveProfile();
    const costs = `server ${(server * 1000).toFixed(0)} ms, a node ${(node * 1000).toFixed(0)} ms`;
    say(`  ${step} (${count}): ${costs}, ${(bytes / 1000).toFixed(0)} kB from the node`);
  }

  /** Measures one request for each patient in turn. */
  async round(
    step: string,
    patients: WardPatient[],
    run: (patient: WardPatient) => Promise<unknown>,
  ): Promise<void> {
    await this.measure(step, patients.length, async () => {
      for (const patient of patients) await run(patient);
    });
  }

  async #read(): Promise<number[]> {
    const ward = this.#ward;
    return [
      cpuSeconds(this.#server.pid),
      devnetCpuSeconds(ward.devnet) / options.nodes,
      await this.#server.nodeBytes(),
    ];
  }
}

async function feed(ward: Ward, server: WardServer): Promise<void> {
  const meter = new Meter(ward, server);
  const patients = await ward.patients('feed', FEED_PATIENTS, 0);
  for (const patient of patients) await server.number(patient);
  let order = Date.now();
  const messages = (count: number): string[] =>
    Array.from({ length: count }, (_, i) =>
      resultMessage(patients[i % patients.length]!, `L${(order += 1)}`),
    );
  await server.file(messages(5 * FEED_PATIENTS));
  const diskBefore = diskUsage([ward.devnet]).bytes;
  await meter.measure('a message in a backlog', options.messages, () =>
    server.file(messages(options.messages)),
  );
  const singles = messages(FEED_PATIENTS);
  await meter.measure('a message by itself', singles.length, async () => {
    for (const message of singles) await server.file([message]);
  });
  const grown = (diskUsage([ward.devnet]).bytes - diskBefore) / options.nodes;
  say(`  a node's disk: ${(grown / (options.messages + singles.length) / 1000).toFixed(0)} kB a message`);
}

async function wardRound(ward: Ward, server: WardServer, [short, long]: WardPatient[][]): Promise<void> {
  const meter = new Meter(ward, server);
  const search = ({ id }: WardPatient): Promise<unknown> =>
    server.request(`Observation?patient=${id}&code=${WEIGHT_CODE}&_count=10`);
  const create = (patient: WardPatient): Promise<unknown> => server.request('Observation', weighing(patient));
  const few = long!.slice(0, 3);
  await meter.round('first search after a restart', long!, search);
  await meter.round('later search', long!, search);
  for (const patient of [...short!, ...long!]) await create(patient);
  const shortAgain = long!.map((_, i) => short![i % short!.length]!);
  await meter.round('create in a one-year chart', shortAgain, create);
  await meter.round('create in a ten-year chart', long!, create);
  await meter.round('first $summary', few, ({ id }) => server.request(`Patient/${id}/$summary`));
  await meter.round('later $summary', few, ({ id }) => server.request(`Patient/${id}/$summary`));
  await sleep(QUIET_MS);
  await meter.round('read after a quiet minute', few, ({ id }) => server.request(`Patient/${id}`));
  await meter.round('search after a quiet minute', long!.slice(-3), search);
  const doctor = await ward.signIn('doctor');
  const before = receivedBytes();
  for (const { id } of few)
    await doctor
      .chart({ patient: fromHex(id) })
      .search({ type: 'Observation', text: `loinc:${WEIGHT_CODE}` });
  say(
    `  the SDK's first search: ${((receivedBytes() - before) / few.length / 1000).toFixed(0)} kB from the node`,
  );
}

/** A server's first start checks every chart once, in the background. Cut short, that work would fall into the next start's requests. */
async function untilMigrated({ home }: Ward): Promise<void> {
  while (!readdirSync(join(home, 'index')).some((name) => name.endsWith('.migrated'))) await sleep(250);
}

/** The processor seconds of this process's children that have ended. */
const childSeconds = (): number =>
  readFileSync('/proc/self/stat', 'utf8')
    .split(') ')[1]!
    .split(' ')
    .slice(13, 15)
    .reduce((sum, ticks) => sum + Number(ticks) / 100, 0);

async function importCharts(ward: Ward): Promise<void> {
  const patients = await ward.patients(`import${Date.now().toString(36).replaceAll(/\d/g, '')}`, 2, 0);
  for (const [i, years] of [1, 10].entries()) {
    const file = join(ward.home, 'chart.json');
    writeFileSync(file, syntheaChart(patients[i]!, years));
    const [own, nodes, startMs] = [childSeconds(), devnetCpuSeconds(ward.devnet), performance.now()];
    const words = ['import', file, '--patient', patients[i]!.id, ...ward.accountOptions('doctor')];
    const env = { ...process.env, PHR_STATE_DIR: join(ward.home, 'doctor-state') };
    await promisify(execFile)(process.execPath, [ward.program, ...words], { env });
    const seconds = [childSeconds() - own, (devnetCpuSeconds(ward.devnet) - nodes) / options.nodes];
    const [client, node, wall] = [...seconds, (performance.now() - startMs) / 1000].map((one) =>
      one.toFixed(1),
    );
    say(`  import of a ${years}-year chart: ${wall} s; processor: phr ${client} s, a node ${node} s`);
  }
}

async function measurePackage(cleanup: AsyncDisposableStack, root: string): Promise<void> {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  const isOwn = root === ROOT;
  say(`${isOwn ? 'This checkout' : version}, in processor time, at load ${loadavg()[0]?.toFixed(1)}`);
  const folder = options.keep
    ? resolve(options.keep, isOwn ? 'own' : version)
    : cleanup.adopt(mkdtempSync(join(tmpdir(), 'phr-bench-')), (path) => rmSync(path, { recursive: true }));
  const profiles = options.profile && isOwn ? resolve(options.profile) : undefined;
  if (profiles) mkdirSync(profiles, { recursive: true });
  const ward = await openWard(cleanup, { root, folder, nodes: options.nodes });
  const withServer = async (run: (server: WardServer) => Promise<void>): Promise<void> => {
    await using running = cleanup.use(new AsyncDisposableStack());
    const server = await startServer(running, ward, {
      program: isOwn ? options.server : undefined,
      profiles,
    });
    await run(server);
  };
  if (jobs.includes('feed')) await withServer((server) => feed(ward, server));
  if (jobs.includes('ward')) {
    const short = await ward.patients('short', Math.min(options.charts, SHORT_CHARTS_MAX), 1);
    const long = await ward.patients('long', options.charts, 10);
    await withServer(() => (isOwn ? untilMigrated(ward) : Promise.resolve()));
    await withServer((server) => wardRound(ward, server, [short, long]));
  }
  if (jobs.includes('import')) await importCharts(ward);
}

const interrupted = new Promise<never>((_, reject) => {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => reject(new Error('interrupted')));
});
for (const root of [ROOT, ...(options.beside ? [resolve(options.beside)] : [])]) {
  await using cleanup = new AsyncDisposableStack();
  await Promise.race([measurePackage(cleanup, root), interrupted]);
}
