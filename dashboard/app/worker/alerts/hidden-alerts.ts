/** Urgent values that a doctor is mailed about and cannot open. Nodes mail every responder, because they cannot tell who can. */
import { fromHex, toHex } from '#crypto';
import { readNotices, stateKeys } from '#consensus/ledger';
import { mapConcurrently, type CallOptions, type PhrClient } from '#client/sdk';
import type { ChartScan, WatchedChart } from './scan-chart.ts';

export interface HiddenAlert extends Pick<WatchedChart, 'patient' | 'person'> {
  /** When the newest of these values was written. */
  timeMs: number;
  reason: 'no-keys' | 'not-shared' | 'unread';
}

interface NoticedChart {
  chart: WatchedChart;
  /** Hex. */
  records: string[];
}

/** The open notices of each patient. Read them before the scans, or a value that arrives in between would count as hidden. */
export async function readOpenNotices(
  client: PhrClient,
  charts: readonly WatchedChart[],
  options: CallOptions,
): Promise<NoticedChart[]> {
  if (charts.length === 0) return [];
  const distinct = [...new Map(charts.map((chart) => [chart.patient, chart])).values()];
  const { get } = await client.read(
    distinct.map(({ patient }) => stateKeys.notices(fromHex(patient))),
    options,
  );
  return distinct
    .map((chart) => ({
      chart,
      records: readNotices(get, fromHex(chart.patient)).open.map(({ record }) => toHex(record)),
    }))
    .filter(({ records }) => records.length > 0);
}

/** One entry for each patient with a notice whose record no scan has found. */
export async function findHiddenAlerts(
  client: PhrClient,
  noticed: readonly NoticedChart[],
  scans: readonly ChartScan[],
  options: CallOptions,
): Promise<HiddenAlert[]> {
  const found = new Set(scans.flatMap(({ alerts }) => alerts.flatMap(({ records }) => records)));
  const rows = await mapConcurrently(noticed, async ({ chart, records }): Promise<HiddenAlert[]> => {
    const { patient, person } = chart;
    const missing = records.filter((record) => !found.has(record));
    if (missing.length === 0) return [];
    // The record may have been erased, or acknowledged during the scan.
    const { open } = await client.alerts.notices(fromHex(patient), options);
    const newest = open.findLast(({ record }) => missing.includes(toHex(record)));
    if (newest === undefined) return [];
    const hers = scans.filter((scan) => scan.patient === patient);
    const named = [person, ...hers.map((scan) => scan.person)].find(({ name }) => name !== '') ?? person;
    return [{ patient, person: named, timeMs: newest.timeMs, reason: reasonFor(chart, hers) }];
  });
  return rows.flat().toSorted((a, b) => b.timeMs - a.timeMs);
}

function reasonFor({ grant }: WatchedChart, scans: readonly ChartScan[]): HiddenAlert['reason'] {
  if (grant === null) return scans.length === 0 ? 'no-keys' : 'unread';
  return scans.some(({ isIncomplete }) => isIncomplete) ? 'unread' : 'not-shared';
}
