import { Link, PageLayout } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { t } from '../../i18n/translate.ts';
import { AddMenu } from '../entry/add-menu.tsx';
import { PrintButton } from '../record/receipts.tsx';
import { PatientChart } from '../record/patient-chart.tsx';
import { chartLocation } from '../record/chart-location.ts';
import { WardBar } from './ward-bar.tsx';

/** One's own record, or that of somebody for whom the reader acts: as their doctors see it. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const isOwn = chart.reader === 'patient';
  const words = isOwn ? 'patient.records' : 'ties.guardian.ward';
  const action = isOwn ? undefined : (
    <Link to="/patient/guardians" kind="secondary">
      {t('ties.guardian.ward.all')}
    </Link>
  );
  return (
    <PageLayout title={t(`${words}.title`)} lead={t(`${words}.lead`)} isWide actions={action}>
      <WardBar chart={chart} />
      <PatientChart
        chart={chart}
        actions={
          <>
            <Link to={`${chart.base}/sharing/new`} kind="secondary" icon="share">
              {t('doctor.patient.delegate')}
            </Link>
            <PrintButton />
            <AddMenu chart={chart} />
          </>
        }
      />
    </PageLayout>
  );
}
