import type { OpenedRecord } from '#client/sdk';
import { resultsOf, seriesOf } from '#client/clinical';
import type { Flag, Phrase, RecordContext } from '#client/clinical';
import type { WorkerContext } from '../../rpc/context.ts';
import { seriesRecord } from './vitals.ts';
import { plotOfResult } from './series.ts';
import type { SeriesView } from './series.ts';
import { recordById, recordsOf } from '../find-and-open.ts';
import { groundFor } from '../key-information.ts';
import { readerFor } from '../resolve-access.ts';
import type { RecordPlace } from '../resolve-access.ts';

/** The newest result of a test, and those before it. */
export interface ResultView {
  /** Where it stands, in hex. */
  record: string;
  /** With its unit, as the laboratory wrote it. */
  value: Phrase;
  time: Phrase;
  flags: readonly Flag[];
  course: SeriesView;
}

/** Every test of these records by its newest result, the newest first. */
export function resultViews(records: readonly OpenedRecord[], ground: RecordContext): ResultView[] {
  const nowMs = Date.now();
  return resultsOf(records.map(seriesRecord), ground)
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
      course: plotOfResult(series, nowMs),
    }));
}

/** What one measurement is part of. */
export interface CourseView {
  /** LOINC code under which the curve of a vital sign is; empty for what is none. */
  sign: string;
  /** Tests of a laboratory that were measured more than once, over the whole life. */
  found: SeriesView[];
  isComplete: boolean;
}

/** Every result of the tests that stand in one record. */
export async function courseOf(context: WorkerContext, input: RecordPlace): Promise<CourseView> {
  const self = await readerFor(context, input);
  const opened = await recordById(self, input.record);
  const [one, ground] = [[seriesRecord(opened)], await groundFor(self, [opened])];
  const [sign] = seriesOf(one, ground);
  const tests = resultsOf(one, ground);
  const view = { sign: sign?.sign.code ?? '', found: [], isComplete: true };
  if (tests.length === 0) return view;
  const anyOf = [...new Set(tests.map(({ keyword }) => keyword))];
  const found = await recordsOf(self, { anyOf });
  const keys = new Set(tests.map(({ key }) => key));
  const all = resultsOf(found.records.map(seriesRecord), await groundFor(self, found.records));
  const repeated = all.filter(({ key, readings }) => keys.has(key) && readings.length > 1);
  const nowMs = Date.now();
  return { ...view, found: repeated.map((test) => plotOfResult(test, nowMs)), isComplete: found.isComplete };
}
