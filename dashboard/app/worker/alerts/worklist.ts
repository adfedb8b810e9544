/**
 * A doctor's worklist: what needs her attention, for every patient about whom she is mailed.
 * It is refreshed after every block, so it searches only the records whose change token has moved.
 */
import { ClientError, mapConcurrently, type KnownValue } from '#client/sdk';
import { changeTokens, haveSameRecords, mayHaveErased } from '../cache/change-tokens.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { listChartAccess } from '../record/chart-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { findHiddenAlerts, readOpenNotices, type HiddenAlert } from './hidden-alerts.ts';
import { hasWork, NO_WORK, scanChart, type ChartScan, type WatchedChart } from './scan-chart.ts';
import { watchedCharts } from './watched-charts.ts';

/** Cache key of the last scans. Increase its number when the shape of a scan changes. */
const CACHE_KEY = 'worklist 2';
const SCANS_CONCURRENT = 24;
/** A scan that failed is tried again after this long. */
const RETRY_MS = 20_000;

export interface Worklist {
  /** Only the charts that have something to show. */
  charts: ChartScan[];
  /** Known only once the list is whole. */
  hidden?: HiddenAlert[];
  /** How many patients in her care are not checked for urgent values. */
  unwatched?: number;
  /** False while charts are still being searched. */
  isWhole: boolean;
}

export async function getWorklist(context: WorkerContext): Promise<Worklist> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [{ watched, unwatched }, cached = []] = await Promise.all([
    watchedCharts(context),
    loadCachedView<ChartScan[]>(client, CACHE_KEY),
  ]);
  const noticed = await readOpenNotices(client, watched, options);
  const charts = watched.filter(({ isReadable }) => isReadable);
  const known = new Map<string, KnownValue>();
  const accesses = charts.map(({ patient }) => listChartAccess(context, patient, known));
  const patients = accesses.map(({ patient }) => patient);
  const tokens = await changeTokens(client, patients, options);
  const last = new Map(cached.map((scan) => [keyOf(scan), scan]));
  const scans = charts.map((chart) => last.get(keyOf(chart)));
  const stale = charts.flatMap((chart, i) => (isCurrent(chart, scans[i], tokens[i]) ? [] : [i]));
  // An outdated scan is shown until it is replaced, so it must not quote an erased record.
  await mapConcurrently(stale, async (i) => {
    const [scan, patient, token = ''] = [scans[i], patients[i], tokens[i]];
    if (!scan || !patient || scan.alerts.length + scan.appointments.length === 0) return;
    if (await mayHaveErased(client, patient, [scan.token, token], options))
      scans[i] = { ...scan, alerts: [], appointments: [], isIncomplete: true };
  });
  const listOf = (isWhole: boolean): Worklist => ({
    charts: scans.filter((scan) => scan !== undefined).filter(hasWork),
    isWhole,
    ...(unwatched > 0 && { unwatched }),
  });
  if (stale.length > SCANS_CONCURRENT) {
    context.part(listOf(false));
    await client.records.lookAhead(
      stale.flatMap((i) => patients[i] ?? []),
      { ...options, known },
    );
  }
  const scanOne = async (i: number): Promise<void> => {
    const [chart, access, token = '', before] = [charts[i], accesses[i], tokens[i], scans[i]];
    if (chart === undefined || access === undefined) return;
    try {
      // A share is opened with transactions, which must see the newest state.
      const reading = chart.grant === null ? access : listChartAccess(context, chart.patient);
      scans[i] = { ...chart, ...(await scanChart(reading, chart, before)), token };
    } catch (error) {
      if (!(error instanceof ClientError) || context.signal.aborted) throw error;
      // One patient must not hide the others, and what was urgent before stays on the list.
      scans[i] = {
        ...chart,
        ...NO_WORK,
        ...before,
        token,
        isIncomplete: true,
        untilMs: Date.now() + RETRY_MS,
      };
    }
    if ((scans[i]?.alerts.length ?? 0) > 0) context.part(listOf(false));
  };
  await mapConcurrently(stale, scanOne, SCANS_CONCURRENT);
  if (stale.length > 0 || scans.length !== cached.length) saveCachedView(client, CACHE_KEY, scans);
  const done = scans.filter((scan) => scan !== undefined);
  return { ...listOf(true), hidden: await findHiddenAlerts(client, noticed, done, options) };
}

function isCurrent({ isCarer }: WatchedChart, scan: ChartScan | undefined, token = ''): boolean {
  if (scan === undefined || Date.now() >= scan.untilMs || scan.isCarer !== isCarer) return false;
  // Unlocking a team's patient adds an audit line, which must not make every colleague unlock her again.
  return isCarer && !hasWork(scan) ? haveSameRecords(scan.token, token) : scan.token === token;
}

const keyOf = ({ patient, grant }: WatchedChart): string => grant ?? patient;
