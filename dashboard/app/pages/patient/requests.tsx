import '../record/record.css';
import { useState } from 'preact/hooks';
import { Empty, Page as Frame, Panel, Tag } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { RequestLine } from '../../worker/patient/sharing.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { More, STEP } from '../common/show-more.tsx';
import { Ready } from '../common/call-result.tsx';
import { statusText } from '../sharing/request-status.ts';
import { personText } from '../common/name-text.ts';

export function Page() {
  const [limit, setLimit] = useState(STEP);
  const state = useCall('patient.requests', { limit });
  return (
    <Frame title={t('patient.requests.title')} lead={t('patient.requests.lead')}>
      <Ready state={state}>
        {({ lines: requests, older }) =>
          requests.length === 0 ? (
            <Empty title={t('patient.requests.empty')}>
              <p>{t('patient.requests.empty.text')}</p>
            </Empty>
          ) : (
            <>
              {Object.entries(groupsOf(requests)).map(([group, some]) =>
                some.length === 0 && group !== 'open' ? null : (
                  <Group key={group} title={t(`patient.requests.${group as GroupName}`)} requests={some} />
                ),
              )}
              <More older={older} onMore={() => setLimit(limit + STEP)} />
            </>
          )
        }
      </Ready>
    </Frame>
  );
}

type GroupName = 'open' | 'answered' | 'others';

const groupsOf = (requests: readonly RequestLine[]): Record<GroupName, RequestLine[]> => ({
  open: requests.filter(({ asked, status }) => asked === null && status === 'open'),
  answered: requests.filter(({ asked, status }) => asked === null && status !== 'open'),
  others: requests.filter(({ asked }) => asked !== null),
});

function Group({ title, requests }: { title: string; requests: readonly RequestLine[] }) {
  return (
    <Panel title={title}>
      {requests.length === 0 ? <p class="soft">{t('patient.requests.none')}</p> : null}
      <ul class="lines">
        {requests.map((request) => (
          <li key={request.id}>
            {request.asked === null ? (
              <a class="line-title" href={`/patient/requests/${request.id}`}>
                {personText(request.fromName, request.from)}
              </a>
            ) : (
              <span class="line-title">
                {t('patient.requests.other', {
                  name: personText(request.fromName, request.from),
                  asked: personText(request.asked.name, request.asked.id),
                })}
              </span>
            )}
            <span class="line-facts">
              <span>{request.home}</span>
              <span>{t('patient.requests.asked', { date: dateText(request.timeMs) })}</span>
              <Tag tone={request.status === 'open' ? 'busy' : 'plain'}>{statusText(request.status)}</Tag>
            </span>
          </li>
        ))}
      </ul>
    </Panel>
  );
}
