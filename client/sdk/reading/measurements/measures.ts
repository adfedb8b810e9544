/** The vital signs and tests in some opened records, and how far back the latest values of each reach. */
import { toHex } from '#crypto';
import {
  anyValueKeywords,
  BLOOD_PRESSURE_PANEL,
  currentSinceMs,
  DIASTOLIC,
  latestValues,
  listedResultSeries,
  MEASURED,
  previousResult,
  previousValue,
  seriesOf,
  seriesWithCode,
  SYSTOLIC,
  type LabResultSeries,
  type RecordContext,
  type Series,
} from '#client/clinical';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { toSeriesRecord } from './opened-measurements.ts';

/** A vital sign, or a test in one unit. Times are -Infinity where no such value is known. */
export interface Measure {
  readonly name: string;
  readonly kind: 'sign' | 'test';
  /** Keywords of which a record with this measure has at least one; none for a test without a standard code. */
  readonly keywords: readonly string[];
  /** Whether those keywords identify it. A culture, or a test on another specimen, shares its code with others. */
  readonly isIdentified: boolean;
  /** The time of the newest valid value, or the start of the days whose other answers stand beside it. */
  readonly newestMs: number;
  /** The time of the previous value. No older record can change what is shown. */
  readonly previousMs: number;
  /** The hex ids of the records from `previousMs` on. */
  readonly records: readonly string[];
}

const SIGNS = [
  { code: BLOOD_PRESSURE_PANEL.code, parts: [SYSTOLIC, DIASTOLIC] },
  ...MEASURED.flatMap((sign) =>
    sign === SYSTOLIC || sign === DIASTOLIC ? [] : { code: sign.code, parts: [sign] },
  ),
];

/** Every vital sign, and every test that these records have. */
export function measuresOf(records: readonly OpenedRecord[], context: RecordContext): Measure[] {
  const all = records.map(toSeriesRecord);
  const series = seriesOf(all, context);
  const tags = new Map(records.map(({ hit, keywords }) => [toHex(hit.recordId), keywords]));
  const tests = listedResultSeries(all, context);
  return [
    ...SIGNS.map(({ code, parts }) => ({
      ...signMeasure(seriesWithCode(series, code), context),
      name: code,
      keywords: parts.flatMap(anyValueKeywords),
    })),
    ...tests.map((test) => {
      const own = new Set(
        test.results.flatMap(({ recordId }) => tags.get(recordId) ?? []).map(({ keyword }) => keyword),
      );
      // A row for the odd reading of a vital sign must not send the reader through all the others with its code.
      const keywords = test.isApart
        ? []
        : test.keywords.filter((one) => one.startsWith('loinc:') && own.has(one));
      return { ...testMeasure(test, context), keywords };
    }),
  ];
}

function signMeasure(
  series: readonly Series[],
  { nowMs }: RecordContext,
): Omit<Measure, 'name' | 'keywords'> {
  const [newest] = latestValues(series, nowMs);
  const previousMs = (newest && previousValue(series, newest)?.timeMs) ?? -Infinity;
  const readings = series.flatMap((one) => one.readings).filter(({ timeMs }) => timeMs >= previousMs);
  return {
    kind: 'sign',
    isIdentified: true,
    newestMs: newest?.timeMs ?? -Infinity,
    previousMs,
    records: [...new Set(readings.map(({ recordId }) => recordId))],
  };
}

function testMeasure(series: LabResultSeries, context: RecordContext): Omit<Measure, 'keywords'> {
  const { test, unit, name, results, current, isSelfContained } = series;
  const dated = current.filter(({ fromMs }) => Number.isFinite(fromMs));
  // A preliminary result is shown with the last final one, however old that is.
  const newestMs = currentSinceMs(dated, context);
  const previousMs = dated.reduce(
    (oldest, one) => Math.min(oldest, previousResult(series, one)?.fromMs ?? -Infinity),
    newestMs,
  );
  const needed = results.filter(({ toMs }) => toMs >= previousMs);
  return {
    name: `${test} ${unit}`,
    kind: 'test',
    isIdentified:
      !Array.isArray(name) && (isSelfContained || results.every(({ value }) => value !== undefined)),
    newestMs,
    previousMs,
    records: [...new Set(needed.map(({ recordId }) => recordId))],
  };
}
