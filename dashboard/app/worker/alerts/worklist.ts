/**
 * A doctor's worklist: what needs her attention, for her own patients and for those whom she covers under a running share.
 * It is refreshed after every block, so it searches only the records whose change token has moved.
 */
import { toHex } from '#crypto';
import { readRunningGrants, stateKeys } from '#consensus/ledger';
import { ClientError, mapConcurrently, type KnownValue, type PhrClient } from '#client/sdk';
import { changeTokens } from '../cache/change-tokens.ts';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { doctorAssignments, listChartAccess } from '../record/chart-access.ts';
import { UNNAMED_PATIENT } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { shareState } from '../sharing/given-shares.ts';
import { receivedShares } from '../sharing/received-shares.ts';
import { hasWork, NO_WORK, scanChart, type ChartScan, type WatchedChart } from './scan-chart.ts';

/** Cache key of the last scans. Increase its number when the shape of a scan changes. */
const CACHE_KEY = 'worklist 1';
const SCANS_CONCURRENT = 24;
/** A share of neither has no values to watch, and searching it would only fill the patient's audit log. */
const WATCHED_CATEGORIES: ReadonlySet<string> = new Set(['vital-signs', 'laboratory']);
/** A scan that failed is tried again after this long. */
const RETRY_MS = 20_000;

export interface Worklist {
  /** Only the charts that have something to show. */
  charts: ChartScan[];
  /** False while charts are still being searched. */
  isWhole: boolean;
}

export async function getWorklist(context: WorkerContext): Promise<Worklist> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [own, cached = []] = await Promise.all([
    ownCharts(context),
    loadCachedView<ChartScan[]>(client, CACHE_KEY),
  ]);
  const charts = [...own, ...(await coveredCharts(context, new Set(own.map(({ patient }) => patient))))];
  const known = new Map<string, KnownValue>();
  const accesses = charts.map(({ patient }) => listChartAccess(context, patient, known));
  const patients = accesses.map(({ patient }) => patient);
  const tokens = await changeTokens(client, patients, options);
  const last = new Map(cached.map((scan) => [keyOf(scan), scan]));
  const scans = charts.map((chart) => last.get(keyOf(chart)));
  const stale = charts.flatMap((_, i) => {
    const scan = scans[i];
    return scan !== undefined && scan.token === tokens[i] && Date.now() < scan.untilMs ? [] : [i];
  });
  const listOf = (isWhole: boolean): Worklist => ({
    charts: scans.filter((scan) => scan !== undefined).filter(hasWork),
    isWhole,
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
  return listOf(true);
}

const keyOf = ({ patient, grant }: WatchedChart): string => grant ?? patient;

async function ownCharts(context: WorkerContext): Promise<WatchedChart[]> {
  return (await doctorAssignments(context))
    .filter(({ status, hasKeys }) => status === 'active' && hasKeys)
    .map(({ patient }) => ({ patient: toHex(patient), grant: null, person: UNNAMED_PATIENT }));
}

/** The ledger lets the holder of a running grant acknowledge, and nodes mail her. */
async function coveredCharts(context: WorkerContext, own: ReadonlySet<string>): Promise<WatchedChart[]> {
  const { client } = context.signedIn();
  const shares = (await receivedShares(client, { signal: context.signal })).filter(
    ({ grant, terms }) =>
      shareState(grant) === 'running' &&
      !own.has(toHex(grant.patient)) &&
      (terms?.compartments.some(({ compartment }) => WATCHED_CATEGORIES.has(compartment.name.category)) ??
        true),
  );
  const running = await runningGrants(
    client,
    shares.map(({ grant }) => grant.patient),
    context.signal,
  );
  return shares
    .filter(({ grant }) => running.has(toHex(grant.id)))
    .map(({ grant, letter }) => ({
      patient: toHex(grant.patient),
      grant: toHex(grant.id),
      person: { name: letter.patient, born: letter.born },
    }));
}

async function runningGrants(
  client: PhrClient,
  patients: readonly Uint8Array[],
  signal: AbortSignal,
): Promise<Set<string>> {
  if (patients.length === 0) return new Set();
  const { get } = await client.read(patients.map(stateKeys.runningGrants), { signal });
  const all = patients.flatMap((patient) => readRunningGrants(get, patient, Date.now()));
  return new Set(all.map(({ grant }) => toHex(grant)));
}
