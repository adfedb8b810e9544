/** Summarises a device's sampled measurements, which a list shows together instead of as a row each. */
import { calendarDay, DAY_MS, wallClockMs } from '#base';
import {
  BLOOD_PRESSURE_PANEL,
  DIASTOLIC,
  extremesOf,
  seriesOf,
  SYSTOLIC,
  worstFlags,
  type Extreme,
  type RecordContext,
  type ResultFlag,
  type Series,
  type SeriesRecord,
} from '#client/clinical';

/** A record's readings on one of the reader's days. A gateway's record holds a day of UTC, which spans two elsewhere. */
export interface SampledRow {
  day: string;
  /** The LOINC code of its plot; the panel's for a blood pressure. */
  code: string;
  /** The number of readings that the plot takes from this record. */
  readings: number;
  /** The lowest and highest plausible value in the sign's own unit; for a blood pressure, of each part. */
  extremes: (readonly Extreme[])[];
  flags: ResultFlag[];
}

const PRESSURES = [SYSTOLIC, DIASTOLIC];

/**
 * The rows of these records by hex id, counted as the plot counts them. A record that does not belong to one
 * plot, such as one entered in error, has none, and is listed like any other. The list is empty if another record has all the readings.
 */
export function sampledRows(all: readonly SeriesRecord[], context: RecordContext): Map<string, SampledRow[]> {
  const plotted = seriesOf(all, context).flatMap((series) =>
    Array.from(
      Map.groupBy(series.readings, ({ recordId }) => recordId),
      ([id, readings]) => ({ ...series, id, readings }),
    ),
  );
  const byRecord = Map.groupBy(plotted, ({ id }) => id);
  const rows = new Map<string, SampledRow[]>();
  for (const record of all) {
    const shown = byRecord.get(record.recordId);
    const [code, other] = new Set(
      (shown ?? seriesOf([{ ...record, isAmended: false }], context)).map(codeOf),
    );
    if (code !== undefined && other === undefined) rows.set(record.recordId, rowsByDay(code, shown ?? []));
  }
  return rows;
}

const codeOf = ({ sign }: Series): string =>
  PRESSURES.includes(sign) ? BLOOD_PRESSURE_PANEL.code : sign.code;

function rowsByDay(code: string, series: readonly Series[]): SampledRow[] {
  const parts = series.flatMap((one) =>
    Array.from(
      Map.groupBy(one.readings, ({ timeMs }) => Math.floor(wallClockMs(timeMs) / DAY_MS)).values(),
      (readings) => ({ ...one, readings }),
    ),
  );
  return Array.from(
    Map.groupBy(parts, ({ readings }) => calendarDay(readings[0]?.timeMs ?? 0)),
    ([day, same]) => rowOf(day, code, same),
  );
}

function rowOf(day: string, code: string, series: readonly Series[]): SampledRow {
  const parts =
    code === BLOOD_PRESSURE_PANEL.code
      ? PRESSURES.map((part) => series.find(({ sign }) => sign === part)?.readings ?? [])
      : [series[0]?.readings ?? []];
  const plausible = parts.map((readings) => readings.filter(({ flags }) => !flags.includes('implausible')));
  return {
    day,
    code,
    readings: Math.max(...parts.map(({ length }) => length)),
    extremes: plausible.map((readings) => extremesOf(readings) ?? []),
    flags: worstFlags(plausible.flat().map(({ outside }) => outside)),
  };
}
