import type { ComponentChildren } from 'preact';
import { DAY_MS, type CalendarDate, type When } from '#base';
import { gapThresholdMs } from '#client/clinical';
import { numberText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';

/** A time range in Unix milliseconds. */
export type Span = readonly [fromMs: number, toMs: number];

export const LEVEL_URGENT = 2;

type Numbers = Float64Array | readonly number[];

/** One quantity: a value for each time of the plot, NaN where there is none. */
export interface PlotLine {
  label: string;
  values: Numbers;
  /** The minimum and maximum of the day or week that each value represents. */
  lows?: Numbers;
  highs?: Numbers;
  /** 1 for values that were entered by hand; absent if all are of one kind. */
  isEntered?: Uint8Array | readonly number[];
  /** -1 or 1 where the true value lies below or above the plotted one; absent if there is no such value. */
  bounds?: Int8Array | readonly number[];
  /** 1 where a value is out of range, and `LEVEL_URGENT` where it is urgent. */
  levels?: Uint8Array | readonly number[];
  /** The address of each value's entry. */
  links?: readonly string[];
  /** The reference range; an open side is infinite. */
  reference?: { low: number; high: number };
  /** Follows the reference range in the caption. */
  note?: string;
}

/** Quantities measured together over time: usually one, or systolic and diastolic pressure. */
export interface PlotSeries {
  /** The positions on the time axis in Unix milliseconds, ascending. Use `plotTime` for a text. */
  timesMs: Numbers;
  /** The date of each value that has no time of day. It may be empty if all have one. */
  dates: readonly (CalendarDate | undefined)[];
  lines: readonly PlotLine[];
  /** The display form of the UCUM unit. */
  unit: string;
  label: string;
  /** The axis range in Unix milliseconds. It is the requested period, however little data was found. */
  spanMs?: Span;
  /** No line is drawn over a gap, which is longer than both this and four times the typical interval. */
  gapMsMin?: number;
  /** Describes the whole period below the last line, and is hidden while the plot is zoomed. */
  summary?: ComponentChildren;
}

/** Something that may explain a change in the values, such as a new dose. It is drawn as a numbered line. */
export interface PlotEvent {
  timeMs: number;
  description: ComponentChildren;
}

/** When the value at an index was measured. */
export const plotTime = ({ timesMs, dates }: PlotSeries, i: number): When => dates[i] ?? timesMs[i] ?? 0;

/** The columns of a line, in the order in which they are drawn. */
export const plotColumns = ({ values, lows, highs, isEntered }: PlotLine): Numbers[] => [
  ...(lows === undefined || highs === undefined ? [] : [lows, highs]),
  values,
  ...(isEntered?.includes(1) === true
    ? [Array.from(values, (value, i) => (isEntered[i] === 1 ? value : Number.NaN))]
    : []),
];

/** Returns all columns with an empty row inserted in every gap. Times are in seconds, as uPlot expects. */
export function withGaps({ timesMs, lines, gapMsMin = 0, gapMs }: PlotSeries & { gapMs?: number }): {
  times: number[];
  columns: (number | null)[][];
} {
  const widest = gapMs ?? Math.max(gapMsMin, gapThresholdMs(timesMs));
  const given = lines.flatMap(plotColumns);
  const times: number[] = [];
  const columns: (number | null)[][] = given.map(() => []);
  for (let i = 0; i < timesMs.length; i++) {
    const at = timesMs[i] ?? 0;
    const before = timesMs[i - 1];
    if (before !== undefined && at - before > widest) {
      times.push((before + 1) / 1000);
      for (const column of columns) column.push(null);
    }
    times.push(at / 1000);
    for (const [c, column] of columns.entries()) {
      const value = given[c]?.[i] ?? Number.NaN;
      column.push(Number.isNaN(value) ? null : value);
    }
  }
  return { times, columns };
}

/** Minimum length of the time axis, so that a single value is shown on an axis of one day. */
const SPAN_MIN_MS = DAY_MS;

/** The shared time axis of several plots, covering all requested periods and every value. */
export function sharedSpan(all: readonly Pick<PlotSeries, 'timesMs' | 'spanMs'>[]): Span {
  const ends = all
    .flatMap(({ timesMs, spanMs = [] }) => [...spanMs, timesMs[0], timesMs.at(-1)])
    .filter((end) => end !== undefined);
  const [fromMs, toMs] = [Math.min(...ends), Math.max(...ends)];
  return [fromMs < toMs ? fromMs : toMs - SPAN_MIN_MS, toMs];
}

/** The index of the value that is nearest to a time; undefined if there is none. */
export function nearestValue(timesMs: Numbers, values: Numbers, atMs: number): number | undefined {
  const before = timesMs.findLastIndex((timeMs, i) => timeMs <= atMs && !Number.isNaN(values[i]));
  const after = timesMs.findIndex((timeMs, i) => timeMs > atMs && !Number.isNaN(values[i]));
  if (before < 0 || after < 0) return before < 0 && after < 0 ? undefined : Math.max(before, after);
  return atMs - (timesMs[before] ?? 0) <= (timesMs[after] ?? 0) - atMs ? before : after;
}

/**
 * Formats to four significant digits, so that a troponin of 0.004 is not shown as 0 and converted values stay
 * short.
 */
export const measuredText = (value: number): string =>
  Math.abs(value) >= 1000 ? numberText(value, 0) : numberText(Number(value.toPrecision(4)), 8);

/** `4–5.6`, or the single bound of an open range, whose other side is infinite. */
export function rangeText([low, high]: readonly [number, number]): string {
  if (low === -Infinity) return `≤ ${measuredText(high)}`;
  return high === Infinity ? `≥ ${measuredText(low)}` : `${measuredText(low)}–${measuredText(high)}`;
}

export const withUnit = (label: string, unit: string): string =>
  unit === '' ? label : listText([label, `(${unit})`], ' ');
