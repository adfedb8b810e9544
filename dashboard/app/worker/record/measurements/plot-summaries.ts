import { isTaken, STEPS, summariseSeries, type Series } from '#client/clinical';
import type { SeriesView } from './series.ts';

/** Adds the summary of its period to each line of a plot. A mean of step counts would mean nothing. */
export function withSummaries(plot: SeriesView, all: readonly Series[]): SeriesView {
  const [fromMs, toMs] = plot.spanMs;
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const summaries = plot.lines.map(({ code }) => {
    const series = all.find(({ sign }) => sign.code === code);
    if (series === undefined || series.sign === STEPS) return undefined;
    const readings = series.readings.filter(({ timeMs }) => timeMs >= fromMs && isTaken(timeMs, toMs));
    return summariseSeries({ ...series, readings }, timeZone);
  });
  return { ...plot, summaries };
}
