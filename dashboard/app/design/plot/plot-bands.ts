import { DAY_MS } from '#base';
import { sharedSpan, type PlotLine, type PlotSeries, type Span } from './plot-series.ts';

/** Maximum points drawn individually; more would merge into a solid block. */
const POINTS_MAX = 400;
/** Spans of up to this many days show every point. */
const CLOSE_DAYS = 3;
/** Spans longer than this many days are aggregated by week. */
const DAYS_MAX = 100;

/** What one point of a plot represents. */
export type PlotResolution = 'each' | 'day' | 'week';

export function plotResolution({ timesMs }: Pick<PlotSeries, 'timesMs'>): PlotResolution {
  const days = ((timesMs.at(-1) ?? 0) - (timesMs[0] ?? 0)) / DAY_MS;
  if (timesMs.length <= POINTS_MAX || days <= CLOSE_DAYS) return 'each';
  return days <= DAYS_MAX ? 'day' : 'week';
}

/** Aggregates a long series into bands: the median, minimum and maximum of each day or week. */
export function aggregateIntoBands(series: PlotSeries): PlotSeries & { gapMs?: number } {
  const resolution = plotResolution(series);
  if (resolution === 'each') return series;
  const buckets: { atMs: number; from: number; to: number }[] = [];
  for (const [i, timeMs] of series.timesMs.entries()) {
    const atMs = bandMidpointMs(timeMs, resolution);
    const open = buckets.at(-1);
    if (open?.atMs === atMs) open.to = i + 1;
    else buckets.push({ atMs, from: i, to: i + 1 });
  }
  // The middle of the first or last band may lie off the axis.
  const [fromMs, toMs] = sharedSpan([series]);
  return {
    ...series,
    // A day or a week without readings is a gap.
    gapMs: Math.max(series.gapMsMin ?? 0, (resolution === 'day' ? 1.5 : 10.5) * DAY_MS),
    timesMs: buckets.map(({ atMs }) => Math.min(toMs, Math.max(fromMs, atMs))),
    dates: [],
    lines: series.lines.map((line) => bandOf(line, buckets)),
  };
}

function bandOf(whole: PlotLine, buckets: readonly { from: number; to: number }[]): PlotLine {
  const { isEntered: _, bounds: __, levels: ___, links: ____, ...line } = whole;
  const sorted = buckets.map(({ from, to }) =>
    Array.from(line.values.slice(from, to))
      .filter((value) => !Number.isNaN(value))
      .toSorted((a, b) => a - b),
  );
  return {
    ...line,
    values: sorted.map(median),
    lows: sorted.map((all) => all[0] ?? Number.NaN),
    highs: sorted.map((all) => all.at(-1) ?? Number.NaN),
  };
}

function median(sorted: readonly number[]): number {
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2;
}

/** Local noon of the day, or of the Thursday of its week. */
function bandMidpointMs(atMs: number, resolution: 'day' | 'week'): number {
  const date = new Date(atMs);
  date.setHours(12, 0, 0, 0);
  if (resolution === 'week') date.setDate(date.getDate() - ((date.getDay() + 6) % 7) + 3);
  return date.getTime();
}

/** The part of a series within a span of time, which may be empty. */
export function zoomSeries(series: PlotSeries, [fromMs, toMs]: Span): PlotSeries {
  const { timesMs, lines } = series;
  const from = timesMs.findLastIndex((at) => at < fromMs) + 1;
  const to = timesMs.findLastIndex((at) => at <= toMs) + 1;
  return {
    ...series,
    spanMs: [fromMs, toMs],
    timesMs: timesMs.slice(from, to),
    dates: series.dates.slice(from, to),
    lines: lines.map(({ isEntered, bounds, levels, links, ...line }) => ({
      ...line,
      values: line.values.slice(from, to),
      ...(isEntered === undefined ? {} : { isEntered: isEntered.slice(from, to) }),
      ...(levels === undefined ? {} : { levels: levels.slice(from, to) }),
      ...(links === undefined ? {} : { links: links.slice(from, to) }),
      ...(bounds === undefined ? {} : { bounds: bounds.slice(from, to) }),
    })),
  };
}
