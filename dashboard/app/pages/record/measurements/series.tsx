import '../record.css';
import { useState } from 'preact/hooks';
import { Link } from '../../../design/index.ts';
import type { PageProps } from '../../../router/route.ts';
import { useCall } from '../../../state/use-call.ts';
import { t } from '../../../i18n/translate.ts';
import { DEFAULT_PLOT_PERIOD, MeasurementResults, MeasurementsPage } from './measurement-plots.tsx';
import { BackLink } from '../back-link.tsx';
import { chartLocation } from '../chart-location.ts';
import { RecordAccessGuard } from '../access-guard.tsx';

/** One vital sign over time, or all of them. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const code = parameters['code'] ?? '';
  const [period, setPeriod] = useState(DEFAULT_PLOT_PERIOD);
  const state = useCall('record.series', { ...chart.chartRef, code, months: Number(period) });
  return (
    <MeasurementsPage code={code} period={period} onPeriod={setPeriod}>
      <RecordAccessGuard state={state} chart={chart}>
        {(page) => (
          <MeasurementResults page={page}>
            {chart.reader === 'patient' ? (
              <>
                <p>{t('record.series.empty.text')}</p>
                <Link to="/patient/add">{t('patient.home.add')}</Link>
              </>
            ) : null}
          </MeasurementResults>
        )}
      </RecordAccessGuard>
      <BackLink chart={chart} />
    </MeasurementsPage>
  );
}
