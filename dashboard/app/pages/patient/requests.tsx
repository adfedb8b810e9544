import '../record/record.css';
import { useState } from 'preact/hooks';
import { EmptyState, PageLayout, Panel, Tag } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { RequestRow } from '../../worker/patient/sharing.ts';
import { dateText } from '../../i18n/format.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { CallResult } from '../common/call-result.tsx';
import { requestStatusText } from '../sharing/request-details.tsx';
import { personNameText } from '../common/name-text.ts';
import type { PageProps } from '../../router/route.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { chartLocation } from '../record/chart-location.ts';
import { textFor } from './ward-text.ts';

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const state = useCall('patient.listPatientRequests', { limit, patient });
  return (
    <PageLayout title={t('patient.requests.title')} lead={textFor(patient, 'patient.requests.lead')}>
      <CallResult state={state}>
        {({ rows: requests, older }) =>
          requests.length === 0 && older === 0 ? (
            <EmptyState {...titleAndText('patient.requests.empty')} />
          ) : (
            <>
              {Object.entries(groupsOf(requests)).map(([group, some]) =>
                some.length === 0 && (group !== 'open' || older > 0) ? null : (
                  <Group
                    key={group}
                    title={textFor(patient, `patient.requests.${group as GroupName}`)}
                    requests={some}
                  />
                ),
              )}
              <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
            </>
          )
        }
      </CallResult>
    </PageLayout>
  );
}

type GroupName = 'open' | 'answered' | 'others';

const groupsOf = (requests: readonly RequestRow[]): Record<GroupName, RequestRow[]> => ({
  open: requests.filter(({ asked, status }) => asked === null && status === 'open'),
  answered: requests.filter(({ asked, status }) => asked === null && status !== 'open'),
  others: requests.filter(({ asked }) => asked !== null),
});

function Group({ title, requests }: { title: string; requests: readonly RequestRow[] }) {
  return (
    <Panel title={title}>
      {requests.length === 0 ? <p class="soft">{t('patient.requests.none')}</p> : null}
      <ul class="lines">
        {requests.map((request) => (
          <li key={request.id}>
            {request.asked === null ? (
              <a class="line-title" href={`${patientBase(request.ward)}/requests/${request.id}`}>
                {personNameText(request.fromName, request.from)}
              </a>
            ) : (
              <span class="line-title">
                {t('patient.requests.other', {
                  name: personNameText(request.fromName, request.from),
                  asked: personNameText(request.asked.name, request.asked.id),
                })}
              </span>
            )}
            <span class="line-facts">
              <span>{request.home}</span>
              <span>{t('patient.requests.asked', { date: dateText(request.timeMs) })}</span>
              <Tag tone={request.status === 'open' ? 'busy' : 'plain'}>
                {requestStatusText(request.status)}
              </Tag>
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
