import { Link, MenuButton, PageLayout } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { t } from '../../i18n/translate.ts';
import { AddMenu } from '../entry/add-menu.tsx';
import { PatientChart } from '../record/patient-chart.tsx';
import { chartLocation, showsBanner } from '../record/chart-location.ts';
import { LateEntriesNotice } from '../sharing/late-entries.tsx';
import { textFor } from './ward-text.ts';
import { WhoCanReadLink } from './who-can-read-link.tsx';

/** The user's own record or a ward's record, in the same view that doctors see. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const ward = chart.chartRef.patient;
  const lead = (
    <>
      {textFor(ward, 'patient.records.lead')} <WhoCanReadLink ward={ward} />
    </>
  );
  const actions = (
    <>
      <Link to={`${chart.base}/sharing/new`} kind="secondary" icon="share">
        {t('doctor.patient.delegate')}
      </Link>
      <MenuButton
        kind="secondary"
        items={[
          { label: t('patient.devices.title'), icon: 'device', to: `${chart.base}/devices` },
          { label: t('patient.download.title'), icon: 'download', to: `${chart.base}/download` },
          { label: t('patient.records.print'), icon: 'print', onSelect: () => window.print() },
        ]}
      >
        {t('record.more')}
      </MenuButton>
      <AddMenu chart={chart} />
    </>
  );
  const placed = showsBanner(chart) ? { chart: actions } : { page: actions };
  return (
    <PageLayout title={textFor(ward, 'patient.records.title')} lead={lead} actions={placed.page} isWide>
      <PatientChart chart={chart} notices={<LateEntriesNotice chart={chart} />} actions={placed.chart} />
    </PageLayout>
  );
}
