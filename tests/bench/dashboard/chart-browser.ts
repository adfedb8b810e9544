/**
 * Everyday jobs on an ordinary chart and a long one, in Chromium on four real nodes. Linux only.
 *
 *   node tests/bench/dashboard/chart-browser.ts [ordinary] [long] [--years 10] [--rounds 3] [--beside <folder>]
 *
 * Seconds end when the page shows the result. Bytes are counted on the wire, with headers and scripts, and units are the
 * page's and its worker's; both include what the page then does in the background. The columns "before" have what the
 * device had fetched since it opened the start page, mostly for Home.
 *
 * In each round a new colleague opens a default share, and his row has the medians. `--beside` names an installed package
 * or a built checkout of another release. One node then runs that release, and its colleagues take turns with ours.
 */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Page } from 'playwright-core';
import { toHex } from '#crypto';
import {
  defaultShare,
  presetScope,
  toShareInput,
} from '../../../dashboard/app/pages/sharing/share-values.ts';
import { ensureBuilt } from '../../../dashboard/build.ts';
import { navigateInApp } from '../../e2e/dashboard/support/dashboard-fixture.ts';
import { uiText } from '../../e2e/dashboard/support/ui-text.ts';
import { useNetworkDate } from '../../unit/sdk/scale/network-date.ts';
import {
  ALLERGEN,
  buildOrdinaryChart,
  buildWard,
  CLINICIANS,
  STAY_INTERVAL_MS,
  STAYS_A_YEAR,
  VISIT_INTERVAL_MS,
  VISITS,
} from '../../unit/sdk/scale/realistic-world.ts';
import { registerAndApprove } from '../../unit/sdk/support/clinic.ts';
import {
  clientAt,
  COLUMNS,
  startTimedBrowser,
  type AsDoctor,
  type Figures,
  type Visit,
} from './timed-browser.ts';
import { startWardDevnet, type History, type WardDevnet } from './ward-devnet.ts';

/** The pages check their patients' keys ten seconds after the watcher starts. */
const KEY_CHECK_MS = 10_000;
/** No other job's pages come from the node of the other release. */
const [OTHER_NODE, OWN_NODE] = [2, 3];

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    years: { type: 'string', default: '10' },
    rounds: { type: 'string', default: '3' },
    beside: { type: 'string' },
  },
});
const [years, rounds] = [Number(values.years), Number(values.rounds)];
if (!(years > 0 && rounds >= 1)) throw new Error('--years and --rounds must be positive numbers');
const other = values.beside === undefined ? undefined : releaseIn(values.beside);
const colleagues = Array.from({ length: rounds }, (_, round) => {
  const nodes = other ? [OWN_NODE, OTHER_NODE] : [OWN_NODE];
  return (round % 2 ? nodes.toReversed() : nodes).map((node) => ({
    name: `colleague-${round}-${node}`,
    node,
  }));
}).flat();

const CHARTS: Record<string, History & { title: string; isOnWard: boolean }> = {
  ordinary: {
    title: '150 records',
    isOnWard: false,
    lengthMs: VISITS * VISIT_INTERVAL_MS,
    build: buildOrdinaryChart,
  },
  long: {
    title: `${years}-year chart`,
    isOnWard: true,
    lengthMs: (years * STAYS_A_YEAR - 1) * STAY_INTERVAL_MS,
    build: (founding) => buildWard({ patients: 1, years }, founding),
  },
};

