import type { OpenedRecord } from '#client/sdk';
import {
  labResultSeries,
  seriesOf,
  type Phrase,
  type RecordContext,
  type ResultFlag,
} from '#client/clinical';
import { toSeriesRecord } from './vitals.ts';
import { labResultPlot, type SeriesView } from './series.ts';
import { findAndOpenRecords, recordById } from '../find-and-open.ts';
import { loadDisplayContext } from '../key-information.ts';
import type { ChartAccess } from '../chart-access.ts';

/** The newest result of a test, and those before it. */
export interface LabResultView {
  /** Where it stands, in hex. */
  record: string;
  /** With its unit, as the laboratory wrote it. */
  value: Phrase;
  time: Phrase;
  flags: readonly ResultFlag[];
  course: SeriesView;
}

/** Every test of these records by its newest result, the newest first. */
export function labResultViews(
  records: readonly OpenedRecord[],
  displayContext: RecordContext,
): LabResultView[] {
  const nowMs = Date.now();
  return labResultSeries(records.map(toSeriesRecord), displayContext)
    .flatMap((series) => {
      const newest = series.readings.at(-1);
      return newest === undefined ? [] : [{ series, newest }];
    })
    .toSorted((a, b) => b.newest.timeMs - a.newest.timeMs)
    .map(({ series, newest }) => ({
      record: newest.recordId,
      value: newest.text,
      time: { date: newest.written },
      flags: newest.outside,
      course: labResultPlot(series, nowMs),
    }));
}

/** What one measurement is part of. */
export interface TrendView {
  /** LOINC code under which the curve of a vital sign is; empty for what is none. */
  sign: string;
  /** Tests of a laboratory that were measured more than once, over the whole life. */
  found: SeriesView[];
  isComplete: boolean;
}

/** Every result of the tests that stand in one record. */
export async function getTrend(chart: ChartAccess, input: { record: string }): Promise<TrendView> {
  const opened = await recordById(chart, input.record);
  const [one, displayContext] = [[toSeriesRecord(opened)], await loadDisplayContext(chart, [opened])];
  const [sign] = seriesOf(one, displayContext);
  const tests = labResultSeries(one, displayContext);
  const view = { sign: sign?.sign.code ?? '', found: [], isComplete: true };
  if (tests.length === 0) return view;
  const anyOf = [...new Set(tests.map(({ keyword }) => keyword))];
  const found = await findAndOpenRecords(chart, { anyOf });
  const keys = new Set(tests.map(({ key }) => key));
  const all = labResultSeries(
    found.records.map(toSeriesRecord),
    await loadDisplayContext(chart, found.records),
  );
  const repeated = all.filter(({ key, readings }) => keys.has(key) && readings.length > 1);
  const nowMs = Date.now();
  return { ...view, found: repeated.map((test) => labResultPlot(test, nowMs)), isComplete: found.isComplete };
}
