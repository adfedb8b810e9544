import { HOUR_MS } from '#base';
import { findCurrent, type FoundRecords, type Hit, type OpenedRecord, type RecordQuery } from '#client/sdk';
import { monthsBetween, PERIOD_ALL } from '#client/clinical';
import { chartOf, type ChartAccess } from './chart-access.ts';
import {
  noteLeftOut,
  searchProofView,
  withUnavailable,
  type ChartWithGaps,
  type ProofView,
} from './proof.ts';
import { parseHexId } from '../directory.ts';

export const openedRecordCache = (chart: ChartAccess): ReadonlyMap<string, OpenedRecord> =>
  chartOf(chart).records.opened;

/** The last `count` months including the current one, plus the period for undated records. */
export function recentMonths(count: number, nowMs: number): string[] {
  const month = (date: Date): string => date.toISOString().slice(0, 7);
  const now = new Date(nowMs);
  const first = new Date(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count + 1, 1));
  // Look 14 hours ahead, since the next month begins up to 14 hours earlier in time zones east of UTC.
  const last = new Date(nowMs + 14 * HOUR_MS);
  return [...monthsBetween(month(first), month(last)), PERIOD_ALL];
}

/** Lets a view open the available records and report the rest through `withUnavailable`. */
export const allowingGaps = (chart: ChartAccess): ChartWithGaps => ({
  ...chart,
  unavailable: new Map(),
  unreadable: new Map(),
});

/** Runs a proven search, and opens the records that are not open yet. */
export async function findAndOpenRecords(
  access: ChartWithGaps,
  init: RecordQuery,
): Promise<{ records: OpenedRecord[]; proof: ProofView; isComplete: boolean }> {
  const chart = { unreadable: new Map<string, Hit>(), ...access };
  const found = await findHits(chart, init);
  const records = await openHits(chart, found.hits);
  const proof = withUnavailable(await searchProofView(chart.client, found, chart.options), chart);
  return { records, proof, isComplete: proof.gap === undefined };
}

export async function openHits(chart: ChartWithGaps, hits: readonly Hit[]): Promise<OpenedRecord[]> {
  const [{ records }, { options }] = [chartOf(chart), chart];
  if (chart.unavailable === undefined) {
    const opened = await records.openReadable(hits, options);
    const unreadable = chart.unreadable ? await records.unreadable.outstandingAmong(hits, options) : [];
    noteLeftOut(chart, { unavailable: [], unreadable });
    return opened;
  }
  const result = await records.openAvailable(hits, options);
  noteLeftOut(chart, result);
  return [...result.records];
}

/**
 * Opens the other versions of these records, so that the display context shows no superseded one as current.
 * @returns the id of each superseded record's successor, by hex id
 */
export async function openVersions(
  chart: ChartWithGaps,
  records: readonly OpenedRecord[],
): Promise<ReadonlyMap<string, Uint8Array>> {
  const found = await findCurrent(chartOf(chart).records, records, chart.options, { isListing: true });
  noteLeftOut(chart, found);
  return found.successors;
}

export const findHits = (chart: ChartAccess, query: RecordQuery): Promise<FoundRecords> =>
  chartOf(chart).records.find(query, chart.options);

export const recordById = async (chart: ChartAccess, id: string): Promise<OpenedRecord> =>
  await chartOf(chart).records.get(parseHexId(id), chart.options);