function releaseIn(folder: string): { entry: string; version: string } {
  const entry = resolve(folder, 'lib/node/main.js');
  if (!existsSync(entry)) throw new Error(`${folder} is neither an installed phr-mesh nor a built checkout`);
  const { version } = JSON.parse(readFileSync(resolve(folder, 'package.json'), 'utf8')) as {
    version: string;
  };
  return { entry, version };
}

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`);

function medianOf(runs: readonly Figures[], column: keyof Figures): number {
  const sorted = runs.map((run) => run[column]).toSorted((a, b) => a - b);
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2;
}

function report(job: string, ...runs: Figures[]): void {
  const medians = Object.keys(COLUMNS).map((column) => medianOf(runs, column as keyof Figures));
  printRow([job, ...medians.map((value) => value.toLocaleString('en-GB', { maximumSignificantDigits: 2 }))]);
}

const button = (page: Page, key: Parameters<typeof uiText>[0]) =>
  page.getByRole('button', { name: uiText(key) });

async function readAndWrite({ page, measure }: Visit, { patients }: WardDevnet): Promise<void> {
  const chart = `/doctor/patients/${toHex(patients[0]!)}`;
  // The home page may quote the chart's newest entries.
  await navigateInApp(page, '/doctor/emergency');
  report('first screen', await measure(() => navigateInApp(page, chart), [ALLERGEN, 'Sodium', 'Slept well']));
  await navigateInApp(page, `${chart}?form=note`);
  await page.locator('#note-title').fill('Review');
  await page.getByLabel(uiText('doctor.note.text'), { exact: true }).fill('Eats well.');
  const save = button(page, 'doctor.note.action');
  report('save a note', await measure(() => save.click(), [uiText('doctor.note.done')]));
}

async function giveShare({ page, measure }: Visit, { network, patients }: WardDevnet): Promise<void> {
  await navigateInApp(page, `/doctor/delegations/new?patient=${toHex(patients[0]!)}`);
  await page.getByLabel(uiText('sharing.new.who.label')).selectOption(toHex(network.person('colleague').id));
  const submit = button(page, 'sharing.new.submit');
  report(
    'default share, from its button',
    await measure(() => submit.click(), [uiText('doctor.delegate.done')]),
  );
}

async function openEmergency({ page, client, measure }: Visit, devnet: WardDevnet): Promise<void> {
  const { node } = CLINICIANS.rescuer;
  const request = { reason: 'ETREAT', text: 'Found unconscious', lifetimeMs: 3_600_000 } as const;
  const { emergency } = await client.emergencies.request({ patient: devnet.patients[0]!, ...request });
  await clientAt(devnet, node, `administrator ${node} 0`).emergencies.countersign(emergency);
  await navigateInApp(page, '/doctor/emergency');
  const open = button(page, 'doctor.emergency.open');
  await open.waitFor();
  report('emergency summary', await measure(() => open.click(), [ALLERGEN]));
}

async function openShares(asDoctor: AsDoctor, devnet: WardDevnet): Promise<void> {
  const chart = clientAt(devnet, CLINICIANS.gp.node, 'gp').chart({ patient: devnet.patients[0]! });
  const form = { ...defaultShare(Date.now()), ...presetScope('opinion', Date.now()) };
  const { message: _message, request: _request, ...scope } = toShareInput(form, undefined, Date.now());
  const [own, theirs]: [Figures[], Figures[]] = [[], []];
  for (const { name, node } of colleagues) {
    const { grant } = await chart.share({ ...scope, delegate: devnet.network.person(name).id });
    await asDoctor(name, node, async ({ page, measure }) => {
      const open = (): Promise<void> => navigateInApp(page, `/doctor/shared/${toHex(grant)}`);
      (node === OWN_NODE ? own : theirs).push(await measure(open, [ALLERGEN, 'Sodium']));
    });
  }
  report('the colleague’s first screen', ...own);
  if (other === undefined) return;
  report(`the same with release ${other.version}`, ...theirs);
  const ratio = (medianOf(own, 'seconds') / medianOf(theirs, 'seconds')).toFixed(2);
  const each = [own, theirs].map((runs) => runs.map(({ seconds }) => seconds.toFixed(2)).join(', '));
  console.log(
    `\nThe colleague waits ${ratio} times as long as with ${other.version}: ${each.join(' against ')} s.`,
  );
}

await using cleanups = new AsyncDisposableStack();
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => void cleanups.disposeAsync().finally(() => process.exit(1)));
await ensureBuilt();
for (const kind of positionals.length > 0 ? positionals : Object.keys(CHARTS)) {
  const chart = CHARTS[kind];
  if (chart === undefined) throw new Error(`choose among ${Object.keys(CHARTS).join(', ')}`);
  await using cleanup = cleanups.use(new AsyncDisposableStack());
  const build: History['build'] = async (founding) => {
    const world = await chart.build(founding);
    using _ = useNetworkDate(world.network);
    for (const { name, node } of colleagues) await registerAndApprove(world.network, name, 'doctor', node);
    return world;
  };
  const devnet = await startWardDevnet(cleanup, { ...chart, build }, other && { [OTHER_NODE]: other.entry });
  const asDoctor = await startTimedBrowser(cleanup, devnet);
  const heads = [chart.title, ...Object.values(COLUMNS)];
  printRow(heads);
  printRow(heads.map(() => '---'));
  if (chart.isOnWard)
    await asDoctor('consultant', CLINICIANS.consultant.node, async (visit) => {
      await sleep(KEY_CHECK_MS);
      await readAndWrite(visit, devnet);
    });
  await asDoctor('gp', CLINICIANS.gp.node, async (visit) => {
    await sleep(KEY_CHECK_MS);
    if (!chart.isOnWard) await readAndWrite(visit, devnet);
    await giveShare(visit, devnet);
  });
  if (chart.isOnWard)
    await asDoctor('rescuer', CLINICIANS.rescuer.node, (visit) => openEmergency(visit, devnet));
  await openShares(asDoctor, devnet);
  console.log();
}
