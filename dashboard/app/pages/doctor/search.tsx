import { PageLayout } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { t } from '../../i18n/translate.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { RecordBanner } from '../record/record-banner.tsx';
import { RecordList } from '../record/record-list.tsx';

/** Searches encrypted records by keyword on this device, with a proof that no result is missing. */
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
