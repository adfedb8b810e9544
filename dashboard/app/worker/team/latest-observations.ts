/**
 * Loads the latest vital signs for rows of a patient list, from people and devices alike. It opens only a few recent
 * records, however long the charts are.
 */
import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { treatingShares } from '#consensus/ledger';
import {
  anyValueKeywords,
  BEDSIDE_CODES,
  GLUCOSE,
  HEART_RATE,
  monthAt,
  OXYGEN_SATURATION,
  RESPIRATION,
  seriesOf,
  SYSTOLIC,
  TEMPERATURE,
  WEIGHT,
} from '#client/clinical';
import {
  ClientError,
  followState,
  isInCharge,
  isReplaced,
  mapPerClient,
  MEASUREMENT_CATEGORIES,
  recordVersion,
  scoredSets,
  tolerateFailure,
  withoutAudit,
  toSeriesRecord,
  type Hit,
  type KnownValue,
  type ScoredSet,
} from '#client/sdk';
import { careIndex } from '../care-index.ts';
import { parseHexId } from '../directory.ts';
import { chartOf, listChartAccess, type ChartAccess } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { openVersions, recentMonths } from '../record/find-and-open.ts';
import { latestVitals, type VitalView } from '../record/measurements/vitals.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { shareAccess, sharedChart } from '../sharing/share-reader.ts';
import { openTogether } from './ward-banners.ts';
import { WARD_PATIENTS_MAX } from './ward-list.ts';

/** The longer window is searched only if the shorter one is empty. It must match the text on the pages. */
const [RECENT_MS, EARLIER_MS] = [3 * DAY_MS, 30 * DAY_MS];
/** The newest vital signs that are opened whatever their tags say: one full set. */
const NEWEST_OPENED = 7;
/**
 * The records opened for each sign. A set that was entered late must not hide a newer one, and neither must a gateway's
 * record of yesterday.
 */
const OPENED_OF_SIGN = 2;
const SIGN_KEYWORDS = [
  ...[SYSTOLIC, HEART_RATE, RESPIRATION, OXYGEN_SATURATION, TEMPERATURE, GLUCOSE, WEIGHT].map((sign) => [
    `loinc:${sign.code}`,
    ...anyValueKeywords(sign),
  ]),
  ...[BEDSIDE_CODES.consciousness, BEDSIDE_CODES.therapy].map(([code]) => [`snomed:${code}`]),
];

/** `none`: nothing was recorded recently. `unread`: it is unknown whether anything was. */
export type LatestObservations =
  | {
      /** The newest value of each sign, grouped by their time, newest first. */
      moments: { timeMs: number; values: Pick<VitalView, 'code' | 'value' | 'flags' | 'unchecked'>[] }[];
      news2: ScoredSet | undefined;
      /** Set if a recent record could not be opened, which may have a newer value. */
      isPartial?: true;
    }
  | 'none'
  | 'unread';

interface Found {
  hits: Hit[];
  /** False if a newer record may be out of the reader's reach. */
  isComplete: boolean;
}

/** The results read during this sign-in, keyed by patient. Each stays valid until the chart changes. */
const remembered = mapPerClient<{ version: string; latest: LatestObservations }>();

/**
 * Returns the latest observations, keyed by the patient's hex id. It is a separate call, so that it does not
 * delay the allergies.
 */
export async function getLatestObservations(
  context: WorkerContext,
  { patients }: { patients: readonly string[] },
): Promise<Record<string, LatestObservations>> {
  if (patients.length > WARD_PATIENTS_MAX) throw new ClientError('input-invalid', { what: 'patients' });
  if (patients.length === 0) return {};
  const index = await careIndex(context);
  const last = remembered(context.signedIn().client);
  const grants = await treatingGrants(
    context,
    patients.filter((id) => {
      const entry = index.find(id);
      return entry === undefined || !(isInCharge(entry) || index.fullPeriods(entry).length > 0);
    }),
  );
  const versions = new Map(
    patients.map((id) => {
      const entry = index.find(id);
      // Undoing a merge writes no record, but changes the revision.
      return [id, entry ? `${recordVersion(entry)} ${withoutAudit(entry.facts.revision)}` : ''];
    }),
  );
  const isOutdated = (id: string): boolean => {
    const { version, latest = 'unread' } = last.get(id) ?? {};
    return (
      version !== versions.get(id) || latest === 'unread' || (latest !== 'none' && 'isPartial' in latest)
    );
  };
  // The care index does not follow shared charts, so their values are not remembered.
  const [own, shared] = await Promise.all([
    readLatest(
      context,
      patients.filter((id) => !grants.has(id) && isOutdated(id)),
    ),
    Promise.all([...grants].map(async ([id, grant]) => [id, await readShared(context, grant)] as const)),
  ]);
  for (const [id, latest] of own) last.set(id, { version: versions.get(id) ?? '', latest });
  return Object.fromEntries([
    ...patients.map((id) => [id, last.get(id)?.latest ?? 'unread'] as const),
    ...shared,
  ]);
}

/** For each of these patients whom the user treats through a share, its grant. All ids are hex. */
async function treatingGrants(
  { signedIn, signal }: WorkerContext,
  patients: readonly string[],
): Promise<Map<string, string>> {
  if (patients.length === 0) return new Map();
  const { client } = signedIn();
  const found = await followState(
    client,
    (get, block) =>
      patients.flatMap((id) =>
        treatingShares(get, parseHexId(id), block)
          .filter(({ delegate }) => equalBytes(delegate, client.keys.id))
          .map(({ grant }) => [id, toHex(grant)] as const),
      ),
    { signal },
  );
  return new Map(found);
}

