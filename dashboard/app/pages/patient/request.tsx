import '../record/record.css';
import { useState } from 'preact/hooks';
import { Data, Link, Agreed, Page as Frame, Panel, Summary, TextArea, Time } from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { listText, manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { KeptForm } from '../common/draft-form.tsx';
import { Ready } from '../common/call-result.tsx';
import { statusText } from '../sharing/request-status.ts';
import { studyRow } from '../sharing/study-row.tsx';
import { personText } from '../common/name-text.ts';

type RequestView = OutputOf<'patient.request'>;

export function Page({ parameters }: PageProps) {
  const state = useCall('patient.request', { id: parameters['id'] ?? '' });
  const [height, setHeight] = useState<number>();
  const refused = (at: number): void => {
    setHeight(at);
    state.reload();
  };
  return (
    <Frame title={t('patient.request.title')}>
      <Agreed height={height} what={t('patient.request.refused')} />
      <Ready state={state}>
        {(request) => (
          <>
            <Facts request={request} />
            {request.status === 'open' && height === undefined ? (
              <Answer request={request} onRefused={refused} />
            ) : null}
          </>
        )}
      </Ready>
      <p>
        <Link to="/patient/requests">{t('design.back')}</Link>
      </p>
    </Frame>
  );
}

function Facts({ request }: { request: RequestView }) {
  const { fromName, from, speciality, home, message, status, timeMs } = request;
  return (
    <Panel>
      <Summary
        rows={[
          {
            label: t('patient.request.from'),
            value: (
              <Data>
                {listText(
                  [personText(fromName, from), manner().speciality(speciality), home].filter(Boolean),
                )}
              </Data>
            ),
          },
          { label: t('patient.request.when'), value: <Time atMs={timeMs} /> },
          ...studyRow(request.study),
          {
            label: t('patient.request.message'),
            value:
              message === '' ? (
                t('patient.request.message.none')
              ) : (
                <span class="said">
                  <Data>{message}</Data>
                </span>
              ),
          },
          { label: t('patient.request.status'), value: statusText(status) },
        ]}
      />
    </Panel>
  );
}

function Answer({ request, onRefused }: { request: RequestView; onRefused: (height: number) => void }) {
  const [reason, setReason] = useState('');
  const check = (): Problem[] =>
    reason.trim() === '' ? [{ field: 'reason', text: t('sharing.request.reason.wrong') }] : [];
  return (
    <>
      <div class="actions">
        <Link kind="primary" to={`/patient/sharing/new?request=${request.id}&to=${request.from}`}>
          {t('sharing.request.approve')}
        </Link>
      </div>
      <Panel title={t('sharing.request.refuse')}>
        <KeptForm
          call="patient.refuse"
          draft={`refusal:${request.id}`}
          typed={{ reason }}
          restore={(typed) => setReason(typed.reason ?? '')}
          check={check}
          input={() => ({ id: request.id, reason })}
          onSent={({ height }) => onRefused(height)}
          action={t('sharing.request.refuse')}
          kind="danger"
          working={t('design.commit.waiting')}
        >
          {(problems) => (
            <TextArea
              name="reason"
              label={t('sharing.request.reason')}
              hint={t('sharing.request.reason.hint')}
              problems={problems}
              value={reason}
              onInput={setReason}
              lengthMax={1000}
            />
          )}
        </KeptForm>
      </Panel>
    </>
  );
}
