import { PageLayout } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { t } from '../../i18n/translate.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import { RecordList } from '../record/record-list.tsx';

/** Words over sealed records, compared on this device, with a proof that nothing was left out. */
export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  return (
    <PageLayout
      title={t('doctor.search.title')}
      lead={t('doctor.search.lead')}
      back={backToChart(chart)}
      isWide
    >
      <RecordBanner patient={chart.chartRef.patient} />
      <RecordList chart={chart} isSearch />
    </PageLayout>
  );
}
