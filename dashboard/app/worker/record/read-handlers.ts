import { toHex } from '#crypto';
import { seriesOf } from '#client/clinical';
import {
  findListed,
  findRecentMeasurements,
  hadOtherVersion,
  RECORD_VIEW_NAMES,
  storedNews2,
  type Hit,
  type OpenedRecord,
} from '#client/sdk';
import { lookUpPerson } from '../directory.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf, type ChartAccess } from './chart-access.ts';
import { allowingGaps, findHits, openHits, openVersions, recentMonths } from './find-and-open.ts';
import { loadDisplayContext } from './display-context.ts';
import {
  asStaleView,
  firstListsView,
  identityOnlyView,
  loadKeyInformation,
  type KeyInformationView,
} from './key-information.ts';
import { cachedRecordView } from '../cache/record-view-cache.ts';
import { recordRows, type RecordListRow } from './record-list.ts';
import { searchProofView, withUnavailable, type ProofView } from './proof.ts';
import { latestVitals, toSeriesRecord, type VitalView } from './measurements/vitals.ts';
import { labResultViews, type LabResultView } from './measurements/lab-results.ts';
import { observationSets, type ObservationSet } from './measurements/observation-sets.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';
import { withheldEntries } from './withheld.ts';

const LATEST_MONTHS = 2;
/** The number of device records opened under a share, which covers a few days of data from a wearable. */
const LATEST_OF_DEVICE = 12;
const OPENED_AT_ONCE_MAX = 64;
/** Maximum observation sets shown: one day of hourly observations. */
const OBSERVATION_SETS_MAX = 24;

const KEY_INFORMATION_CACHE_KEY = { name: RECORD_VIEW_NAMES.keyInformation, program: import.meta.url };
const LATEST_CACHE_KEY = { name: RECORD_VIEW_NAMES.latest, program: import.meta.url };

interface LatestView {
  vitals: VitalView[];
  /** The newest observation sets, and how many older ones of these months are left out. Views cached by earlier releases lack it. */
  observations?: { sets: ObservationSet[]; earlier: number };
  results: LabResultView[];
  /** The number of older records of these months that were not opened. */
  unopened?: number;
  proof: ProofView;
}

/**
 * The newest value of every vital sign and test of the last months. For the user's own record, the cached
 * values are shown first.
 */
export async function getLatestMeasurements(
  context: WorkerContext,
  { isWhole = false, ...chartRef }: ChartRef & { isWhole?: boolean },
): Promise<LatestView> {
  const chart = await requireReadAccess(context, chartRef);
  if (isWhole) return latestOf(allowingGaps(chart), isWhole);
  return cachedRecordView(
    chart,
    LATEST_CACHE_KEY,
    () => latestOf(allowingGaps(chart)),
    (last) => last && context.part(last),
  );
}

async function latestOf(chart: ChartAccess, isWhole = false): Promise<LatestView> {
  const { client, share, options } = chart;
  const months = recentMonths(LATEST_MONTHS, share?.newestMs ?? Date.now());
  const [found, identity] = await Promise.all([
    findRecentMeasurements(chartOf(chart).records, months, options),
    findListed(chartOf(chart).records, 'identity', options),
  ]);
  const hits =
    share && !isWhole ? await share.limitDeviceHits(found.hits, LATEST_OF_DEVICE, options) : found.hits;
  const open = async (): Promise<{ records: OpenedRecord[]; unopened: Hit[] }> =>
    isWhole || hits.length <= OPENED_AT_ONCE_MAX
      ? { records: await openHits(chart, hits), unopened: [] }
      : await (
          await import('./measurements/newest-days.ts')
        ).openNewestDays(chart, { ...found, hits, months }, identity.hits);
  const { records, unopened } = await open();
  // Values are judged by the patient's age and sex, and may be somebody else's.
  if (records.length > 0) await openHits(chart, identity.hits);
  // A later import is filed under its predecessor's months, so only one that came late needs the older log.
  await openVersions(chart, records.filter(hadOtherVersion));
  const displayContext = await loadDisplayContext(chart, records);
  const series = seriesOf(records.map(toSeriesRecord), displayContext);
  const sets = observationSets(series);
  if (records.some(storedNews2))
    (await import('./measurements/set-scores.ts')).addScores(sets, records, displayContext);
  // The table ends where a set may be missing.
  const roles = await chartOf(chart).records.writerRoles(unopened, options);
  const entered = unopened.filter(
    (hit) => hit.compartment.category !== 'laboratory' && roles.get(toHex(hit.writer)) !== 'device',
  );
  const shown = sets
    .slice(0, OBSERVATION_SETS_MAX)
    .filter((set) => entered.every(({ timeMs }) => timeMs < set.timeMs));
  return {
    unopened: found.hits.length - hits.length + unopened.length,
    vitals: latestVitals(series),
    observations: { sets: shown, earlier: sets.length - shown.length },
    results: labResultViews(records, displayContext),
    proof: withUnavailable(await searchProofView(client, found, options), chart),
  };
}

