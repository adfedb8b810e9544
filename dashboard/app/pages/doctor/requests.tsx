import { useState } from 'preact/hooks';
import { CommitNotice, Link, PageLayout, Panel } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { useCommit } from '../../state/use-confirmation.ts';
import { CallResult } from '../common/call-result.tsx';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { RequestList } from './request-list.tsx';

/**
 * The history of a doctor's sent and received requests. Open incoming requests also appear on the worklist.
 * In a patient's frame, it has only those about her.
 */
export function Page({ parameters: { patient } }: PageProps) {
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const state = useCall('doctor.listDoctorRequests', { limit, ...(patient && { patient }) });
  const { height, onDone } = useCommit(state.reload);
  return (
    <PageLayout
      title={t('doctor.requests.title')}
      lead={patient === undefined ? t('doctor.requests.lead') : undefined}
      isWide
      {...(patient !== undefined && { back: backToChart(chartLocation({ patient })) })}
      actions={
        patient === undefined ? (
          <Link to="/doctor/requests/new" kind="primary">
            {t('doctor.request.title')}
          </Link>
        ) : undefined
      }
    >
      <CommitNotice height={height} />
      <CallResult state={state}>
        {({ rows: requests, older }) => (
          <>
            {(['to-me', 'from-me'] as const).map((direction) => {
              const listed = requests.filter((request) => request.direction === direction);
              return (
                <Panel key={direction} title={t(`doctor.requests.${direction}`)}>
                  {listed.length === 0 ? (
                    <p class="soft">
                      {t(older > 0 ? 'doctor.requests.none.recent' : `doctor.requests.${direction}.none`)}
                    </p>
                  ) : (
                    <RequestList requests={listed} onRefused={onDone} />
                  )}
                </Panel>
              );
            })}
            <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
          </>
        )}
      </CallResult>
    </PageLayout>
  );
}
