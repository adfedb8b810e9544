/**
 * A clinician's worklist: the items that need attention, across all patients in the clinician's care. It is
 * refreshed after every block, and searches only the charts that have new records. The care index remembers
 * the charts in which nothing was found.
 */
import { DAY_MS } from '#base';
import { fromHex } from '#crypto';
import { mapConcurrently, tolerateFailure, type KnownValue } from '#client/sdk';
import { loadCachedView, saveCachedView } from '../cache/view-cache.ts';
import { careIndex, type CareIndex } from '../care/care-index.ts';
import { loadRosterNames, personOf } from '../care/patient-names.ts';
import { listChartAccess } from '../record/chart-access.ts';
import { tryLoadPatientIdentity } from '../record/patient-identity.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { appointmentsKnownSince, finishCheck, readCheckStarts, type CheckStart } from './check-start.ts';
import { findHiddenAlerts, type HiddenAlert } from './hidden-alerts.ts';
import { hasWork, NO_WORK, scanChart, type ChartScan, type WatchedChart } from './scan-chart.ts';
import { settleScan } from './settle-scan.ts';
import { watchedCharts, type Candidate } from './watched-charts.ts';

/**
 * The cache key for scans with findings and scans of shares. Increment its number whenever stored scans
 * become invalid.
 */
const CACHE_KEY = 'worklist 2';
const SCANS_CONCURRENT = 24;
/**
 * The number of charts per batch. A batch's state is proven together, and progress is saved after each batch.
 */
const BATCH_CHARTS = 192;
/** A scan that failed is tried again after this long. */
const RETRY_MS = 20_000;
/**
 * Searches that go back further than this are prefetched separately, so that one old booking does not force a
 * longer log to be fetched for every patient.
 */
const RECENT_MS = 21 * DAY_MS;

export interface Worklist {
  /** Only the charts that have something to show. */
  charts: ChartScan[];
  /** Set only once the list is complete. */
  hidden?: HiddenAlert[];
  /** The doctor's own patients whose keys have not been handed over. */
  withoutKeys?: WatchedChart[];
  /** Appointments that were booked for team patients before this time may be missing. */
  appointmentsSinceMs?: number | undefined;
  /** False while charts are still being searched. */
  isWhole: boolean;
}

interface Search {
  readonly candidate: Candidate;
  readonly token: string;
  readonly sinceMs: number;
}

export async function getWorklist(context: WorkerContext): Promise<Worklist> {
  const { client } = context.signedIn();
  const options = { signal: context.signal };
  const [index, cached] = await Promise.all([
    careIndex(context),
    loadCachedView<ChartScan[]>(client, CACHE_KEY),
  ]);
  const checkedMs = index.timeMs;
  const candidates = await watchedCharts(context, index);
  const readable = candidates.filter(({ isReadable }) => isReadable);
  const scans = new Scans(context, index);
  const last = new Map(
    cached?.filter((scan) => scan.grant ?? hasWork(scan)).map((scan) => [keyOf(scan), scan]),
  );
  // An outdated scan stays on screen until it is replaced, so remove erased records from it first.
  const settle = async (candidate: Candidate): Promise<void> => {
    const scan = last.get(keyOf(candidate.chart));
    if (scan) scans.keep(candidate, await settleScan(client, scan, candidate.facts, options));
  };
  await Promise.all(readable.filter(({ chart }) => last.has(keyOf(chart))).map(settle));
  const startOf = await readCheckStarts(client, index);
  const searches = readable
    .flatMap((candidate) => scans.plan(candidate, startOf(candidate)) ?? [])
    .toSorted((a, b) => byUrgency(a.candidate, b.candidate));
  if (searches.length > SCANS_CONCURRENT) context.part(scans.list(false));
  if (scans.count !== (cached?.length ?? 0) || scans.all.some((scan) => scan !== last.get(keyOf(scan))))
    scans.save();
  // The first batch is small, so that the newest records do not wait for the proofs of the others.
  for (let [done, size] = [0, SCANS_CONCURRENT]; done < searches.length; done += size, size = BATCH_CHARTS) {
    await scans.search(searches.slice(done, done + size));
    scans.save();
    scans.saveChecks(done + size >= searches.length);
  }
  scans.saveChecks(true);
  await finishCheck(client, index, scans.all, checkedMs);
  const withoutKeys = candidates.flatMap(({ chart, entry, isReadable }) =>
    entry && !isReadable ? chart : [],
  );
  const hidden = await findHiddenAlerts(client, candidates, scans.all);
  return { ...scans.list(true), withoutKeys, hidden, appointmentsSinceMs: appointmentsKnownSince(index) };
}

const keyOf = ({ patient, grant }: WatchedChart): string => grant ?? patient;

const byUrgency = ({ facts: a }: Candidate, { facts: b }: Candidate): number =>
  Number(b.notices !== undefined) - Number(a.notices !== undefined) || b.writtenMs - a.writtenMs;

