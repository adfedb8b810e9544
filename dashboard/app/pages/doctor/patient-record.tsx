import { Link, PageLayout, PatientBanner } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { t } from '../../i18n/translate.ts';
import { PatientChart } from '../record/patient-chart.tsx';
import { chartLocation } from '../record/chart-location.ts';

/** The record of one patient: who she is, how she is, and everything that was written. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  // Who she is stands at once, however long her record is. What fails here fails there too, and is said there.
  const banner = useCall('doctor.whose', { patient });
  const actions = (
    <>
      <Link to={`${chart.base}/search`} kind="secondary">
        {t('doctor.patient.search')}
      </Link>
      <Link to={`/doctor/delegations/new?patient=${patient}`} kind="secondary">
        {t('doctor.patient.delegate')}
      </Link>
      <Link to={`/doctor/messages/${patient}`} kind="secondary">
        {t('doctor.patient.message')}
      </Link>
      <Link to={`${chart.base}/note`} kind="primary">
        {t('doctor.patient.note')}
      </Link>
    </>
  );
  return (
    <PageLayout
      title={t('doctor.patient.title')}
      isWide
      actions={banner.kind === 'failed' ? undefined : actions}
    >
      <PatientChart chart={chart}>
        {banner.kind === 'ready' ? <PatientBanner banner={banner.value} /> : null}
      </PatientChart>
    </PageLayout>
  );
}
