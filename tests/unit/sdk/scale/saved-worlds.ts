/**
 * Builds each realistic world once, and caches it in node_modules/.cache until one of its source files
 * changes. `PHR_REUSE_WORLDS=1` keeps using an outdated world, which is safe while the stored formats stay
 * the same.
 */
import { createHash } from 'node:crypto';
import { existsSync, globSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { toHex } from '#crypto';
import { createNativeBackend } from '#crypto/native';
import { FakeNetwork } from '../support/fake-network.ts';
import { ageChart, type Axis } from './aged-charts.ts';
import { buildGrownChart, type GrownChart } from './grown-charts.ts';
import { MeteredBrowser } from './metered-browser.ts';
import { buildMonitoredChart } from './monitored-chart.ts';
import { useNetworkDate } from './network-date.ts';
import { showChart } from './page-calls.ts';
import { buildOrdinaryChart, buildPractice, buildWard, type RealisticWorld } from './realistic-world.ts';
import { buildRecallPractice } from './recall-practice.ts';
import { historyRecord } from './stay-records.ts';

const ROOT = join(import.meta.dirname, '../../../..');
const FOLDER = join(ROOT, 'node_modules/.cache/worlds');
const SOURCES = [
  '{base,crypto,consensus,node/api,node/proxy,client/sdk,client/clinical,servers/gateway}/**/*.ts',
  'testing/*.ts',
  'tests/unit/sdk/support/*.ts',
  'tests/unit/sdk/scale/{realistic-world,aged-charts,audit-lines,grown-charts,monitored-chart,direct-writer,stay-records,page-calls,recall-practice}.ts',
];

interface SavedWorld extends Omit<RealisticWorld, 'network'> {
  readonly network: ReturnType<FakeNetwork['save']>;
  readonly sources: string;
}

export const openWard = (size: Parameters<typeof buildWard>[0]): Promise<RealisticWorld> =>
  openWorld(`ward-${size.patients}-patients-${size.years}-years`, () => buildWard(size));

/**
 * A ward whose first chart has been opened before, like any chart in use. The first reading ever also searches the
 * history for the latest values, which history-jobs.ts measures.
 */
export const openReadWard = (size: Parameters<typeof buildWard>[0]): Promise<RealisticWorld> =>
  openWorld(`read-ward-${size.patients}-patients-${size.years}-years`, async () =>
    readOnce(await openWard(size)),
  );

export const openOrdinaryChart = (): Promise<RealisticWorld> =>
  openWorld('ordinary', async () => readOnce(await buildOrdinaryChart()));

export const openAgedChart = (axis: Axis, years: number): Promise<RealisticWorld> =>
  openWorld(`aged-${axis}-${years}-years`, async () => ageChart(await openOrdinaryChart(), axis, years));

/** One ward patient whose chart has the letters and old results of `historyRecord`. */
export const openHistory = (years: number): Promise<RealisticWorld> =>
  openWorld(`history-${years}-years`, () => buildWard({ patients: 1, years }, {}, historyRecord));

export const openMonitoredChart = (
  size: Parameters<typeof buildMonitoredChart>[0],
): Promise<RealisticWorld> =>
  openWorld(`monitored-${size.days}-days-${size.devices}-devices`, () => buildMonitoredChart(size));

export const openPractice = (size: Parameters<typeof buildPractice>[0]): Promise<RealisticWorld> =>
  openWorld(`practice-${size.patients}-patients`, () => buildPractice(size));

export const openRecallPractice = (charts: number): Promise<RealisticWorld> =>
  openWorld(`recall-${charts}-charts`, () => buildRecallPractice(charts));

export const openGrownChart = (kind: GrownChart, size: number): Promise<RealisticWorld> =>
  openWorld(`${kind}-${size}`, () => buildGrownChart(kind, size));

async function readOnce(world: RealisticWorld): Promise<RealisticWorld> {
  using _ = useNetworkDate(world.network);
  await new MeteredBrowser(world.network, 'gp').measure((call) => showChart(call, toHex(world.patients[0]!)));
  return world;
}

async function openWorld(name: string, build: () => Promise<RealisticWorld>): Promise<RealisticWorld> {
  const [file, sources] = [join(FOLDER, name), hashSources()];
  let saved = existsSync(file) ? (deserialize(readFileSync(file)) as SavedWorld) : undefined;
  if (saved === undefined || (saved.sources !== sources && process.env['PHR_REUSE_WORLDS'] !== '1')) {
    const built = await build();
    saved = { ...built, network: built.network.save(), sources };
    mkdirSync(FOLDER, { recursive: true });
    writeFileSync(`${file}.${process.pid}`, serialize(saved));
    renameSync(`${file}.${process.pid}`, file);
  }
  const network = new FakeNetwork(await createNativeBackend());
  network.load(saved.network);
  // The first request waits until the nodes have read the whole chain, which can outlast a client's timeout.
  await network.fetchOf()('http://node.test/api/v1/status');
  return { network, ward: saved.ward, patients: saved.patients };
}

function hashSources(): string {
  const hash = createHash('sha256');
  for (const path of globSync(SOURCES, { cwd: ROOT }).toSorted()) hash.update(readFileSync(join(ROOT, path)));
  return hash.digest('hex');
}
