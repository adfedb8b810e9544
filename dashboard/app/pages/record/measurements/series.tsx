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
  const place = chartLocation(parameters);
  const code = parameters['code'] ?? '';
  const [span, setSpan] = useState(DEFAULT_PLOT_PERIOD);
  const state = useCall('record.series', { ...place.whose, code, months: Number(span) });
  return (
    <MeasurementsPage code={code} span={span} onSpan={setSpan}>
      <RecordAccessGuard state={state} place={place}>
        {(page) => (
          <MeasurementResults page={page}>
            {place.reader === 'patient' ? (
              <>
                <p>{t('record.series.empty.text')}</p>
                <Link to="/patient/add">{t('patient.home.add')}</Link>
              </>
            ) : null}
          </MeasurementResults>
        )}
      </RecordAccessGuard>
      <BackLink place={place} />
    </MeasurementsPage>
  );
}
