/**
 * Everyday jobs on an ordinary chart, a much-read one and a long one, in Chromium on four real nodes. Linux only.
 *
 *   node tests/bench/dashboard/chart-browser.ts [ordinary] [much-read] [long]
 *     [--years 10] [--openings 300] [--rounds 3] [--beside <folder>]
 *
 * Seconds end when the page shows the result. Bytes are counted on the wire, with headers and scripts, and units are the
 * page's and its worker's; both include what the page then does in the background. The columns "before" have what the
 * device had fetched since it opened the start page, mostly for Home. Home's seconds begin when the passphrase has been
 * accepted, and its bytes include the sign-in.
 *
 * Each round starts new nodes on the same history, and a row has the medians. `--beside` names an installed package or
 * a built checkout of another release, whose nodes and pages take turns with ours. It must have the same labels.
 */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import { toHex } from '#crypto';
import { ensureBuilt } from '../../../dashboard/build.ts';
import { navigateInApp } from '../../e2e/dashboard/support/dashboard-fixture.ts';
import { uiText } from '../../e2e/dashboard/support/ui-text.ts';
import { addAuditLines, LINES_AN_OPENING } from '../../unit/sdk/scale/audit-lines.ts';
import { useNetworkDate } from '../../unit/sdk/scale/network-date.ts';
import {
  ALLERGEN,
  buildOrdinaryChart,
  buildWard,
  clientOf,
  CLINICIANS,
  STAY_INTERVAL_MS,
  STAYS_A_YEAR,
  VISIT_INTERVAL_MS,
  VISITS,
  type Clinician,
} from '../../unit/sdk/scale/realistic-world.ts';
import { stayRecord } from '../../unit/sdk/scale/stay-records.ts';
import {
  clientAt,
  COLUMNS,
  startTimedBrowser,
  type AsDoctor,
  type Figures,
  type Visit,
} from './timed-browser.ts';
import { prepareWard, type History, type WardDevnet } from './ward-devnet.ts';

/** The pages check their patients' keys ten seconds after the watcher starts. */
const KEY_CHECK_MS = 10_000;
const NOTE = 'Eats well.';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    years: { type: 'string', default: '10' },
    openings: { type: 'string', default: '300' },
    rounds: { type: 'string', default: '3' },
    beside: { type: 'string' },
  },
});
const years = Number(values.years);
const openings = Number(values.openings);
const rounds = Number(values.rounds);
if (!(years > 0 && openings > 0 && rounds >= 1))
  throw new Error('--years, --openings and --rounds must be positive numbers');

interface Release {
  readonly name: string;
  readonly entry?: string;
}

const releases: Release[] = [{ name: 'this' }, ...(values.beside ? [releaseIn(values.beside)] : [])];

/** One release's turn on one chart. */
interface Round {
  readonly devnet: WardDevnet;
  readonly asDoctor: AsDoctor;
  readonly report: (job: string, figures: Figures) => void;
}

const CHARTS: Record<string, History & { title: string; play(round: Round): Promise<void> }> = {
  ordinary: {
    title: '150 records',
    lengthMs: VISITS * VISIT_INTERVAL_MS,
    build: buildOrdinaryChart,
    async play(round) {
      await afterKeyCheck(round, 'gp', async (visit) => {
        await openChart(round, visit);
        await saveNote(round, visit);
        await giveShare(round, visit);
      });
      await openShare(round);
    },
  },
  'much-read': {
    title: `150 records, opened ${openings} times`,
    lengthMs: VISITS * VISIT_INTERVAL_MS,
    build: buildMuchReadChart,
    async play(round) {
      await afterKeyCheck(round, 'gp', async (visit) => {
        await openChart(round, visit);
        round.report('Home after a lock', await visit.measureHome([uiText('urgent.none')]));
        await openChart(round, visit, 'first screen after a lock');
        await saveNote(round, visit);
      });
    },
  },
  long: {
    title: `${years}-year chart`,
    lengthMs: (years * STAYS_A_YEAR - 1) * STAY_INTERVAL_MS,
    build: (founding) => buildWard({ patients: 1, years }, founding),
    async play(round) {
      await afterKeyCheck(round, 'consultant', async (visit) => {
        await openChart(round, visit);
        await saveNote(round, visit);
      });
      await afterKeyCheck(round, 'gp', async (visit) => {
        await openDailyHome(round, visit);
        await giveShare(round, visit);
      });
      await openEmergency(round);
      await openShare(round);
    },
  },
};

function releaseIn(folder: string): Release {
  const entry = resolve(folder, 'lib/node/main.js');
  if (!existsSync(entry)) throw new Error(`${folder} is neither an installed phr-mesh nor a built checkout`);
  const { version } = JSON.parse(readFileSync(resolve(folder, 'package.json'), 'utf8')) as {
    version: string;
  };
  return { name: version, entry };
}

/** The ordinary chart, whose keys have not changed since its openings. */
async function buildMuchReadChart(...[founding]: Parameters<History['build']>): ReturnType<History['build']> {
  const world = await buildOrdinaryChart(founding);
  const { network } = world;
  using _ = useNetworkDate(network);
  const [patient] = world.patients as [Uint8Array];
  const gp = clientOf(network, 'gp');
  const { hits } = await gp.records.search({ patient, categories: ['vital-signs'], keywords: '*' });
  const records = hits.map(({ recordId }) => recordId);
  addAuditLines(network, gp.keys, { patient, records }, openings * LINES_AN_OPENING);
  return world;
}

const button = (page: Page, key: Parameters<typeof uiText>[0]) =>
  page.getByRole('button', { name: uiText(key) });

