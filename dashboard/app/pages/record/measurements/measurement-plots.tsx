import { GLUCOSE, hasReferenceRange, unitText, vitalSignOf, type VitalSign } from '#client/clinical';
import { useMemo } from 'preact/hooks';
import { Chips, Notice, Panel, Plot, type PlotSeries } from '../../../design/index.ts';
import type { SeriesView } from '../../../worker/record/measurements/series.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { language, t } from '../../../i18n/translate.ts';
import { displayScale, unitChoices } from './display-scale.ts';
import { isInOtherUnit } from './other-units.ts';
import { SummaryLine } from './summary-line.tsx';
import { ownUnits } from '../../../state/own-units.ts';
import { rememberUnits } from '../../../state/remember-units.ts';

/** Vital signs or laboratory tests, stacked on one time axis. */
export function MeasurementPlots({ found }: { found: readonly SeriesView[] }) {
  const series = useMemo(() => found.map(toPlotSeries), [found, language.value, ownUnits.value]);
  const doubted = found.reduce((sum, one) => sum + one.doubted, 0);
  const mixed = series.filter((_, i) => found[i]?.hasOtherPatient).map(({ label }) => label);
  const signs = found
    .flatMap(({ code }) => vitalSignOf(code) ?? [])
    .filter((sign) => unitChoices(sign).length > 1);
  if (found.length === 0) return null;
  return (
    <Panel>
      {mixed.length === 0 ? null : (
        <Notice tone="wait" title={t('record.series.other-patient')} text={listText(mixed)} />
      )}
      {signs.length === 0 ? null : (
        <div class="actions">
          {signs.map((sign) => (
            <UnitChips key={sign.code} sign={sign} />
          ))}
        </div>
      )}
      <Plot series={series} />
      {doubted === 0 ? null : <p class="soft small">{t('record.series.doubted', { count: doubted })}</p>}
    </Panel>
  );
}

const UnitChips = ({ sign }: { sign: VitalSign }) => (
  <Chips
    label={t('record.series.unit', { sign: measurementName(sign.code) })}
    choices={unitChoices(sign).map((value) => ({
      value,
      label: currentLocale().unit(unitText(value)),
      isLiteral: true,
    }))}
    value={ownUnits.value[sign.code] ?? sign.ucum}
    onChange={(unit) => rememberUnits({ [sign.code]: unit })}
  />
);

function inChosenUnit(plot: SeriesView): SeriesView {
  if (plot.code !== GLUCOSE.code && !isInOtherUnit(plot.code)) return plot;
  const { unit, convert: fromOwn } = displayScale(plot.code);
  // A newborn's weights arrive in grams.
  const convert = (value: number): number => fromOwn(plot.unit === 'g' ? value / 1000 : value);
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
