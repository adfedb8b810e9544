import { DAY_MS } from '#base';
import {
  GLUCOSE,
  hasReferenceRange,
  unitText,
  type UrgentRange,
  vitalSignOf,
  type VitalSign,
} from '#client/clinical';
import { useMemo } from 'preact/hooks';
import { Chips, Notice, Panel } from '../../../design/index.ts';
import { Plot } from '../../../design/plot/plot.tsx';
import { measuredText, sharedSpan, type PlotSeries } from '../../../design/plot/plot-series.ts';
import { navigate } from '../../../router/location.ts';
import { useCall } from '../../../state/use-call.ts';
import type { SeriesView } from '../../../worker/record/measurements/series.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { language, t } from '../../../i18n/translate.ts';
import type { ChartLocation } from '../chart-location.ts';
import { KeyInformationSections } from '../key-information.tsx';
import { medicineEventsOf } from './medicine-marks.tsx';
import { displayScale, unitChoices } from './display-scale.ts';
import { isInOtherUnit } from './other-units.ts';
import { SummaryLine } from './summary-line.tsx';
import { ownUnits } from '../../../state/own-units.ts';
import { rememberUnits } from '../../../state/remember-units.ts';

/** Tests are repeated irregularly, so their line breaks only where a yearly one was missed. */
const TEST_GAP_MS_MIN = 1.5 * 366 * DAY_MS;

interface MeasurementPlotsProps {
  found: readonly SeriesView[];
  chart: ChartLocation;
  /** The time of the value that the page is about. */
  focusMs?: number | undefined;
  /** Opens the earlier versions of medicines, so that every change of dose is marked. */
  withVersions?: boolean;
}

/** Vital signs or laboratory tests, stacked on one time axis with the changes of medicines. The current ones follow. */
export function MeasurementPlots(props: MeasurementPlotsProps) {
  return props.found.length === 0 ? null : <Plots {...props} />;
}

function Plots({ found, chart: { chartRef, base }, focusMs, withVersions = false }: MeasurementPlotsProps) {
  const series = useMemo(
    () => found.map((plot) => toPlotSeries(plot, base)),
    [found, base, language.value, ownUnits.value],
  );
  const [firstMs] = sharedSpan(series);
  // A whole day keeps the call's input the same while the period moves with the clock.
  const fromMs = new Date(firstMs).setHours(0, 0, 0, 0);
  const state = useCall('record.getPlottedMedicines', { ...chartRef, fromMs, withVersions });
  const medicines = state.kind === 'ready' ? state.value : undefined;
  const doubted = found.reduce((sum, one) => sum + one.doubted, 0);
  const mixed = series.filter((_, i) => found[i]?.hasOtherPatient).map(({ label }) => label);
  const signs = found
    .flatMap(({ code }) => vitalSignOf(code) ?? [])
    .filter((sign) => unitChoices(sign).length > 1);
  return (
    <>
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
        <Plot
          series={series}
          events={medicineEventsOf(medicines?.marks ?? [], firstMs, base)}
          focusMs={focusMs}
          onFollow={navigate}
        />
        {state.kind === 'failed' || medicines?.isPartial ? (
          <p class="soft small">{t('record.marks.partial')}</p>
        ) : null}
        {doubted === 0 ? null : <p class="soft small">{t('record.series.doubted', { count: doubted })}</p>}
      </Panel>
      {medicines && <KeyInformationSections sections={medicines.sections} gap={medicines.gap} base={base} />}
    </>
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
  const lines = plot.lines.map(({ usual, limits, values, ...line }): SeriesView['lines'][number] => ({
    ...line,
    usual: usual && [convert(usual[0]), convert(usual[1])],
    ...(limits && {
      limits: {
        low: limits.low === null ? null : convert(limits.low),
        high: limits.high === null ? null : convert(limits.high),
      },
    }),
    values: values.map(convert),
  }));
  return { ...plot, unit, lines };
}

function toPlotSeries(plot: SeriesView, base: string): PlotSeries {
  const { code, name, unit, spanMs, timesMs, dates, lines } = inChosenUnit(plot);
  const label = name === null ? measurementName(code) : formatPhrase(name);
  return {
    spanMs,
    timesMs,
    dates,
    unit: currentLocale().unit(unit),
    label,
    summary: <SummaryLine plot={plot} />,
    ...(name === null ? {} : { gapMsMin: TEST_GAP_MS_MIN }),
    lines: lines.map((line) => ({
      label: name === null ? measurementName(line.code) : label,
      values: line.values,
      bounds: line.bounds,
      levels: line.levels,
      ...(line.limits && { note: limitsText({ unit, ...line.limits }) }),
      links: linksOf(line.records, base),
      ...(line.isEntered === null ? {} : { isEntered: line.isEntered }),
      ...(line.usual === null || !hasReferenceRange(line.code)
        ? {}
        : { reference: { low: line.usual[0], high: line.usual[1] } }),
    })),
  };
}

function limitsText({ low, high, unit }: UrgentRange & { unit: string }): string {
  const sides = Object.entries({ low, high }).flatMap(([side, limit]) =>
    limit === null
      ? []
      : t(side === 'low' ? 'record.plot.limits.low' : 'record.plot.limits.high', {
          value: measuredText(limit),
          unit: currentLocale().unit(unit),
        }),
  );
  return sides.length === 0
    ? t('record.plot.limits.none')
    : t('record.plot.limits', { limits: listText(sides) });
}

function linksOf({ ids, indexes }: SeriesView['lines'][number]['records'], base: string): string[] {
  const links = ids.map((id) => id && `${base}/records/${id}`);
  return Array.from(indexes, (i) => links[i] ?? '');
}