async function readShared(context: WorkerContext, grant: string): Promise<LatestObservations> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, known: new Map<string, KnownValue>() };
  const read = async (): Promise<LatestObservations> => {
    const chart = await shareAccess({ client, options }, sharedChart(client, grant));
    return await newestValues(chart, await findRecent(chart));
  };
  return (await read().catch(tolerateFailure(context))) ?? 'unread';
}

async function readLatest(
  context: WorkerContext,
  patients: readonly string[],
): Promise<(readonly [string, LatestObservations])[]> {
  const known = new Map<string, KnownValue>();
  const charts = patients.map((id) => listChartAccess(context, id, known));
  const tolerate = tolerateFailure(context);
  const found = await Promise.all(charts.map((chart) => findRecent(chart).catch(tolerate)));
  const hits = found.flatMap((one) => one?.hits ?? []);
  if (charts[0] !== undefined && hits.length > 0) await openTogether(charts[0], hits).catch(tolerate);
  const entries = charts.map(async (chart, i) => {
    const latest = found[i] && (await newestValues(chart, found[i]).catch(tolerate));
    return [toHex(chart.patient), latest ?? 'unread'] as const;
  });
  return await Promise.all(entries);
}

async function findRecent(chart: ChartAccess): Promise<Found> {
  const recent = await findSince(chart, Date.now() - RECENT_MS);
  return recent.hits.length > 0 ? recent : await findSince(chart, Date.now() - EARLIER_MS);
}

async function findSince({ client, patient, share, options }: ChartAccess, sinceMs: number): Promise<Found> {
  const months = recentMonths(3, Date.now()).filter(
    (month) => month >= monthAt(sinceMs - DAY_MS) && month !== 'all',
  );
  const search = async (categories: readonly string[], tags: { keywords: string[]; anyOf?: string[] }) => {
    const query = { categories, months, sinceMs, ...tags };
    const { hits, complete } = await (share?.chart.records.find(query, options) ??
      client.records.search({ patient, ...query }, options));
    const current = hits.filter((hit) => !isReplaced(hit));
    return { complete, hits: current.toSorted((a, b) => b.height - a.height || b.sequence - a.sequence) };
  };
  const all = await search(['vital-signs'], { keywords: ['*'] });
  const bySign = await Promise.all(
    SIGN_KEYWORDS.map((anyOf) => search(MEASUREMENT_CATEGORIES, { keywords: [], anyOf })),
  );
  const likely = [...all.hits.slice(0, NEWEST_OPENED), ...bySign.flatMap(({ hits }) => likelyNewest(hits))];
  // A score needs its whole set, even if a wearable has sent newer values of some signs.
  const scored = bySign.at(-1)?.hits[0]?.height;
  const chosen = [
    ...likely,
    ...all.hits.filter(({ height }) => height === scored).slice(0, 2 * NEWEST_OPENED),
  ];
  const hits = [...new Map(chosen.map((hit) => [toHex(hit.recordId), hit])).values()];
  return { hits, isComplete: all.complete };
}

/** Tags show only when a record was written. A file may list its newest value first, and a device may send a backlog. */
function likelyNewest(hits: readonly Hit[]): Hit[] {
  const [newest] = hits;
  if (newest === undefined) return [];
  const firstOfBatch = hits.findLast(({ height }) => height === newest.height);
  const ofOtherWriter = hits.find(({ writer }) => !equalBytes(writer, newest.writer));
  return [...hits.slice(0, OPENED_OF_SIGN), firstOfBatch ?? newest, ofOtherWriter ?? newest];
}

async function newestValues(chart: ChartAccess, { hits, isComplete }: Found): Promise<LatestObservations> {
  if (hits.length === 0) return isComplete ? 'none' : 'unread';
  const { opened } = chartOf(chart).records;
  if (chart.share) await chartOf(chart).records.openAvailable(hits, chart.options);
  // One patient's failure fails the shared batch, so the others are then opened by themselves.
  else if (hits.some(({ recordId }) => !opened.has(toHex(recordId)))) await openTogether(chart, hits);
  const available = hits.filter(({ recordId }) => opened.has(toHex(recordId)));
  const cached = available.flatMap(({ recordId }) => opened.get(toHex(recordId)) ?? []);
  // Opening a copy again checks whether its merge has been undone.
  const records = cached.some(({ merges }) => merges)
    ? await chartOf(chart).records.open(available, chart.options)
    : cached;
  await openVersions(chart, records);
  // Use the chart's display context, so that values are flagged with the same age and limits as in the chart.
  const context = await loadDisplayContext(chart, records);
  const vitals = latestVitals(seriesOf(records.map(toSeriesRecord), context));
  if (vitals.length === 0) return 'unread';
  const moments = [...Map.groupBy(vitals, ({ timeMs }) => timeMs)].map(([timeMs, same]) => ({
    timeMs,
    values: same.map(({ code, value, flags, unchecked }) => ({
      code,
      value,
      flags,
      ...(unchecked && { unchecked }),
    })),
  }));
  return {
    moments: moments.toSorted((a, b) => b.timeMs - a.timeMs),
    news2: scoredSets(records, context)[0],
    ...((available.length < hits.length || (chart.share && !isComplete)) && { isPartial: true }),
  };
}
