import { equalBytes, toHex } from '#crypto';
import { ClientError, type Hit, type OpenedRecord, type SearchResult } from '#client/sdk';
import { CATEGORIES, monthsBetween, PERIOD_ALL } from '#client/clinical';
import type { ChartAccess } from './chart-access.ts';
import { searchProofView, withUnavailable, type ChartWithGaps, type ProofView } from './proof.ts';
import { parseHexId } from '../directory.ts';
import { mapPerClient } from '../cache/per-client.ts';

export interface ChartQuery {
  categories?: readonly string[];
  /** Without them: a whole life. */
  months?: readonly string[];
  /** All must match. */
  keywords?: readonly string[];
  /** One is enough. */
  anyOf?: readonly string[];
  /** Nothing of devices that stream. */
  isByPeople?: boolean;
  /** Only what was anchored from then on. */
  sinceMs?: number;
  /** See `SearchInit`. */
  isFirstLook?: boolean;
}

export type ChartHits = Pick<SearchResult, 'hits' | 'height' | 'complete' | 'gap' | 'matched'>;

/** Opened once in the life of a sign-in: a record never changes, and the keys go with the worker. */
const opened = mapPerClient<OpenedRecord>();

export function openedRecordCache({ client, share }: ChartAccess): Map<string, OpenedRecord> {
  return share?.opened ?? opened(client);
}

/** The last `count` months, this one included, and what has no month. */
export function recentMonths(count: number, nowMs: number): string[] {
  const month = (date: Date): string => date.toISOString().slice(0, 7);
  const now = new Date(nowMs);
  const first = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count + 1, 1));
  // A month ahead: it is already there east of Greenwich.
  const last = new Date(nowMs + 14 * 3_600_000);
  return [...monthsBetween(month(first), month(last)), PERIOD_ALL];
}

/** For a view that opens what it can, and names the rest through `withUnavailable`. */
export const allowingGaps = (chart: ChartAccess): ChartWithGaps => ({ ...chart, unavailable: new Map() });

/** Finds with proofs, and opens what is new. */
export async function findAndOpenRecords(
  chart: ChartAccess,
  init: ChartQuery,
): Promise<{ records: OpenedRecord[]; proof: ProofView; isComplete: boolean }> {
  const found = await findHits(chart, init);
  const records = await openHits(chart, found.hits);
  const proof = withUnavailable(await searchProofView(chart.client, found, chart.options), chart);
  return { records, proof, isComplete: proof.gap === undefined };
}

/** Opens what was not opened before; what was is reported again once its audit line is an hour old. */
export async function openHits(chart: ChartAccess, hits: readonly Hit[]): Promise<OpenedRecord[]> {
  const { client, share, options } = chart;
  const cache = openedRecordCache(chart);
  const fresh = hits.filter(({ recordId }) => !cache.has(toHex(recordId)));
  if (share !== undefined) await share.open(fresh, options);
  else {
    const cached = hits.filter(({ recordId }) => cache.has(toHex(recordId)));
    const [records] = await Promise.all([openFresh(chart, fresh), client.records.reopened(cached, options)]);
    for (const record of records) cache.set(toHex(record.hit.recordId), record);
  }
  return hits.flatMap((hit) => {
    const known = cache.get(toHex(hit.recordId));
    if (known === undefined) return [];
    // The hit is of now: a newer version may have come since the record was opened.
    const record = { ...known, hit };
    cache.set(toHex(hit.recordId), record);
    return [record];
  });
}

async function openFresh(
  { client, options, unavailable }: ChartWithGaps,
  hits: readonly Hit[],
): Promise<OpenedRecord[]> {
  if (unavailable === undefined) return await client.records.openAll(hits, options);
  const result = await client.records.openAvailable(hits, options);
  for (const hit of result.unavailable) unavailable.set(toHex(hit.recordId), hit);
  return result.records;
}

/** Finds with proofs, and opens nothing. */
export async function findHits(
  { client, patient, share, options }: ChartAccess,
  init: ChartQuery,
): Promise<ChartHits> {
  const { keywords = ['*'], categories = CATEGORIES } = init;
  try {
    return await (share?.search({ ...init, keywords }, options) ??
      client.records.search({ ...init, patient, categories, keywords }, options));
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'no-access') throw error;
    // The page of a share says what it covers, but must still learn whether the share is outdated.
    if (share !== undefined)
      return { ...(await share.search({ keywords: ['*'], isByPeople: true }, options)), hits: [] };
    // Anybody else lacks the keys, and knows nothing of what is there.
    const { height } = await client.head(options);
    return { hits: [], height, matched: 'device', complete: false, gap: 'keys-missing' };
  }
}

/** One record of the patient, opened; from this sign-in's memory when it was opened before. */
export async function recordById(chart: ChartAccess, id: string): Promise<OpenedRecord> {
  const known = openedRecordCache(chart).get(id);
  // The cache holds every patient of this sign-in, and the reader's right was checked for this one only.
  if (known !== undefined && equalBytes(known.hit.patient, chart.patient)) {
    if (chart.share === undefined) await chart.client.records.reopened([known.hit], chart.options);
    return known;
  }
  parseHexId(id);
  // Which compartment it lies in is not on the ledger: it is found among all.
  const { hits } = await findHits(chart, {});
  const [opened] = await openHits(
    chart,
    hits.filter(({ recordId }) => toHex(recordId) === id),
  );
  if (opened === undefined) throw new ClientError('not-found', { what: 'record' });
  return opened;
}
