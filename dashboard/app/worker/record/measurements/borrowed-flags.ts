/** Opens the results that can lend a range, so that a result without one has the same mark in every view. */
import { toHex } from '#crypto';
import {
  isReplaced,
  MEASUREMENT_CATEGORIES,
  parseRecordResource,
  toSeriesRecord,
  type OpenedRecord,
} from '#client/sdk';
import {
  GLUCOSE,
  LENDERS_MAX,
  listedResultSeries,
  PERIOD_ALL,
  withBorrowedMarks,
  type LabResultSeries,
  type RecordContext,
} from '#client/clinical';
import { fetchedScript } from '../../rpc/lazy-call.ts';
import type { ChartAccess } from '../chart-access.ts';
import { loadDisplayContext } from '../display-context.ts';
import { isUncodedResult } from '../document-reports.ts';
import { allowingGaps, findHits, openHits, openVersions } from '../find-and-open.ts';
import { OTHER_CATEGORIES, readableCategories } from './filed-elsewhere.ts';

/** The number of records after which the search for one test ends. Other tests may share its keywords. */
const OPENED_MAX = 128;

export const lacksRange = ({ unjudged }: { readonly unjudged?: string }): boolean => unjudged === 'no-range';

/** The records of a test's newest results, among which is any that can lend its range. */
export async function openNewestResults(
  access: ChartAccess,
  { test, keywords }: Pick<LabResultSeries, 'test' | 'keywords'>,
): Promise<OpenedRecord[]> {
  const chart = allowingGaps(access);
  // A meter's many readings have the code of a laboratory's glucose.
  const isSign = keywords.includes(`loinc:${GLUCOSE.code}`);
  const wanted = isSign ? ['laboratory', 'other'] : [...MEASUREMENT_CATEGORIES, ...OTHER_CATEGORIES];
  const categories = readableCategories(chart, wanted);
  if (categories.length === 0) return [];
  const { hits } = await findHits(chart, { categories, anyOf: keywords, isByPeople: true });
  const months = Map.groupBy(
    hits.filter((hit) => !isReplaced(hit)),
    ({ compartment }) => compartment.period,
  );
  const left = [...months].toSorted(([a], [b]) => rankOf(b).localeCompare(rankOf(a))).map(([, some]) => some);
  const opened: OpenedRecord[] = [];
  let own = new Set<string>();
  while (left.length > 0 && own.size < LENDERS_MAX && opened.length < OPENED_MAX) {
    // A month is opened whole, because only its records tell which is the newest.
    const round = left.splice(0, 1).flat();
    while (left.length > 0 && round.length < LENDERS_MAX - own.size) round.push(...left.splice(0, 1).flat());
    const records = await openHits(chart, round.slice(0, OPENED_MAX));
    await Promise.all([openVersions(chart, records), openReportsOf(chart, records)]);
    opened.push(...records);
    const series = listedResultSeries(opened.map(toSeriesRecord), await loadDisplayContext(chart, opened));
    own = new Set(
      series.flatMap((one) => (one.test === test ? one.results.map(({ recordId }) => recordId) : [])),
    );
  }
  return opened.filter(({ hit }) => own.has(toHex(hit.recordId)));
}

const rankOf = (period: string): string => (period === PERIOD_ALL ? '' : period);

/** Only its report may tell that a "Sodium" was measured in urine. */
async function openReportsOf(chart: ChartAccess, records: readonly OpenedRecord[]): Promise<void> {
  const uncoded = records.filter((record) => isUncodedResult(parseRecordResource(record) ?? {}));
  if (uncoded.length === 0) return;
  const { openRelatedResults } = await fetchedScript(import('../related-results.ts'));
  await openRelatedResults(chart, uncoded);
}

/** Adds to `records` those that can lend a range to these tests. */
export async function withLenders(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
  tests: readonly LabResultSeries[],
): Promise<OpenedRecord[]> {
  const lenders = await Promise.all(tests.map((test) => openNewestResults(chart, test)));
  return [...new Map([...records, ...lenders.flat()].map((one) => [toHex(one.hit.recordId), one])).values()];
}

/** The context in which these records' results have the marks that they borrow. */
export async function withBorrowedFlags(
  chart: ChartAccess,
  records: readonly OpenedRecord[],
  context: RecordContext,
): Promise<RecordContext> {
  const tests = listedResultSeries(records.map(toSeriesRecord), context).filter(({ results }) =>
    results.some(lacksRange),
  );
  if (tests.length === 0) return context;
  const all = await withLenders(chart, records, tests);
  const { borrowedMarks } = withBorrowedMarks(await loadDisplayContext(chart, all), all.map(toSeriesRecord));
  return { ...context, ...(borrowedMarks && { borrowedMarks }) };
}
