import '../record.css';
import { useEffect, useState } from 'preact/hooks';
import { Chips, EmptyState, GapNotice, Link, PageLayout, ProofStatus } from '../../../design/index.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { useWatchedChart } from '../../../state/use-watched-chart.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { t } from '../../../i18n/translate.ts';
import type { SeriesPage } from '../../../worker/record/measurements/series.ts';
import { MeasurementPlots } from './measurement-plots.tsx';
import { PrintButton } from '../receipts.tsx';
import { backToChart, chartLocation, formPath, type ChartLocation } from '../chart-location.ts';
import { ChartBanner, useFrameBanner } from '../record-banner.tsx';
import { RecordAccessGuard } from '../access-guard.tsx';

/** Days back from now; 0 for all time. */
const PERIOD_DAYS = { day: 1, week: 7, fortnight: 14, month: 31, year: 366, all: 0 } as const;
type Period = keyof typeof PERIOD_DAYS;
const PERIODS = Object.keys(PERIOD_DAYS) as Period[];

const PRESSURES = ['8480-6', '8462-4'];

/** One vital sign over time, or all of them. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const code = parameters['code'] ?? '';
  const [chosen, setChosen] = useState<Period>();
  const period = chosen ?? 'month';
  useWatchedChart(chart.chartRef);
  const state = useCall('record.loadSeriesPlots', { ...chart.chartRef, code, days: PERIOD_DAYS[period] });
  useFrameBanner(state);
  const title =
    code === 'all' ? t('record.series.all') : measurementName(PRESSURES.includes(code) ? '85354-9' : code);
  const choices = PERIODS.map((value) => ({ value, label: t(`record.series.period.${value}`) }));
  return (
    <PageLayout
      title={title}
      back={backToChart(chart)}
      isWide
      actions={
        <>
          <Chips label={t('record.series.span')} choices={choices} value={period} onChange={setChosen} />
          {state.kind === 'ready' && state.value.found.length > 0 ? <PrintButton /> : null}
        </>
      }
    >
      <RecordAccessGuard state={state} chart={chart}>
        {(page) => (
          // If the month has no data, widen the period to a year, unless the user chose the month.
          <Results
            page={page}
            chart={chart}
            addTo={
              chart.reader === 'patient' || chart.reader === 'guardian'
                ? formPath(chart.base, 'reading')
                : undefined
            }
            onEmpty={() => setChosen(chosen ?? 'year')}
          />
        )}
      </RecordAccessGuard>
    </PageLayout>
  );
}

function Results({
  page,
  chart,
  addTo,
  onEmpty,
}: {
  page: SeriesPage;
  chart: ChartLocation;
  addTo: string | undefined;
  onEmpty: () => void;
}) {
  const { banner, found, proof, isComplete } = page;
  useEffect(() => {
    if (found.length === 0) onEmpty();
  }, [found]);
  // A share may leave out the months that were asked for.
  const none = chart.reader === 'colleague' ? 'record.series.unshared' : 'record.series.empty';
  return (
    <>
      <ChartBanner {...{ banner, chart }} />
      <GapNotice proof={proof} />
      {found.length > 0 ? null : (
        <EmptyState title={t(isComplete ? none : 'record.list.unknown')}>
          {addTo !== undefined ? (
            <>
              <p>{t('record.series.empty.text')}</p>
              <Link to={addTo}>{t('entry.reading.title')}</Link>
            </>
          ) : null}
        </EmptyState>
      )}
      <MeasurementPlots found={found} chart={chart} withVersions />
      <ProofStatus {...proof} />
    </>
  );
}
