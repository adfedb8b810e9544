import { EmptyState, Link, Notice, PageLayout } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { lastPreview } from '../../state/share-preview.ts';
import { useCall } from '../../state/use-call.ts';
import { RecordAccessGuard } from '../record/access-guard.tsx';
import { chartLocation, PLANNED_SHARE } from '../record/chart-location.ts';
import { Page as SeriesPage } from '../record/measurements/series.tsx';
import { PatientChart, type PatientChartProps } from '../record/patient-chart.tsx';
import { Page as RecordPage } from '../record/record-detail.tsx';
import { UnsharedSections } from './unshared-sections.tsx';

/** The recipient's chart, entry and measurement pages, below a notice that this is a preview. */
export function Page({ parameters }: PageProps) {
  const { patient = '', share = '', id, code } = parameters;
  const chart = chartLocation(parameters);
  const { reader, base } = chartLocation({ patient });
  const [kind, to, request] = share.split('_');
  const query = Object.entries({ to, request })
    .flatMap(([name, value]) => (value ? `${name}=${value}` : []))
    .join('&');
  const [list, form] =
    reader === 'doctor'
      ? [`${base}/shares`, `${base}/shares/new`]
      : [`${base}/sharing`, `${base}/sharing/new`];
  // A reload or a lock forgets the planned share. The form still has its draft.
  if (kind === PLANNED_SHARE && chart.chartRef.preview?.share === share)
    return (
      <PageLayout title={t('sharing.preview')}>
        <EmptyState title={t('sharing.preview.closed')}>
          <Link to={query === '' ? form : `${form}?${query}`}>{t('sharing.preview.back')}</Link>
        </EmptyState>
      </PageLayout>
    );
  const Inner = id ? RecordPage : code ? SeriesPage : undefined;
  const planned = kind === PLANNED_SHARE ? lastPreview.planned : undefined;
  return (
    <div class="stack">
      <Notice tone="wait" title={t(planned ? 'sharing.preview.planned' : 'sharing.preview.running')}>
        <Link to={planned?.formPath ?? list}>{t('sharing.preview.back')}</Link>
      </Notice>
      <SharedChart
        chart={chart}
        page={Inner && { content: <Inner parameters={parameters} />, hasBanner: true }}
      />
    </div>
  );
}

function SharedChart({ chart, page }: Pick<PatientChartProps, 'chart' | 'page'>) {
  const state = useCall('record.listSharedCategories', chart.chartRef);
  return (
    <div class="page is-wide">
      {page && state.kind === 'ready' ? null : (
        <h1 tabIndex={-1} class="hidden">
          {t('sharing.preview')}
        </h1>
      )}
      <RecordAccessGuard state={state} chart={chart}>
        {(categories) => (
          <PatientChart
            chart={chart}
            categories={categories}
            page={page}
            notices={<UnsharedSections categories={categories} />}
          />
        )}
      </RecordAccessGuard>
    </div>
  );
}
