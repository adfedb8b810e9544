/** Reads the names and allergies of many patients in shared batches: first keys and logs, then records. */
import { toHex } from '#crypto';
import { buildKeyInformation, buildPatientBanner } from '#client/clinical';
import { readCheckpoint } from '#consensus/ledger';
import {
  buildDisplayContext,
  checkpointKeys,
  findKeyRecords,
  isCheckpointBehind,
  isReplaced,
  openKeyRecords,
  tolerateFailure,
  type Chart,
  type Hit,
  type KeySearch,
  type KnownValue,
} from '#client/sdk';
import { chartOf, listChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { identityOnlyView, linksToOpen, type BannerView } from '../record/key-information.ts';
import {
  identityBanner,
  patientIdentity,
  personIn,
  type PatientIdentityView,
} from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';

/** The parts of a banner that a checkpoint's `banner` list covers. */
export type WardBanner = Pick<
  BannerView,
  'name' | 'identity' | 'allergies' | 'allergyNotes' | 'noAllergies' | 'omittedAllergies' | 'gap' | 'toOpen'
>;

export interface WardRow {
  id: string;
  person: PatientIdentityView;
  banner: WardBanner;
}

type Reading = Partial<Pick<WardRow, 'person'>> & { banner: BannerView };

/** Long charts without a checkpoint are read this many at a time, after all others. */
const SLOW_CHARTS_TOGETHER = 3;

/**
 * Reads each patient's row. A record that cannot be read is marked as such, and does not block the others.
 * @param onRows receives all rows while some are still loading; `person` supplies the names of the loading
 * rows
 */
export async function readWardRows(
  context: WorkerContext,
  patients: readonly Pick<WardRow, 'id' | 'person'>[],
  onRows: (rows: WardRow[]) => void,
): Promise<WardRow[]> {
  const known = new Map<string, KnownValue>();
  const charts = patients.map(({ id }) => listChartAccess(context, id, known));
  const readings = new Map<ChartAccess | undefined, Reading>();
  const current = (): WardRow[] =>
    patients.map((patient, i) => {
      const reading = readings.get(charts[i]);
      return {
        ...patient,
        ...reading,
        banner: wardBanner(reading?.banner ?? identityBanner(patient.person)),
      };
    });
  for (const group of await groupsOf(charts)) {
    onRows(current());
    for (const [chart, reading] of await readCharts(group)) readings.set(chart, reading);
  }
  return current();
}

function wardBanner(banner: BannerView): WardBanner {
  const { name, identity, allergies, allergyNotes, noAllergies, omittedAllergies, gap, toOpen } = banner;
  return {
    name,
    identity,
    allergies,
    allergyNotes,
    noAllergies,
    omittedAllergies,
    gap,
    ...(toOpen && { toOpen }),
  };
}

async function groupsOf(charts: readonly ChartAccess[]): Promise<ChartAccess[][]> {
  const [first] = charts;
  if (first === undefined) return [];
  const keys = charts.flatMap(({ patient }) => checkpointKeys(patient));
  const { get } = await first.client.read(keys, first.options);
  const { quick = [], slow = [] } = Object.groupBy(charts, ({ patient }) =>
    readCheckpoint(get, patient) === undefined && isCheckpointBehind(get, patient) ? 'slow' : 'quick',
  );
  const later = Map.groupBy(slow, (_, i) => Math.floor(i / SLOW_CHARTS_TOGETHER)).values();
  return [quick, ...later].filter(({ length }) => length > 0);
}

async function readCharts(charts: readonly ChartAccess[]): Promise<[ChartAccess, Reading][]> {
  const [first] = charts;
  if (first === undefined) return [];
  const tolerate = tolerateFailure(first.options);
  const { client, options } = first;
  await client.records.prepareSearches(
    charts.map(({ patient }) => patient),
    { ...options, known: options.known ?? new Map() },
  );
  const results = await Promise.all(
    charts.map((chart) =>
      findKeyRecords(chartOf(chart).records, { part: 'banner' }, options).catch(tolerate),
    ),
  );
  const hits = results.flatMap((found) => found?.hits ?? []).filter((hit) => !isReplaced(hit));
  await openTogether(first, hits).catch(tolerate);
  return await Promise.all(
    charts.map(async (chart, i): Promise<[ChartAccess, Reading]> => {
      const found = results[i];
      const reading = found && (await readChart(chart, found).catch(tolerate));
      return [chart, reading ?? { banner: (await identityOnlyView(chart, 'unread')).banner }];
    }),
  );
}

/**
 * Decrypts records while their audit entries are being committed. No record is cached until its audit entry
 * is safely stored.
 */
export async function openTogether(chart: ChartAccess, hits: readonly Hit[]): Promise<void> {
  const { client, options } = chart;
  const recordsOf = ({ patient }: Hit): Chart['records'] => chartOf({ client, patient }).records;
  const fresh = hits.filter((hit) => !recordsOf(hit).opened.has(toHex(hit.recordId)));
  const [{ records }] = await Promise.all([
    client.records.openAvailable(fresh, { ...options, reports: 'on-disclosure' }),
    client.records.reopened(hits, options),
  ]);
  for (const record of records) recordsOf(record.hit).remember([record]);
}

async function readChart(chart: ChartAccess, found: KeySearch): Promise<Reading> {
  const { records, history, complete } = await openKeyRecords(chartOf(chart).records, found, chart.options);
  const context = buildDisplayContext(records, await patientIdentity(chart, records), {
    history,
    calendar: 'reader',
  });
  const allergies = buildKeyInformation(context).find(({ section }) => section === 'allergies');
  const toOpen = linksToOpen(allergies, context, records);
  return {
    person: await personIn(chart, records),
    banner: { ...buildPatientBanner(context), gap: complete ? null : 'incomplete', toOpen },
  };
}
