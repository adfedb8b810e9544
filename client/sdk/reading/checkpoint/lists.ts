/** The searches whose results a checkpoint lists, so that repeating them needs only the records written since. */
import { DAY_MS } from '#base';
import { monthAt, PERIOD_ALL } from '#client/clinical';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { isReplaced } from '../../records/store/versions.ts';
import { EMERGENCY_COMPARTMENT } from '../emergency/compartment.ts';
import { MEASUREMENT_CATEGORIES } from '../../records/search/long-lanes.ts';
import type { Hit } from '../../records/search/search.ts';
import { withView } from '../../network/ledger/proven-view.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Checkpoint } from './checkpoints.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';

/** The first month whose measurements are covered by a checkpoint made at this time. */
const firstMeasuredMonth = (timeMs: number): string => monthAt(timeMs - 93 * DAY_MS);

/**
 * Whether an appointment may be upcoming. It allows for time zones that are a day behind, for `all`, which
 * sorts after every month, and for a rescheduled appointment that is filed under its former month.
 */
export const mayBeUpcoming = ({ compartment, previous }: Hit, nowMs: number): boolean =>
  compartment.period >= monthAt(nowMs - DAY_MS) || previous !== null;

interface ListedSearch {
  readonly query: RecordQuery;
  /** Whether a checkpoint made at this time lists the hit. By default all hits are listed. */
  readonly isListed?: (hit: Hit, timeMs: number) => boolean;
}

const SEARCHES = {
  identity: { query: { categories: ['demographics'], keywords: ['type:Patient'] } },
  emergency: { query: { categories: [EMERGENCY_COMPARTMENT.category] } },
  summaries: { query: { categories: [EMERGENCY_COMPARTMENT.category], keywords: [SUMMARY_KEYWORD] } },
  appointments: { query: { keywords: ['type:Appointment'] }, isListed: mayBeUpcoming },
  measurements: {
    query: { categories: MEASUREMENT_CATEGORIES },
    // List only measurements filed under a month after they were written. The rest are found in the newest
    // part of the log.
    isListed: ({ compartment: { period }, timeMs: writtenMs }, timeMs) =>
      period > monthAt(writtenMs) && period >= firstMeasuredMonth(timeMs),
  },
} as const satisfies Record<string, ListedSearch>;

export type ListedSearchName = keyof typeof SEARCHES;
export const LISTED_SEARCHES = Object.keys(SEARCHES) as ListedSearchName[];

/** Runs one of the searches. Through a checkpoint it may leave out replaced versions and past appointments. */
export async function findListed(
  chart: ChartRecords,
  name: Exclude<ListedSearchName, 'measurements'>,
  options: CallOptions,
): Promise<FoundRecords> {
  const shared = withView(options);
  return await find(chart, (await chart.checkpointState(shared))?.checkpoint, name, shared);
}

/** Finds the measurements of recent months (`YYYY-MM`) and the undated ones, without the log of earlier years if possible. */
export async function findRecentMeasurements(
  chart: ChartRecords,
  months: readonly string[],
  options: CallOptions,
): Promise<FoundRecords> {
  const shared = withView(options);
  const query = { categories: MEASUREMENT_CATEGORIES, months: [...new Set([...months, PERIOD_ALL])] };
  const [first = ''] = query.months.toSorted();
  const checkpoint = (await chart.checkpointState(shared))?.checkpoint;
  if (checkpoint && first !== PERIOD_ALL && first >= firstMeasuredMonth(checkpoint.timeMs)) {
    const sinceMs = Math.min(Date.parse(first), checkpoint.timeMs + 1);
    // The list may also have the latest values of earlier years, which need no proof here.
    const listed = checkpoint.lists.measurements?.filter(({ compartment }) =>
      query.months.includes(compartment.period),
    );
    const source = { ...checkpoint, lists: listed ? { measurements: listed } : {} };
    const found = await findSince(chart, source, 'measurements', { ...query, sinceMs }, shared);
    if (found) return found;
  }
  return await chart.find(query, shared);
}

/**
 * The hits that a checkpoint made at `timeMs` lists for one search, found through `checkpoint` or in the
 * whole log.
 */
export async function hitsToList(
  chart: ChartRecords,
  {
    name,
    timeMs,
    checkpoint,
  }: { name: ListedSearchName; timeMs: number; checkpoint: Checkpoint | undefined },
  options: CallOptions,
): Promise<Hit[] | undefined> {
  const { isListed }: ListedSearch = SEARCHES[name];
  const { hits, complete } = await find(chart, checkpoint, name, options);
  return complete ? hits.filter((hit) => !isReplaced(hit) && (isListed?.(hit, timeMs) ?? true)) : undefined;
}

async function find(
  chart: ChartRecords,
  checkpoint: Checkpoint | undefined,
  name: ListedSearchName,
  options: CallOptions,
): Promise<FoundRecords> {
  const query = { ...SEARCHES[name].query, isByPeople: true };
  const found =
    checkpoint &&
    (await findSince(chart, checkpoint, name, { ...query, sinceMs: checkpoint.timeMs + 1 }, options));
  return found ?? (await chart.find(query, options));
}

async function findSince(
  chart: ChartRecords,
  checkpoint: Checkpoint,
  list: ListedSearchName,
  query: RecordQuery,
  options: CallOptions,
): Promise<FoundRecords | undefined> {
  if (checkpoint.lists[list] === undefined) return undefined;
  const [found] = await Promise.all([
    chart.find(query, options),
    chart.prefetchListed(checkpoint.lists[list], options),
  ]);
  const listed = await chart.listed(checkpoint, { list, since: found.hits }, options);
  return listed && { ...found, hits: [...found.hits, ...listed] };
}
