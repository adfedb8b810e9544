/** Opens the results that can lend a range, so that a result without one has the same mark in every view. */
import { toHex } from '#crypto';
import {
  isReplaced,
  measuredByMs,
  MEASUREMENT_CATEGORIES,
  newestMeasuredFirst,
  OTHER_CATEGORIES,
  parseRecordResource,
  toSeriesRecord,
  ZONES_MS,
  type Hit,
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
import { readableCategories, type ChartAccess } from '../chart-access.ts';
import { loadDisplayContext } from '../display-context.ts';
import { isUncodedResult } from '../document-reports.ts';
import { allowingGaps, findHits, openHits, openVersions, recentMonths } from '../find-and-open.ts';
import type { ChartWithGaps } from '../proof.ts';

/** The number of records after which the search for one test ends. Other tests may share its keywords. */
const OPENED_MAX = 128;
/** Extra records in a test's first round. An anchor bounds a result's time only roughly, and these often spare a second. */
const SPARE_RECORDS = 2;
/**
 * The months that are searched before the whole log: those that the first screen has fetched, and then enough for a
 * quarterly test.
 */
const SEARCHED_MONTHS = [2, 25];

type Test = Pick<LabResultSeries, 'test' | 'keywords'>;

export const lacksRange = ({ unjudged }: { readonly unjudged?: string }): boolean => unjudged === 'no-range';

/** The records of these tests' newest results, among which is any that can lend its range. */
export async function openNewestResults(chart: ChartAccess, tests: readonly Test[]): Promise<OpenedRecord[]> {
  const search = new LenderSearch(allowingGaps(chart));
  let pending = tests;
  // A delegate has the whole log already.
  for (const months of chart.share ? [] : SEARCHED_MONTHS) {
    const sinceMs = Date.parse(recentMonths(months, Date.now())[0] ?? '');
    await search.openNewest(pending, sinceMs);
    pending = pending.filter((test) => search.lendersFromMs(test) <= sinceMs + ZONES_MS);
  }
  // A lender may be years old, so a rare test needs the whole log.
  await search.openNewest(pending);
  return search.recordsOf(tests);
}

/** Opens records newest first, until no unopened one can be among a test's `LENDERS_MAX` newest results. */
class LenderSearch {
  readonly #chart: ChartWithGaps;
  readonly #opened: OpenedRecord[] = [];
  /** Hex ids, including those of records that did not open. */
  readonly #tried = new Set<string>();
  #series: readonly LabResultSeries[] = [];

  constructor(chart: ChartWithGaps) {
    this.#chart = chart;
  }

  /** All tests share each round, because under a share each opening is a transaction. */
  async openNewest(tests: readonly Test[], sinceMs?: number): Promise<void> {
    const chart = this.#chart;
    const found = await Promise.all(tests.map((test) => findNewestFirst(chart, test, sinceMs)));
    for (;;) {
      const next = tests.flatMap((test, i) => this.#nextRound(test, found[i] ?? []));
      const round = new Map(next.map((hit) => [toHex(hit.recordId), hit]));
      if (round.size === 0) return;
      for (const id of round.keys()) this.#tried.add(id);
      const records = await openHits(chart, [...round.values()]);
      await Promise.all([openVersions(chart, records), openReportsOf(chart, records)]);
      this.#opened.push(...records);
      const context = await loadDisplayContext(chart, this.#opened);
      this.#series = listedResultSeries(this.#opened.map(toSeriesRecord), context);
    }
  }

  /** The time before which no result can lend, or -Infinity. Units that do not convert each have their own lenders. */
  lendersFromMs(test: Test): number {
    const times = this.#seriesOf(test).map(
      ({ results }) =>
        results.filter(({ resource }) => !('focus' in resource)).at(-LENDERS_MAX)?.fromMs ?? -Infinity,
    );
    return times.length === 0 ? -Infinity : Math.min(...times);
  }

  recordsOf(tests: readonly Test[]): OpenedRecord[] {
    const results = tests.flatMap((test) => this.#seriesOf(test)).flatMap((series) => series.results);
    const ids = new Set(results.map(({ recordId }) => recordId));
    return this.#opened.filter(({ hit }) => ids.has(toHex(hit.recordId)));
  }

  #seriesOf({ test }: Test): LabResultSeries[] {
    return this.#series.filter((series) => series.test === test);
  }

  #nextRound(test: Test, hits: readonly Hit[]): Hit[] {
    const untried = hits.filter(({ recordId }) => !this.#tried.has(toHex(recordId)));
    const triedCount = hits.length - untried.length;
    if (triedCount >= OPENED_MAX) return [];
    const fromMs = this.lendersFromMs(test);
    if (fromMs > -Infinity) return untried.filter((hit) => latestMs(hit) >= fromMs).slice(0, OPENED_MAX);
    // Each round doubles the records, so that a test among many others with its keywords needs few rounds.
    return untried.slice(0, Math.max(LENDERS_MAX + SPARE_RECORDS, triedCount));
  }
}

/** With `sinceMs`, finds only what may be newer than everything anchored earlier, and nothing if that is too little. */
async function findNewestFirst(chart: ChartAccess, { keywords }: Test, sinceMs?: number): Promise<Hit[]> {
  // A meter's many readings have the code of a laboratory's glucose.
  const isSign = keywords.includes(`loinc:${GLUCOSE.code}`);
  const wanted = isSign ? ['laboratory', 'other'] : [...MEASUREMENT_CATEGORIES, ...OTHER_CATEGORIES];
  const categories = readableCategories(chart, wanted);
  if (categories.length === 0) return [];
  const query = { categories, anyOf: keywords, isByPeople: true, ...(sinceMs !== undefined && { sinceMs }) };
  const hits = (await findHits(chart, query)).hits.filter((hit) => !isReplaced(hit));
  const dated = newestMeasuredFirst(hits.filter((hit) => !isUndated(hit)));
  if (sinceMs === undefined) return [...dated, ...hits.filter(isUndated)];
  const recent = dated.filter((hit) => latestMs(hit) > sinceMs + ZONES_MS);
  return recent.length < LENDERS_MAX ? [] : recent;
}

const isUndated = ({ compartment }: Hit): boolean => compartment.period === PERIOD_ALL;
/** The latest time of a record's results. Undated ones count as the oldest. */
const latestMs = (hit: Hit): number => (isUndated(hit) ? -Infinity : measuredByMs(hit));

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
  const lenders = await openNewestResults(chart, tests);
  return [...new Map([...records, ...lenders].map((one) => [toHex(one.hit.recordId), one])).values()];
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
