import { whenOf, type When } from '#base';
import { toSeriesRecord, type OpenedRecord } from '#client/sdk';
import {
  halfReadRange,
  inSeriesUnit,
  isSettledResult,
  joinPhrases,
  labResultTime,
  listedAtMs,
  listedResultSeries,
  previousResult,
  type LabResult,
  type LabResultSeries,
  type Phrase,
  type RecordContext,
  type ResultFlag,
  type UncheckedReason,
} from '#client/clinical';
import type { IsGapless } from './vitals.ts';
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
  /** 0 if it has no date. */
  when: When;
  flags: readonly ResultFlag[];
  unchecked?: UncheckedReason;
  /** Such as "preliminary", with the specimen and the comments; empty for a plain final result. */
  status: Phrase;
  /** The range as it was written, if one of its bounds could not be read. It is shown in place of the numbers. */
  writtenRange?: string | undefined;
}

/** A test's current result. */
export interface LabResultView extends LabValueView {
  /** The test: a key for it, its name, and the range that this result was judged by, of which an open side is infinite. */
  course: { code: string; name: Phrase; range?: [number, number] };
  /** Its `status` is empty unless it is preliminary, doubtful or converted. */
  previous?: LabValueView;
}

export const valueView = (result: LabResult): LabValueView => ({
  reading: plainReadingOf(result.resource),
  record: result.recordId,
  value: result.text,
  time: labResultTime(result),
  when: Number.isFinite(result.fromMs) ? whenOf(result.written, result.fromMs) : 0,
  flags: result.flags,
  ...(result.unchecked && { unchecked: result.unchecked }),
  status: joinPhrases([result.status, result.remarks]),
  writtenRange: halfReadRange(result.part),
});

/** A value beside others of its test, in their unit. */
export function comparableView(result: LabResult, unit: string, hasStatus = true): LabValueView {
  const view = valueView(result);
  const { value, reported } = inSeriesUnit(result, unit);
  return { ...view, value, status: joinPhrases([reported, hasStatus ? view.status : '']) };
}

/** The current results of every laboratory test in these records: urgent ones first, then the newest. */
export function labResultViews(
  records: readonly OpenedRecord[],
  displayContext: RecordContext,
  isGapless: IsGapless,
): LabResultView[] {
  const urgency = ({ flags }: LabResultView): number => Number(flags.includes('critical'));
  const viewOf = (result: LabResult, series: LabResultSeries): LabResultView => {
    const course = { code: `${series.test} ${series.unit}`, name: series.name };
    const { range, isConverted } = result;
    const view: LabResultView = { ...valueView(result), course };
    // The range is shown without a unit, so it must not stand beside a value in another one.
    if (range && !isConverted) {
      view.reading = undefined;
      view.course = { ...course, range: [range[0] ?? -Infinity, range[1] ?? Infinity] };
    }
    const previous = previousResult(series, result);
    if (previous === undefined || !isGapless(previous.fromMs, series.results)) return view;
    // An answer that stands beside a result in words has its own row, and is not a thing of the past.
    if (result.value === undefined && series.current.includes(previous)) return view;
    const isPlain = isSettledResult(previous, displayContext);
    if (isConverted) return { ...view, previous: { ...valueView(previous), ...(isPlain && { status: '' }) } };
    const earlier = comparableView(previous, series.unit, !isPlain);
    // It is in the reader's own unit only if the latest value is.
    return { ...view, previous: view.reading ? earlier : { ...earlier, reading: undefined } };
  };
  return listedResultSeries(records.map(toSeriesRecord), displayContext)
    .flatMap((series) =>
      series.current.map((result) => ({
        view: viewOf(result, series),
        atMs: listedAtMs(result, series.current, displayContext),
      })),
    )
    .toSorted(
      (a, b) =>
        urgency(b.view) - urgency(a.view) || b.atMs - a.atMs || b.view.flags.length - a.view.flags.length,
    )
    .map(({ view }) => view);
}
