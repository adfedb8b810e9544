import { toHex } from '#crypto';
import { seriesOf } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import type { Self } from './chart-access.ts';
import { hitsOf, openAll, recentMonths, recordById } from './find-and-open.ts';
import { nodeViewOf, recordView } from './record-view.ts';
import type { NodeView, RecordView } from './record-view.ts';
import { groundFor } from './key-information.ts';
import { keptPage } from '../cache/record-view-cache.ts';
import { chartOf, linesOf } from './record-list.ts';
import type { Chart, ListInput, RecordLine } from './record-list.ts';
import { newestOf } from './newest-records.ts';
import { proofOf } from './proof.ts';
import type { ProofView } from './proof.ts';
import { seriesRecord, VITAL_CATEGORIES, vitalsIn } from './measurements/vitals.ts';
import type { VitalView } from './measurements/vitals.ts';
import { resultViews } from './measurements/lab-results.ts';
import type { ResultView } from './measurements/lab-results.ts';
import { seriesFor } from './measurements/series.ts';
import type { SeriesPage } from './measurements/series.ts';
import { readerFor } from './resolve-access.ts';
import type { RecordPlace, Whose } from './resolve-access.ts';

const LATEST_MONTHS = 2;
/** Under a share: some days of a wearable. */
const LATEST_OF_DEVICE = 12;

/** The number counts up when its form changes. */
const KEPT = { name: 'latest 2', program: import.meta.url };

interface LatestView {
  vitals: VitalView[];
  results: ResultView[];
  proof: ProofView;
}

/** The newest value of every sign and test of the last months; of one's own record at first as they were last. */
export async function latest(context: WorkerContext, whose: Whose): Promise<LatestView> {
  const self = await readerFor(context, whose);
  return keptPage(
    self,
    KEPT,
    () => latestOf(self),
    (last) => last && context.part(last),
  );
}

async function latestOf(self: Self): Promise<LatestView> {
  const { client, share, options } = self;
  const months = recentMonths(LATEST_MONTHS, share?.newestMs ?? Date.now());
  const found = await hitsOf(self, { categories: VITAL_CATEGORIES, months });
  const { hits } = found;
  const records = await openAll(self, (await share?.thinned(hits, LATEST_OF_DEVICE, options)) ?? hits);
  const ground = await groundFor(self, records);
  const tests = records.filter(({ hit }) => hit.compartment.category === 'laboratory');
  return {
    vitals: vitalsIn(seriesOf(records.map(seriesRecord), ground)),
    results: resultViews(tests, ground),
    proof: await proofOf(client, found, options),
  };
}

export async function list(context: WorkerContext, input: Whose & ListInput): Promise<Chart> {
  return chartOf(await readerFor(context, input), input, context.part);
}

export async function newest(context: WorkerContext, input: Whose & ListInput): Promise<RecordLine[]> {
  return newestOf(await readerFor(context, input), input);
}

/** The lines of these records (hex); what was erased has none. */
export async function some(context: WorkerContext, input: Whose & { ids: string[] }): Promise<RecordLine[]> {
  const self = await readerFor(context, input);
  const { hits } = await hitsOf(self, {});
  const wanted = new Set(input.ids);
  const records = await openAll(
    self,
    hits.filter(({ recordId }) => wanted.has(toHex(recordId))),
  );
  return linesOf(self, records, await groundFor(self, records));
}

export async function series(
  context: WorkerContext,
  input: Whose & { code: string; months: number },
): Promise<SeriesPage> {
  return seriesFor(await readerFor(context, input), input);
}

export async function open(context: WorkerContext, place: RecordPlace): Promise<RecordView> {
  const self = await readerFor(context, place);
  return recordView(self, await recordById(self, place.record));
}

export async function nodeView(context: WorkerContext, place: RecordPlace): Promise<NodeView> {
  const self = await readerFor(context, place);
  return nodeViewOf(self, await recordById(self, place.record));
}