/** The scans of one refresh. */
class Scans {
  readonly #context: WorkerContext;
  readonly #index: CareIndex;
  readonly #byKey = new Map<string, ChartScan>();
  /** The number of index checks that this refresh has changed. */
  #checks = 0;

  constructor(context: WorkerContext, index: CareIndex) {
    this.#context = context;
    this.#index = index;
  }

  get all(): ChartScan[] {
    return [...this.#byKey.values()];
  }

  get count(): number {
    return this.#byKey.size;
  }

  list(isWhole: boolean): Worklist {
    const charts = this.all.filter(hasWork).toSorted((a, b) => keyOf(a).localeCompare(keyOf(b)));
    return { charts, isWhole };
  }

  save(): void {
    saveCachedView(this.#context.signedIn().client, CACHE_KEY, this.all);
  }

  saveChecks(isLast: boolean): void {
    if (this.#checks > 0) this.#index.save(isLast ? this.#checks : 0);
    if (isLast) this.#checks = 0;
  }

  /**
   * Stores a scan. A chart with findings is never marked as checked in the index, so that it is scanned again
   * if the stored scan is lost.
   */
  keep({ chart, entry }: Candidate, scan: ChartScan): void {
    const { token, sinceMs, untilMs } = scan;
    const isListed = entry === undefined || hasWork(scan);
    if (isListed) this.#byKey.set(keyOf(chart), scan);
    else this.#byKey.delete(keyOf(chart));
    if (entry === undefined || (isListed && entry.check?.token === '' && entry.check.sinceMs <= sinceMs))
      return;
    entry.check = isListed
      ? { token: '', sinceMs }
      : { token, sinceMs, ...(untilMs < Infinity && { untilMs }) };
    this.#checks += 1;
  }

  /** Plans a chart's search. Returns undefined if the chart has no unchecked records. */
  plan(candidate: Candidate, { firstMs, settledMs }: CheckStart): Search | undefined {
    const { chart, facts, entry } = candidate;
    const tie = chart.isCarer ? 'team/' : chart.isCovering ? 'cover/' : 'own/';
    const token = `${tie}${facts.writtenMs}/${facts.limitsHeight ?? 0}`;
    const scan = this.#byKey.get(keyOf(chart));
    const last = scan ?? entry?.check;
    if (last?.token === token && Date.now() < (last.untilMs ?? Infinity)) return undefined;
    const isSameTie = last?.token.startsWith(tie) === true;
    const isQuiet = scan === undefined && last?.untilMs === undefined && last?.token !== '';
    const resumedMs = Math.min(last?.sinceMs ?? Infinity, isSameTie ? Infinity : firstMs);
    const sinceMs = Math.min(
      isQuiet ? Math.max(resumedMs, settledMs) : resumedMs,
      facts.notices?.[0]?.timeMs ?? Infinity,
    );
    if (!entry || !isQuiet || facts.writtenMs >= Math.max(sinceMs, 1)) return { candidate, token, sinceMs };
    entry.check = { token, sinceMs };
    this.#checks += 1;
    return undefined;
  }

  async search(searches: readonly Search[]): Promise<void> {
    const context = this.#context;
    const { known } = this.#index;
    const inCare = searches.filter(({ candidate }) => candidate.entry !== undefined);
    const groups = Map.groupBy(inCare, ({ sinceMs }) => sinceMs < Date.now() - RECENT_MS);
    for (const group of groups.values()) {
      if (group.length <= SCANS_CONCURRENT) continue;
      const patients = group.map(({ candidate }) => fromHex(candidate.chart.patient));
      const sinceMs = Math.min(...group.map((one) => one.sinceMs));
      await context.signedIn().client.records.lookAhead(patients, { signal: context.signal, known, sinceMs });
    }
    await mapConcurrently(searches, (one) => this.#searchOne(one, known), SCANS_CONCURRENT);
  }

  async #searchOne({ candidate, token, sinceMs }: Search, known: Map<string, KnownValue>): Promise<void> {
    const context = this.#context;
    const { chart, entry, facts } = candidate;
    const before = this.#byKey.get(keyOf(chart));
    // Opening a share submits transactions, which must see the newest state, so shares do not use the state
    // cache.
    const access = listChartAccess(context, chart.patient, entry && known);
    const scanned = await scanChart(access, chart, sinceMs).catch(tolerateFailure(context));
    // After a failure, earlier urgent values stay on the list.
    const work = scanned ?? {
      ...NO_WORK,
      ...before,
      sinceMs,
      isIncomplete: true,
      untilMs: Date.now() + RETRY_MS,
    };
    let { person } = chart;
    if (entry && hasWork(work)) {
      await loadRosterNames(context, this.#index, [entry]);
      const isInRoster = Object.keys(entry.rosters ?? {}).length > 0;
      const found = isInRoster ? personOf(entry) : await tryLoadPatientIdentity(access);
      person = [found, before?.person].find((one) => one?.name) ?? person;
    }
    const { revision, erasures } = facts;
    this.keep(candidate, { ...work, ...chart, person, token, revision, erasures });
    if (work.alerts.length > 0) context.part(this.list(false));
  }
}