const patientOf = ({ devnet }: Round): Uint8Array => devnet.patients[0]!;
const chartPath = (round: Round): string => `/doctor/patients/${toHex(patientOf(round))}`;

function afterKeyCheck(
  { asDoctor }: Round,
  name: Clinician,
  work: (visit: Visit) => Promise<void>,
): Promise<void> {
  return asDoctor(name, CLINICIANS[name].node, async (visit) => {
    await sleep(KEY_CHECK_MS);
    await work(visit);
  });
}

async function openChart(round: Round, { page, measure }: Visit, job = 'first screen'): Promise<void> {
  // The home page may quote the chart's newest entries.
  await navigateInApp(page, '/doctor/emergency');
  const open = (): Promise<void> => navigateInApp(page, chartPath(round));
  round.report(job, await measure(open, [ALLERGEN, 'Sodium', 'Slept well']));
}

async function saveNote(round: Round, { page, measure }: Visit): Promise<void> {
  await navigateInApp(page, `${chartPath(round)}?form=note`);
  await page.locator('#note-title').fill('Review');
  await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill(NOTE);
  const save = button(page, 'doctor.note.action');
  round.report('save a note', await measure(() => save.click(), [uiText('doctor.note.done')]));
}

/** The doctor has seen all changes and leaves. She returns when the patient has recorded a pulse. */
async function openDailyHome(round: Round, { page, measureHome }: Visit): Promise<void> {
  const seen = button(page, 'news.seen');
  await seen.click();
  await seen.waitFor({ state: 'detached' });
  const patient = patientOf(round);
  const recordPulse = (): Promise<unknown> =>
    clientAt(round.devnet, 0, 'patient 0').records.upload({
      patient,
      records: [stayRecord(patient, 0, Date.now())],
    });
  const texts = [uiText('urgent.none'), uiText('news.none')] as const;
  round.report('the doctor’s daily Home', await measureHome(texts, recordPulse));
}

async function giveShare(round: Round, { page, measure }: Visit): Promise<void> {
  await navigateInApp(page, `/doctor/delegations/new?patient=${toHex(patientOf(round))}`);
  const colleague = toHex(round.devnet.network.person('colleague').id);
  await page.getByLabel(uiText('sharing.new.who.label')).selectOption(colleague);
  const submit = button(page, 'sharing.new.submit');
  const figures = await measure(() => submit.click(), [uiText('doctor.delegate.done')]);
  round.report('default share, from its button', figures);
}

async function openEmergency(round: Round): Promise<void> {
  const { node } = CLINICIANS.rescuer;
  await round.asDoctor('rescuer', node, async ({ page, client, measure }) => {
    const request = { reason: 'ETREAT', text: 'Found unconscious', lifetimeMs: 3_600_000 } as const;
    const { emergency } = await client.emergencies.request({ patient: patientOf(round), ...request });
    await clientAt(round.devnet, node, `administrator ${node} 0`).emergencies.countersign(emergency);
    await navigateInApp(page, '/doctor/emergency');
    const open = button(page, 'doctor.emergency.open');
    await open.waitFor();
    round.report('emergency summary', await measure(() => open.click(), [ALLERGEN]));
  });
}

async function openShare({ asDoctor, report }: Round): Promise<void> {
  await asDoctor('colleague', CLINICIANS.colleague.node, async ({ page, client, measure }) => {
    const [grant] = await client.sharing.received();
    const open = (): Promise<void> => navigateInApp(page, `/doctor/shared/${toHex(grant!.id)}`);
    report('the colleague’s first screen', await measure(open, [ALLERGEN, 'Sodium']));
  });
}

interface Run {
  readonly job: string;
  readonly release: Release;
  readonly figures: Figures;
}

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

function medianOf(runs: readonly Run[], column: keyof Figures): string {
  const sorted = runs.map(({ figures }) => figures[column]).toSorted((a, b) => a - b);
  const median = (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
  return median.toLocaleString('en-GB', { maximumSignificantDigits: 2 });
}

function printTable(title: string, all: readonly Run[]): void {
  const heads = [title, 'release', ...Object.values(COLUMNS), 'seconds to everything in each round'];
  printRow(heads);
  printRow(heads.map(() => '---'));
  for (const [job, ofJob] of Map.groupBy(all, (run) => run.job))
    for (const [release, runs] of Map.groupBy(ofJob, (run) => run.release)) {
      const medians = Object.keys(COLUMNS).map((column) => medianOf(runs, column as keyof Figures));
      const each = runs.map(({ figures }) => figures.seconds.toFixed(2)).join(', ');
      printRow([job, release.name, ...medians, each]);
    }
  console.log();
}

await using cleanups = new AsyncDisposableStack();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void cleanups.disposeAsync().finally(() => process.exit(1)));
await ensureBuilt();
for (const kind of positionals.length > 0 ? positionals : Object.keys(CHARTS)) {
  const chart = CHARTS[kind];
  if (chart === undefined) throw new Error(`choose among ${Object.keys(CHARTS).join(', ')}`);
  await using prepared = cleanups.use(new AsyncDisposableStack());
  const startWard = await prepareWard(prepared, chart);
  const runs: Run[] = [];
  for (let round = 0; round < rounds; round += 1)
    for (const release of round % 2 ? releases.toReversed() : releases) {
      await using running = prepared.use(new AsyncDisposableStack());
      const devnet = await startWard(running, release.entry);
      const asDoctor = await startTimedBrowser(running, devnet);
      await chart.play({ devnet, asDoctor, report: (job, figures) => runs.push({ job, release, figures }) });
    }
  printTable(chart.title, runs);
}
