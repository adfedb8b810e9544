/** Opens one patient's results in the inbox, with whatever a doctor needs to review them without opening the chart. */
import { fromHex, toHex } from '#crypto';
import { isReplaced, parseRecordResource, type Hit, type OpenedRecord } from '#client/sdk';
import {
  attachmentsIn,
  objectsOf,
  parentsOf,
  statedRange,
  type JsonObject,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { sortingMs } from '../../i18n/local-time.ts';
import { chartOf, type ChartAccess } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { allowingGaps, findHits, openHits, openVersions } from '../record/find-and-open.ts';
import { withBorrowedFlags } from '../record/measurements/borrowed-flags.ts';
import { openContents, type RecordContents } from '../record/record-view.ts';
import { openCorrectedResults, openMissingResults } from '../record/related-results.ts';
import { requireReadAccess } from '../record/resolve-access.ts';
import { resourceDisplayView, type ResourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { alertView, type AlertView } from './alert-view.ts';

/** The maximum number of results shown at once, since they are all filed together. Only the rest of their reports is added. */
export const RESULTS_SHOWN_MAX = 40;
/** The maximum number of results that are opened to complete those reports. */
export const RESULTS_OPENED_MAX = 200;

export interface ResultLine {
  read: ResourceDisplayView;
  range?: ReturnType<typeof statedRange>;
  /** Its position in its report, whose sections must be read in order. */
  position: number;
}

/** A result or a letter that waits. Ids are hex. */
export interface WaitingEntry {
  id: string;
  grant: string | null;
  read: ResourceDisplayView;
  isCorrected: boolean;
  contents?: RecordContents;
  /** It names a file that the chart does not have. */
  lacksFile?: boolean;
}

export interface WaitingResult extends WaitingEntry, ResultLine {
  isMarked: boolean;
  /** The report in whose row the result is shown. `others` are its results that do not wait here, such as an urgent one. */
  report?: { id: string; read: ResourceDisplayView; others: ResultLine[] } | undefined;
}

export interface ResultsToReview {
  /** The reports with a marked result first, and then the newest, by the date that each result shows. */
  results: WaitingResult[];
  /** The brief episodes that have ended, by measure and side. */
  settled: (AlertView & { grant: string | null })[];
  /** The hex ids of the results that cannot be read. */
  unreadable?: string[];
  /** The number of further results, including any that could not be fetched. */
  left: number;
}

export interface ReviewInput {
  patient: string;
  records: readonly string[];
  grants?: readonly string[];
  /** When the oldest of the records was written. */
  sinceMs?: number;
}

/** The part of a patient's inbox that one way into her chart shows. */
export interface WaitingHits {
  chart: ChartAccess;
  grant: string | null;
  hits: Hit[];
  marked: ReadonlySet<Hit>;
  isComplete: boolean;
}

export const idOf = ({ recordId }: Hit): string => toHex(recordId);

const sourceOf = ({ chart, grant }: Pick<WaitingHits, 'chart' | 'grant'>) =>
  grant === null ? { patient: chart.patient } : { grant: fromHex(grant) };

/** Finds those of `wanted` that still wait, in the chart or in each share, and removes them from that set. */
export async function* findWaiting(
  context: WorkerContext,
  { patient, grants = [], sinceMs = 0 }: ReviewInput,
  wanted: Set<string>,
): AsyncGenerator<WaitingHits> {
  for (const grant of grants.length === 0 ? [null] : grants) {
    const chart = await requireReadAccess(context, { patient, ...(grant !== null && { grant }) });
    const query = { ...sourceOf({ chart, grant }), sinceMs, startMs: 0 };
    const { hits, marked, complete } = await chart.client.alerts.toReview(query, chart.options);
    const asked = hits.filter((hit) => wanted.delete(idOf(hit)));
    yield { chart, grant, hits: asked, marked: new Set(marked), isComplete: complete };
  }
}

/** Opens the `records` that are still awaiting review. Each read appears in the patient's access history. */
export async function openResultsToReview(
  context: WorkerContext,
  input: ReviewInput,
): Promise<ResultsToReview> {
  const { records, sinceMs = 0 } = input;
  const wanted = new Set(records);
  const results: WaitingResult[] = [];
  const settled: ResultsToReview['settled'] = [];
  const unreadable: string[] = [];
  let isComplete = true;
  for await (const waiting of findWaiting(context, input, wanted)) {
    const { chart, grant } = waiting;
    isComplete &&= waiting.isComplete;
    // Only the records that were asked for are filed, although an episode may have gained more since.
    const { alerts = [] } =
      wanted.size === 0
        ? {}
        : await chart.client.alerts.list({ ...sourceOf(waiting), sinceMs }, chart.options);
    const shown = new Set(settled.flatMap((alert) => alert.records));
    for (const alert of alerts.filter(({ isSettled }) => isSettled).map(alertView)) {
      const asked = alert.records.filter((id) => records.includes(id));
      if (asked.some((id) => !shown.has(id))) settled.push({ ...alert, records: asked, grant });
    }
    const room = RESULTS_SHOWN_MAX - results.length;
    const hits = firstToShow(waiting, room);
    results.push(...(await openResults({ ...waiting, hits }, room)));
    unreadable.push(...hits.filter((hit) => chartOf(chart).records.unreadable.has(hit)).map(idOf));
  }
  // A record that an incomplete search did not find may still be waiting.
  const inEpisodes = new Set(settled.flatMap((alert) => alert.records));
  const accountedFor = [...wanted].filter((id) => isComplete || inEpisodes.has(id));
  const left = new Set(records).size - accountedFor.length - results.length - unreadable.length;
  return {
    results: byReport(results).flat(),
    settled,
    ...(unreadable.length > 0 && { unreadable }),
    left,
  };
}

/** About `count` hits, the marked and the newest first. Those of one block stay together, because they may be one report. */
function firstToShow({ hits, marked }: WaitingHits, count: number): Hit[] {
  const isMarked = (hit: Hit): number => Number(marked.has(hit));
  const sorted = hits.toSorted((a, b) => isMarked(b) - isMarked(a) || b.timeMs - a.timeMs);
  const chosen: Hit[] = [];
  for (const block of Map.groupBy(sorted, ({ timeMs }) => timeMs).values())
    if (chosen.length < count) chosen.push(...block.slice(0, RESULTS_OPENED_MAX - chosen.length));
  return chosen;
}

/** Returns whole reports, until they have `count` results. */
async function openResults(
  { chart, grant, hits, marked }: WaitingHits,
  count: number,
): Promise<WaitingResult[]> {
  const opened = await openHits(allowingGaps(chart), hits);
  const successors = await openVersions(chart, opened);
  const around = await openReports(chart, opened);
  const displayContext = await withBorrowedFlags(
    chart,
    opened,
    await loadDisplayContext(chart, [...opened, ...around]),
  );
  const resources = new Set<unknown>(opened.map(parseRecordResource));
  const reports = new Map<unknown, WaitingResult['report']>();
  const lineOf = (resource: Resource): ResultLine => {
    const read = resourceDisplayView(resource, displayContext);
    const report = parentsOf(resource, displayContext).at(-1);
    // A report or a panel beside its own lines adds only its conclusion.
    const isRepeated = linesOf(resource, displayContext).some((line) => resources.has(line));
    return {
      read: isRepeated ? { ...read, parts: [] } : read,
      range: statedRange(resource, displayContext.language),
      position: report ? linesOf(report, displayContext).indexOf(resource) : -1,
    };
  };
  for (const record of around) {
    const report = parseRecordResource(record);
    if (!report || !holdsResults(report)) continue;
    const others = linesOf(report, displayContext).filter((line) => !resources.has(line));
    reports.set(report, { id: idOf(record.hit), read: lineOf(report).read, others: others.map(lineOf) });
  }
  const markedIds = new Set([...marked].map(idOf));
  const found = new Map<WaitingResult, OpenedRecord>();
  for (const record of opened) {
    const resource = parseRecordResource(record);
    const id = idOf(record.hit);
    if (resource === undefined) continue;
    const isCorrected = isReplaced(record.hit) || successors.has(id);
    const report = reports.get(parentsOf(resource, displayContext).at(-1));
    found.set({ id, grant, ...lineOf(resource), isCorrected, isMarked: markedIds.has(id), report }, record);
  }
  const shown: WaitingResult[] = [];
  for (const report of byReport([...found.keys()])) if (shown.length < count) shown.push(...report);
  const whole = shown.map(async (one) => {
    const record = found.get(one);
    const hasFiles = attachmentsIn((record && parseRecordResource(record)) ?? {}).length > 0;
    return record && hasFiles ? await withContents(chart, one, record, displayContext) : one;
  });
  return (await Promise.all(whole)).filter((one) => one !== undefined);
}

/** Undefined if a file cannot be fetched now, because the entry must not be filed without it. */
export async function withContents<Entry extends WaitingEntry>(
  access: ChartAccess,
  entry: Entry,
  record: OpenedRecord,
  displayContext: RecordContext,
): Promise<Entry | undefined> {
  const chart = allowingGaps(access);
  const grant = entry.grant ?? undefined;
  const { contents, value = entry.read.value } = await openContents(chart, record, { grant, displayContext });
  if (chart.unavailable?.size) return undefined;
  const hasFiles = attachmentsIn(parseRecordResource(record) ?? {}).length > 0;
  const lacksFile = hasFiles && contents.attachments.length === 0 && contents.files.length === 0;
  return { ...entry, read: { ...entry.read, value }, contents, lacksFile };
}

const holdsResults = (resource: Resource | undefined): boolean =>
  resource?.resourceType === 'DiagnosticReport' || resource?.['hasMember'] !== undefined;

/** The results of a report or a panel, each followed by its own members. */
function linesOf(holder: JsonObject, context: RecordContext, lines = new Set<Resource>()): Resource[] {
  for (const reference of objectsOf(holder['result'] ?? holder['hasMember'])) {
    const line = context.resolve(reference, holder) as Resource | undefined;
    if (line && !lines.has(line)) linesOf(line, context, lines.add(line));
  }
  return [...lines];
}

/** An import writes years of results at once, so the time of writing gives no order. Undated results come last. */
function byReport(results: readonly WaitingResult[]): WaitingResult[][] {
  const isMarked = (report: readonly WaitingResult[]): number => Number(report.some((one) => one.isMarked));
  const timeOf = (report: readonly WaitingResult[]): number =>
    Math.max(...report.map(({ read }) => sortingMs(read.written)));
  return [...Map.groupBy(results, ({ id, report }) => report?.id ?? id).values()]
    .map((report) => report.toSorted((a, b) => a.position - b.position))
    .toSorted((a, b) => isMarked(b) - isMarked(a) || timeOf(b) - timeOf(a));
}

/** Opens the reports and specimens that were written together with these results, and the reports' other results. */
async function openReports(chart: ChartAccess, results: readonly OpenedRecord[]): Promise<OpenedRecord[]> {
  if (results.length === 0) return [];
  const times = new Set(results.map(({ hit }) => hit.timeMs));
  const { hits } = await findHits(chart, {
    anyOf: ['type:DiagnosticReport', 'type:Specimen'],
    sinceMs: Math.min(...times),
    isByPeople: true,
  });
  const months = new Set(results.map(({ hit }) => hit.compartment.period));
  const beside = hits.filter(
    ({ timeMs, compartment }) => times.has(timeMs) && months.has(compartment.period),
  );
  const around = await openHits(allowingGaps(chart), beside.slice(0, RESULTS_OPENED_MAX));
  const reports = results.filter((one) => holdsResults(parseRecordResource(one)));
  await openMissingResults(allowingGaps(chart), reports);
  await openCorrectedResults(allowingGaps(chart), [...around, ...results]);
  return [...around, ...reports];
}
