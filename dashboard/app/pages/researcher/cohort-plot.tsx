import { localStartMs, type CalendarDate } from '#base';
import { useMemo, useState } from 'preact/hooks';
import { SelectField } from '../../design/index.ts';
import { Plot } from '../../design/plot/plot.tsx';
import { withUnit, type PlotSeries } from '../../design/plot/plot-series.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { measureText } from './cohort.tsx';

type Trend = OutputOf<'researcher.exportStudy'>['trends'][number];

/** Plots one measure of the cohort over time. It starts with the one that the study's title names, if there is one. */
export function CohortPlot({ trends, title }: { trends: readonly Trend[]; title: string }) {
  const isInTitle = ({ name }: Trend): boolean => name !== '' && wordsOf(title).includes(wordsOf(name));
  const [chosen, setChosen] = useState(String(Math.max(0, trends.findIndex(isInTitle))));
  const trend = trends[Number(chosen)];
  const series = useMemo(() => (trend === undefined ? [] : [seriesOf(trend)]), [trend]);
  if (trend === undefined) return null;
  return (
    <div>
      <SelectField
        name="measure"
        label={t('researcher.plot')}
        hint={`${t(`researcher.plot.${trend.interval}`)} ${participantsText(trend)}`}
        value={chosen}
        onChange={setChosen}
        options={trends.map(({ code, name, unit }, i) => ({
          value: String(i),
          label: withUnit(measureText(code, name), currentLocale().unit(unit)),
        }))}
      />
      <Plot series={series} />
    </div>
  );
}

const wordsOf = (text: string): string =>
  ` ${text
    .toLowerCase()
    .replaceAll(/[^\p{L}\d]+/gu, ' ')
    .trim()} `;

function seriesOf({ code, name, unit, interval, points }: Trend): PlotSeries {
  // A study counts its days and months in UTC.
  const dates = points.map(
    ({ timeMs }) => new Date(timeMs).toISOString().slice(0, interval === 'day' ? 10 : 7) as CalendarDate,
  );
  const label = measureText(code, name);
  return {
    label,
    unit: currentLocale().unit(unit),
    dates,
    timesMs: dates.map(localStartMs),
    lines: [{ label, values: points.map(({ mean }) => mean) }],
  };
}

/** A mean can jump only because fewer people are behind it, so the reader is told whether their number varies. */
function participantsText({ points }: Trend): string {
  const counts = [...new Set(points.map(({ count }) => count))];
  const [fewest, most] = [Math.min(...counts), Math.max(...counts)];
  return t(fewest === most ? 'researcher.plot.people' : 'researcher.plot.people.range', { fewest, most });
}
