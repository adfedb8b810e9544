import { GLUCOSE, hasReferenceRange } from '#client/clinical';
import { useMemo } from 'preact/hooks';
import { Chips, Notice, Panel, Plot, type PlotSeries } from '../../../design/index.ts';
import type { SeriesView } from '../../../worker/record/measurements/series.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { language, t } from '../../../i18n/translate.ts';
import { chooseGlucoseUnit, displayScale, GLUCOSE_UNITS, glucoseUnit } from './display-scale.ts';
import { SummaryLine } from './summary-line.tsx';

/** Vital signs or laboratory tests, stacked on one time axis. */
export function MeasurementPlots({ found }: { found: readonly SeriesView[] }) {
  const series = useMemo(() => found.map(toPlotSeries), [found, language.value, glucoseUnit.value]);
  const doubted = found.reduce((sum, one) => sum + one.doubted, 0);
  const mixed = series.filter((_, i) => found[i]?.hasOtherPatient).map(({ label }) => label);
  if (found.length === 0) return null;
  return (
    <Panel>
      {mixed.length === 0 ? null : (
        <Notice tone="wait" title={t('record.series.other-patient')} text={listText(mixed)} />
      )}
      {found.some(isGlucose) ? (
        <Chips
          label={t('record.series.glucose-unit')}
          choices={GLUCOSE_UNITS.map((value) => ({
            value,
            label: currentLocale().unit(value),
            isLiteral: true,
          }))}
          value={glucoseUnit.value}
          onChange={chooseGlucoseUnit}
        />
      ) : null}
      <Plot series={series} />
      {doubted === 0 ? null : <p class="soft small">{t('record.series.doubted', { count: doubted })}</p>}
    </Panel>
  );
}

const isGlucose = ({ code }: SeriesView): boolean => code === GLUCOSE.code;

function inChosenUnit(plot: SeriesView): SeriesView {
  if (!isGlucose(plot)) return plot;
  const { unit, convert } = displayScale(plot.code);
  const lines = plot.lines.map(({ usual, values, ...line }): SeriesView['lines'][number] => ({
    ...line,
    usual: usual && [convert(usual[0]), convert(usual[1])],
    values: values.map(convert),
  }));
  return { ...plot, unit, lines };
}

function toPlotSeries(plot: SeriesView): PlotSeries {
  const { code, name, unit, spanMs, timesMs, lines } = inChosenUnit(plot);
  const label = name === null ? measurementName(code) : formatPhrase(name);
  return {
    spanMs,
    timesMs,
    unit: currentLocale().unit(unit),
    label,
    summary: <SummaryLine plot={plot} />,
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
