import { hasReferenceRange } from '#client/clinical';
import { useMemo } from 'preact/hooks';
import { Notice, Panel, Plot, type PlotSeries } from '../../../design/index.ts';
import type { SeriesView } from '../../../worker/record/measurements/series.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { language, t } from '../../../i18n/translate.ts';

/** Vital signs or laboratory tests, stacked on one time axis. */
export function MeasurementPlots({ found }: { found: readonly SeriesView[] }) {
  const series = useMemo(() => found.map(toPlotSeries), [found, language.value]);
  const doubted = found.reduce((sum, one) => sum + one.doubted, 0);
  const mixed = series.filter((_, i) => found[i]?.hasOtherPatient).map(({ label }) => label);
  if (found.length === 0) return null;
  return (
    <Panel>
      {mixed.length === 0 ? null : (
        <Notice tone="wait" title={t('record.series.other-patient')} text={listText(mixed)} />
      )}
      <Plot series={series} />
      {doubted === 0 ? null : <p class="soft small">{t('record.series.doubted', { count: doubted })}</p>}
    </Panel>
  );
}

function toPlotSeries({ code, name, unit, spanMs, timesMs, lines }: SeriesView): PlotSeries {
  const label = name === null ? measurementName(code) : formatPhrase(name);
  return {
    spanMs,
    timesMs,
    unit: currentLocale().unit(unit),
    label,
    // Laboratory results are sporadic, so the line is drawn across gaps.
    ...(name === null ? {} : { gapMs: Infinity, isByDay: true }),
    lines: lines.map((line) => ({
      label: name === null ? measurementName(line.code) : label,
      values: line.values,
      bounds: line.bounds,
      levels: line.levels,
      ...(line.isEntered === null ? {} : { isEntered: line.isEntered }),
      ...(line.usual === null || !hasReferenceRange(line.code)
        ? {}
        : { reference: { low: line.usual[0], high: line.usual[1] } }),
    })),
  };
}
