import { DAY_MS } from '#base';
import { STEPS, summariseSeries, type Series } from '#client/clinical';
import type { SeriesView } from './series.ts';

/** Adds the summary of its period to each line of a plot. A mean of step counts would mean nothing. */
export function withSummaries(plot: SeriesView, all: readonly Series[]): SeriesView {
  const [fromMs, toMs] = plot.spanMs;
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  const summaries = plot.lines.map(({ code }) => {
    const series = all.find(({ sign }) => sign.code === code);
    if (series === undefined || series.sign === STEPS) return undefined;
    // As for the latest values, a reading more than a day ahead comes from a wrong clock.
    const readings = series.readings.filter(({ timeMs }) => timeMs >= fromMs && timeMs <= toMs + DAY_MS);
    return summariseSeries({ ...series, readings }, timeZone);
  });
  return { ...plot, summaries };
}
