import { toHex } from '#crypto';
import { seriesOf } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import type { ChartAccess } from './chart-access.ts';
import { findHits, openHits, recentMonths, recordById } from './find-and-open.ts';
import { encryptedView, recordView, type EncryptedView, type RecordView } from './record-view.ts';
import {
  asStaleView,
  identityOnlyView,
  loadDisplayContext,
  loadKeyInformation,
  type KeyInformationView,
} from './key-information.ts';
import { cachedRecordView } from '../cache/record-view-cache.ts';
import {
  buildRecordList,
  newestRecordRows,
  recordRows,
  type RecordListInput,
  type RecordListRow,
  type RecordListView,
} from './record-list.ts';
import { searchProofView, type ProofView } from './proof.ts';
import { latestVitals, toSeriesRecord, VITAL_CATEGORIES, type VitalView } from './measurements/vitals.ts';
import { labResultViews, type LabResultView } from './measurements/lab-results.ts';
import { loadSeriesPlots, type SeriesPage } from './measurements/series.ts';
import { requireReadAccess, type ChartRef, type RecordLocator } from './resolve-access.ts';
import { refreshSummaryInBackground } from './refresh-summary.ts';

const LATEST_MONTHS = 2;
/** Under a share: some days of a wearable. */
const LATEST_OF_DEVICE = 12;

/** The number counts up when its form changes. */
const LATEST_CACHE_KEY = { name: 'latest 2', program: import.meta.url };

interface LatestView {
  vitals: VitalView[];
  results: LabResultView[];
  proof: ProofView;
}

/** The number counts up when its form changes. */
const KEY_INFORMATION_CACHE_KEY = { name: 'holds 1', program: import.meta.url };

/** The newest value of every sign and test of the last months; of one's own record at first as they were last. */
export async function getLatestMeasurements(context: WorkerContext, whose: ChartRef): Promise<LatestView> {
  const self = await requireReadAccess(context, whose);
  return cachedRecordView(
    self,
    LATEST_CACHE_KEY,
    () => latestOf(self),
    (last) => last && context.part(last),
  );
}

async function latestOf(self: ChartAccess): Promise<LatestView> {
  const { client, share, options } = self;
  const months = recentMonths(LATEST_MONTHS, share?.newestMs ?? Date.now());
  const found = await findHits(self, { categories: VITAL_CATEGORIES, months });
  const { hits } = found;
  const records = await openHits(
    self,
    (await share?.limitDeviceHits(hits, LATEST_OF_DEVICE, options)) ?? hits,
  );
  const ground = await loadDisplayContext(self, records);
  const tests = records.filter(({ hit }) => hit.compartment.category === 'laboratory');
  return {
    vitals: latestVitals(seriesOf(records.map(toSeriesRecord), ground)),
    results: labResultViews(tests, ground),
    proof: await searchProofView(client, found, options),
  };
}

export async function listChartRecords(
  context: WorkerContext,
  input: ChartRef & RecordListInput,
): Promise<RecordListView> {
  return buildRecordList(await requireReadAccess(context, input), input, context.part);
}

export async function listNewestRecords(
  context: WorkerContext,
  input: ChartRef & RecordListInput,
): Promise<RecordListRow[]> {
  return newestRecordRows(await requireReadAccess(context, input), input);
}

/** The lines of these records (hex); what was erased has none. */
export async function listRecordsById(
  context: WorkerContext,
  input: ChartRef & { ids: string[] },
): Promise<RecordListRow[]> {
  const self = await requireReadAccess(context, input);
  const { hits } = await findHits(self, {});
  const wanted = new Set(input.ids);
  const records = await openHits(
    self,
    hits.filter(({ recordId }) => wanted.has(toHex(recordId))),
  );
  return recordRows(self, records, await loadDisplayContext(self, records));
}

export async function getSeries(
  context: WorkerContext,
  input: ChartRef & { code: string; months: number },
): Promise<SeriesPage> {
  return loadSeriesPlots(await requireReadAccess(context, input), input);
}

export async function getRecordView(context: WorkerContext, place: RecordLocator): Promise<RecordView> {
  const self = await requireReadAccess(context, place);
  return recordView(self, await recordById(self, place.record));
}

export async function getEncryptedView(context: WorkerContext, place: RecordLocator): Promise<EncryptedView> {
  const self = await requireReadAccess(context, place);
  return encryptedView(self, await recordById(self, place.record));
}

/**
 * Who it is, and the key information; the emergency summary says the same from then on. Of one's own record the page gets at once
 * what it said last, or who she is.
 */
export async function getKeyInformation(
  context: WorkerContext,
  whose: ChartRef,
): Promise<KeyInformationView> {
  const self = await requireReadAccess(context, whose);
  const view = await cachedRecordView(
    self,
    KEY_INFORMATION_CACHE_KEY,
    () => loadKeyInformation(self),
    async (last) => context.part(last === undefined ? await identityOnlyView(self) : asStaleView(last)),
  );
  if (self.share === undefined) refreshSummaryInBackground(self);
  return view;
}
