import { fromHex, toHex } from '#crypto';
import { isReplaced, parseRecordResource, type Hit, type OpenedRecord } from '#client/sdk';
import { loadDisplayContext } from '../record/display-context.ts';
import { allowingGaps, findHits, openHits, openVersions } from '../record/find-and-open.ts';
import { withBorrowedFlags } from '../record/measurements/borrowed-flags.ts';
import { requireReadAccess } from '../record/resolve-access.ts';
import { resourceDisplayView, type ResourceDisplayView } from '../record/resource-view.ts';
import { chartOf, type ChartAccess } from '../record/chart-access.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { objectsOf, parentsOf } from '#client/clinical';
import { alertView, type AlertView } from './alert-view.ts';

/** The maximum number of results shown at once, since they are all marked together. Only the rest of their reports is added. */
export const RESULTS_SHOWN_MAX = 20;
/** The maximum number of results that are opened to complete those reports. */
const RESULTS_OPENED_MAX = 200;

export interface ResultsToReview {
  /** Newest first, by the date that each result shows. Ids are hex. */
  results: {
    id: string;
    grant: string | null;
    read: ResourceDisplayView;
    isCorrected: boolean;
    /** The report in whose row the result is shown. */
    report?: { id: string; read: ResourceDisplayView } | undefined;
  }[];
  /** The brief episodes that have ended, by measure and side. */
  settled: (AlertView & { grant: string | null })[];
  /** The hex ids of the results that cannot be read. */
  unreadable?: string[];
  /** The number of further results, including any that could not be fetched. */
  left: number;
}

interface ReviewInput {
  patient: string;
  records: readonly string[];
  grants?: readonly string[];
  /** When the oldest of the records was written. */
  sinceMs?: number;
}

/** Opens the `records` that are still awaiting review. Each read appears in the patient's access history. */
export async function openResultsToReview(
  context: WorkerContext,
  { patient, records, grants = [], sinceMs = 0 }: ReviewInput,
): Promise<ResultsToReview> {
  const wanted = new Set(records);
  const results: ResultsToReview['results'] = [];
  const settled: ResultsToReview['settled'] = [];
  const unreadable: string[] = [];
  /** The position of each result in its report, whose sections must be read in order. */
  const positions = new Map<string, number>();
  let isComplete = true;
  for (const grant of grants.length === 0 ? [null] : grants) {
    const chart = await requireReadAccess(context, { patient, ...(grant !== null && { grant }) });
    const source = grant === null ? { patient: chart.patient } : { grant: fromHex(grant) };
    const waiting = await chart.client.alerts.toReview({ ...source, sinceMs, startMs: 0 }, chart.options);
    isComplete &&= waiting.complete;
    const hits = waiting.hits
      .filter(({ recordId }) => wanted.delete(toHex(recordId)))
      .toSorted((a, b) => b.timeMs - a.timeMs);
    // Only the records that were asked for are marked, although an episode may have gained more since.
    const { alerts = [] } =
      wanted.size === 0 ? {} : await chart.client.alerts.list({ ...source, sinceMs }, chart.options);
    const shown = new Set(settled.flatMap((alert) => alert.records));
    for (const alert of alerts.filter(({ isSettled }) => isSettled).map(alertView)) {
      const asked = alert.records.filter((id) => records.includes(id));
      if (asked.some((id) => !shown.has(id))) settled.push({ ...alert, records: asked, grant });
    }
    const lastMs = hits.slice(0, Math.max(0, RESULTS_SHOWN_MAX - results.length)).at(-1)?.timeMs ?? Infinity;
    const together = hits.filter(({ timeMs }) => timeMs >= lastMs).slice(0, RESULTS_OPENED_MAX);
    const opened = await openHits(allowingGaps(chart), together);
    const failed = together.filter((hit) => chartOf(chart).records.unreadable.has(hit));
    unreadable.push(...failed.map(({ recordId }) => toHex(recordId)));
    const successors = await openVersions(chart, opened);
    const around = await openReports(
      chart,
      opened.map(({ hit }) => hit),
    );
    const displayContext = await withBorrowedFlags(
      chart,
      opened,
      await loadDisplayContext(chart, [...opened, ...around]),
    );
    const reports = new Map<unknown, NonNullable<ResultsToReview['results'][number]['report']>>();
    for (const record of around) {
      const report = parseRecordResource(record);
      if (report?.resourceType === 'DiagnosticReport')
        reports.set(report, {
          id: toHex(record.hit.recordId),
          read: resourceDisplayView(report, displayContext),
        });
    }
    const found = opened.flatMap((record) => {
      const resource = parseRecordResource(record);
      if (!resource) return [];
      const report = parentsOf(resource, displayContext).at(-1);
      const lines = objectsOf(report?.['result']).map((line) => displayContext.resolve(line, report));
      positions.set(toHex(record.hit.recordId), lines.indexOf(resource));
      return {
        id: toHex(record.hit.recordId),
        grant,
        read: resourceDisplayView(resource, displayContext),
        isCorrected: isReplaced(record.hit) || successors.has(toHex(record.hit.recordId)),
        report: reports.get(report),
      };
    });
    for (const result of found.toSorted(newestFirst)) {
      const isBegun = result.report !== undefined && results.some(({ report }) => report === result.report);
      if (results.length < RESULTS_SHOWN_MAX || isBegun) results.push(result);
    }
  }
  // A record that an incomplete search did not find may still be waiting.
  const inEpisodes = new Set(settled.flatMap((alert) => alert.records));
  const accountedFor = [...wanted].filter((id) => isComplete || inEpisodes.has(id));
  const left = new Set(records).size - accountedFor.length - results.length - unreadable.length;
  // A report that waits beside its own lines adds only its conclusion.
  for (const one of results)
    if (results.some(({ report }) => report?.id === one.id)) one.read = { ...one.read, parts: [] };
  const positionOf = ({ id }: Result): number => positions.get(id) ?? 0;
  return {
    results: results.toSorted((a, b) => newestFirst(a, b) || positionOf(a) - positionOf(b)),
    settled,
    ...(unreadable.length > 0 && { unreadable }),
    left,
  };
}

type Result = ResultsToReview['results'][number];

/** An import writes years of results at once, so the time of writing gives no order. Undated results come last. */
const newestFirst = (a: Result, b: Result): number =>
  (Date.parse(b.read.written) || 0) - (Date.parse(a.read.written) || 0);

/** Opens the reports and specimens that were written together with these results. */
async function openReports(chart: ChartAccess, results: readonly Hit[]): Promise<OpenedRecord[]> {
  if (results.length === 0) return [];
  const times = new Set(results.map(({ timeMs }) => timeMs));
  const { hits } = await findHits(chart, {
    anyOf: ['type:DiagnosticReport', 'type:Specimen'],
    sinceMs: Math.min(...times),
    isByPeople: true,
  });
  const months = new Set(results.map(({ compartment }) => compartment.period));
  const beside = hits.filter(
    ({ timeMs, compartment }) => times.has(timeMs) && months.has(compartment.period),
  );
  return await openHits(allowingGaps(chart), beside.slice(0, RESULTS_OPENED_MAX));
}