/** The rows of the records with these hex ids; an erased or unavailable record has none. */
export async function listRecordsById(
  chart: ChartAccess,
  input: { ids: string[] },
): Promise<RecordListRow[]> {
  const { hits } = await findHits(chart, {});
  const wanted = new Set(input.ids);
  const records = await openHits(
    allowingGaps(chart),
    hits.filter(({ recordId }) => wanted.has(toHex(recordId))),
  );
  await openVersions(
    chart,
    records.filter(({ origin }) => origin),
  );
  // The access history must name every record that was read, so do not group any of them under their report.
  const entries = new Map(records.map((record) => [record, []]));
  return recordRows(chart, records, await loadDisplayContext(chart, records), entries);
}

/**
 * Loads the patient's identity and key information, and updates the emergency summary to match. For the
 * user's own record, the page first gets the cached view, or the identity.
 */
export async function getKeyInformation(
  context: WorkerContext,
  { isWhole = false, ...chartRef }: ChartRef & { isWhole?: boolean },
): Promise<KeyInformationView> {
  const chart = await requireReadAccess(context, chartRef);
  const onLists = async (records: readonly OpenedRecord[]): Promise<void> =>
    context.part(await firstListsView(chart, records));
  // Marks change without a new record, so they are not part of the cached view.
  const [view, withheld] = await Promise.all([
    isWhole ? loadKeyInformation(chart, { isWhole, onLists }) : currentKeyInformation(context, chart),
    withheldEntries(chart),
  ]);
  return withheld.size === 0 ? view : { ...view, withheld: [...withheld] };
}

async function currentKeyInformation(
  context: WorkerContext,
  chart: ChartAccess,
): Promise<KeyInformationView> {
  let hasEarlier = false;
  const onLists = async (records: readonly OpenedRecord[]): Promise<void> => {
    if (!hasEarlier) context.part(await firstListsView(chart, records));
  };
  const view = await cachedRecordView(
    chart,
    KEY_INFORMATION_CACHE_KEY,
    async () => await withCheckpointAuthor(chart, await loadKeyInformation(chart, { onLists })),
    async (last) => {
      hasEarlier = last !== undefined;
      context.part(last === undefined ? await identityOnlyView(chart, 'coming') : asStaleView(last));
    },
  );
  void chartOf(chart).keepUp();
  return view;
}

async function withCheckpointAuthor(
  chart: ChartAccess,
  view: KeyInformationView,
): Promise<KeyInformationView> {
  const { checkpoint, banner } = view;
  if (checkpoint === undefined) return view;
  const isPatient = checkpoint.author === toHex(chart.patient);
  const authorName = isPatient
    ? banner.name
    : (await lookUpPerson(chart.client, checkpoint.author, chart.options)).name;
  return { ...view, checkpoint: { ...checkpoint, authorName } };
}
