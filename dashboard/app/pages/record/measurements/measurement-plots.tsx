import type { ComponentChildren } from 'preact';
import {
  EmptyState,
  GapNotice,
  PageLayout,
  Panel,
  PatientBanner,
  Plot,
  ProofStatus,
  SelectField,
} from '../../../design/index.ts';
import type { SeriesPage, SeriesView } from '../../../worker/record/measurements/series.ts';
import { hasReferenceRange, measurementName } from '../../../i18n/clinical-names.ts';
import { numberText } from '../../../i18n/format.ts';
import { formatPhrase } from '../../../i18n/format-phrase.ts';
import { currentLocale } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';

/** Months back; 0 for a whole life. */
const SPANS = ['1', '3', '12', '36', '0'] as const;
export type PlotPeriod = (typeof SPANS)[number];
export const DEFAULT_PLOT_PERIOD: PlotPeriod = '3';

const PRESSURES = ['8480-6', '8462-4'];

/** The page of one sign, or of all, whoever reads it. */
export function MeasurementsPage(props: {
  code: string;
  period: PlotPeriod;
  onPeriod: (period: PlotPeriod) => void;
  children: ComponentChildren;
}) {
  const { code, period } = props;
  const title = measurementName(PRESSURES.includes(code) ? '85354-9' : code);
  return (
    <PageLayout title={code === 'all' ? t('record.series.all') : title} isWide>
      <div class="narrow">
        <SelectField
          name="span"
          label={t('record.series.span')}
          value={period}
          onChange={props.onPeriod}
          options={SPANS.map((value) => ({
            value,
            label:
              value === '0' ? t('record.series.whole') : t('record.series.months', { count: Number(value) }),
          }))}
        />
      </div>
      {props.children}
    </PageLayout>
  );
}

/** Everything that was found, under whose it is; `children` stand where there is nothing. */
export function MeasurementResults({ page, children }: { page: SeriesPage; children?: ComponentChildren }) {
  const { banner, found, proof, isComplete } = page;
  // A share may leave out the months that were asked for.
  const none = banner.gap === 'unshared' ? 'record.list.unshared' : 'record.series.empty';
  return (
    <>
      <PatientBanner banner={banner} />
      <GapNotice proof={proof} />
      {found.length === 0 ? (
        <EmptyState title={t(isComplete ? none : 'record.list.unknown')}>{children}</EmptyState>
      ) : null}
      <MeasurementPlots found={found} />
      <ProofStatus {...proof} />
    </>
  );
}

/** Several are lower, so that they can be compared. */
export function MeasurementPlots({ found }: { found: readonly SeriesView[] }) {
  if (found.length === 0) return null;
  return (
    <>
      {found.map((one) => (
        <OnePlot
          key={one.code}
          one={one}
          height={found.length === 1 ? 260 : one.lines.length > 1 ? 210 : 150}
        />
      ))}
      <p class="soft small">
        {found.some(({ name }) => name === null) ? t('record.plot.gap') : null}{' '}
        {found.some(({ name, lines }) => name === null && lines.some(({ code }) => hasReferenceRange(code)))
          ? t('record.series.usual')
          : null}{' '}
        {found.some(({ name, lines }) => name !== null && lines.some(({ usual }) => usual !== null))
          ? t('record.series.laboratory')
          : null}
      </p>
    </>
  );
}

function OnePlot({ one, height }: { one: SeriesView; height: number }) {
  const { code, name, unit, spanMs, timesMs, lines, sensed, entered, doubted } = one;
  const title = name === null ? measurementName(code) : formatPhrase(name);
  return (
    <Panel title={title}>
      <Plot
        series={{
          spanMs,
          timesMs,
          unit: currentLocale().unit(unit),
          label: title,
          // Laboratories measure now and then: the line goes on between their results.
          ...(name === null ? {} : { gapMs: Infinity, isByDay: true }),
          lines: lines.map((line) => ({
            label: name === null ? measurementName(line.code) : title,
            values: line.values,
            bounds: line.bounds,
            ...(line.isEntered === null ? {} : { isEntered: line.isEntered }),
            ...(line.usual === null || !hasReferenceRange(line.code)
              ? {}
              : { reference: { low: line.usual[0], high: line.usual[1] } }),
          })),
        }}
        syncKey="series"
        height={height}
      />
      <p class="soft small">
        {name === null
          ? t('record.series.counts', { sensed: numberText(sensed), entered: numberText(entered) })
          : null}{' '}
        {doubted === 0 ? null : t('record.series.doubted', { count: doubted })}
      </p>
    </Panel>
  );
}
