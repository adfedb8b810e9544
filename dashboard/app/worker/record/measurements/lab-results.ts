import { toHex } from '#crypto';
import { parseRecordResource, toSeriesRecord, type OpenedRecord, type RecordQuery } from '#client/sdk';
import {
  isLabResult,
  isSettledResult,
  joinPhrases,
  labResultSeries,
  labResultTime,
  listedResultSeries,
  previousResult,
  seriesOf,
  type LabResult,
  type LabResultSeries,
  type Phrase,
  type RecordContext,
  type ResultFlag,
  type UncheckedReason,
} from '#client/clinical';
import type { IsGapless } from './vitals.ts';
import { bandOf, labResultPlot, type SeriesView } from './series.ts';
import { findAndOpenRecords, openVersions, recordById } from '../find-and-open.ts';
import { loadDisplayContext } from '../display-context.ts';
import type { ChartWithGaps } from '../proof.ts';
import { fetchedScript } from '../../rpc/lazy-call.ts';
import { plainReadingOf, type PlainReading } from './plain-reading.ts';

/** One numeric or text result. */
export interface LabValueView {
  /** The hex id of its record. */
  record: string;
  /** The value with its unit, as the laboratory wrote it. */
  value: Phrase;
  /** Set for a glucose from a meter. */
  reading?: PlainReading | undefined;
  time: Phrase;
  /** For sorting; 0 if it has no date. */
  timeMs: number;
  flags: readonly ResultFlag[];
  unchecked?: UncheckedReason;
  /** Such as "preliminary", with the specimen and the comments; empty for a plain final result. */
  status: Phrase;
}

/** A test's current result. */
export interface LabResultView extends LabValueView {
  /** The test: a key for it, its name, and the range that this result was judged by, of which an open side is infinite. */
  course: { code: string; name: Phrase; range?: [number, number] };
  /** Its `status` is empty unless it is preliminary or doubtful. */
  previous?: LabValueView;
}

export const valueView = (result: LabResult): LabValueView => ({
  reading: plainReadingOf(result.resource),
  record: result.recordId,
  value: result.text,
  time: labResultTime(result),
  timeMs: Number.isFinite(result.fromMs) ? result.fromMs : 0,
  flags: result.flags,
  ...(result.unchecked && { unchecked: result.unchecked }),
  status: joinPhrases([result.status, result.remarks]),
});

/** The current results of every laboratory test in these records: urgent ones first, then the newest. */
export function labResultViews(
  records: readonly OpenedRecord[],
  displayContext: RecordContext,
  isGapless: IsGapless,
): LabResultView[] {
  const urgency = ({ flags }: LabResultView): number => Number(flags.includes('critical'));
  return listedResultSeries(records.map(toSeriesRecord), displayContext)
    .flatMap((series) => {
      const course = { code: `${series.test} ${series.unit}`, name: series.name };
      return series.current.map((result): LabResultView => {
        const { range, isConverted } = result;
        const view: LabResultView = { ...valueView(result), course };
        // The range is shown without a unit, so it must not stand beside a value in another one.
        if (range && !isConverted) {
          view.reading = undefined;
          view.course = { ...course, range: [range[0] ?? -Infinity, range[1] ?? Infinity] };
        }
        const previous = previousResult(series, result);
        if (previous === undefined || !isGapless(previous.fromMs, series.results)) return view;
        const isPlain = isSettledResult(previous, displayContext);
        return { ...view, previous: { ...valueView(previous), ...(isPlain && { status: '' }) } };
      });
    })
    .toSorted((a, b) => urgency(b) - urgency(a) || b.timeMs - a.timeMs || b.flags.length - a.flags.length);
}

/** The history of the measurements in one record. */
export interface TrendView {
  /** The LOINC code of a vital sign's plot; empty for anything else. */
  sign: string;
  /** Plots of the full history of each test that has more than one numeric result. */
  found: SeriesView[];
  /** Whether a plot's band is not the own range of each of its results. */
  hasOtherRanges?: boolean;
  /** The tests that have more than one result, with all of them as reported, newest first. */
  histories: { name: Phrase; results: LabValueView[] }[];
  isComplete: boolean;
}

/** Every result of the tests in one record. */
export async function getTrend(chart: ChartWithGaps, input: { record: string }): Promise<TrendView> {
  const opened = await recordById(chart, input.record);
  const [one, displayContext] = [[toSeriesRecord(opened)], await loadDisplayContext(chart, [opened])];
  const sign = seriesOf(one, displayContext)[0]?.sign.code ?? '';
  const anyOf = [...new Set(labResultSeries(one, displayContext).flatMap(({ keywords }) => keywords))];
  if (anyOf.length === 0) return { sign, found: [], histories: [], isComplete: true };

  const records = new Map([[input.record, opened]]);
  const load = async (query: RecordQuery): Promise<{ tests: LabResultSeries[][]; isComplete: boolean }> => {
    const found = await findAndOpenRecords(chart, query);
    for (const record of found.records) records.set(toHex(record.hit.recordId), record);
    const all = [...records.values()];
    await openVersions(chart, all);
    if (query.anyOf) {
      const { openRelatedResults } = await fetchedScript(import('../related-results.ts'));
      const results = all.filter((record) => parseRecordResource(record)?.resourceType === 'Observation');
      await openRelatedResults(chart, results);
    }
    const series = labResultSeries(all.map(toSeriesRecord), await loadDisplayContext(chart, all));
    const tests = [...Map.groupBy(series, ({ test }) => test).values()].filter((units) =>
      units.some(({ results }) => results.some(({ recordId }) => recordId === input.record)),
    );
    return { tests, isComplete: found.isComplete };
  };
  const first = await load({ anyOf });
  // Reports and specimens identify a result's organism or specimen. Without them, different tests would be
  // merged.
  const needsReports =
    isLabResult(one[0]?.resource) &&
    first.tests.some(
      (units) => resultsOf(units).length > 1 && units.some(({ isSelfContained }) => !isSelfContained),
    );
  const { tests, isComplete } = needsReports
    ? await load({ categories: ['laboratory'], isByPeople: true })
    : first;
  const nowMs = Date.now();
  return {
    sign,
    found: tests
      .flat()
      .map((series) => labResultPlot(series, nowMs))
      .filter(({ timesMs }) => timesMs.length > 1),
    hasOtherRanges: tests
      .flat()
      .some(
        ({ range, results }) =>
          bandOf({ range, results }) &&
          results.some((one) => one.borrowedRemark ?? String(one.range) !== String(range)),
      ),
    histories: tests
      .map((units) => ({ name: units[0]?.name ?? '', results: resultsOf(units) }))
      .filter(({ results }) => results.length > 1),
    isComplete: isComplete && first.isComplete && !chart.unavailable?.size,
  };
}

const resultsOf = (units: readonly LabResultSeries[]): LabValueView[] =>
  units.flatMap(({ results }) => results.map(valueView)).toSorted((a, b) => b.timeMs - a.timeMs);
