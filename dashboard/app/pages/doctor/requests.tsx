import '../record/record.css';
import { useState } from 'preact/hooks';
import { Agreed, Button, Data, Link, Page as Frame, Panel, Summary, Tag, Time } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DoctorRequest } from '../../worker/doctor/requests.ts';
import { t } from '../../i18n/translate.ts';
import { More, STEP } from '../common/show-more.tsx';
import { studyRow } from '../sharing/study-row.tsx';
import { Ready } from '../common/call-result.tsx';
import { statusText } from '../sharing/request-status.ts';
import { personText } from '../common/name-text.ts';
import { useQuestion } from '../../state/use-confirmation.ts';
import { Question } from '../common/confirm-dialog.tsx';

/** What others ask of this doctor, and what she asked of others. */
export function Page() {
  const [limit, setLimit] = useState(STEP);
  const state = useCall('doctor.requests', { limit });
  const { asked, ask, height, ...answer } = useQuestion<DoctorRequest>(state.reload);
  return (
    <Frame
      title={t('doctor.requests.title')}
      lead={t('doctor.requests.lead')}
      isWide
      actions={
        <Link to="/doctor/requests/new" kind="primary">
          {t('doctor.request.title')}
        </Link>
      }
    >
      <Agreed height={height} />
      <Ready state={state}>
        {({ lines: requests, older }) => (
          <>
            <List
              title={t('doctor.requests.to-me')}
              empty={t('doctor.requests.to-me.none')}
              requests={requests.filter(({ direction }) => direction === 'to-me')}
              onRefuse={ask}
            />
            <List
              title={t('doctor.requests.from-me')}
              empty={t('doctor.requests.from-me.none')}
              requests={requests.filter(({ direction }) => direction === 'from-me')}
            />
            <More older={older} onMore={() => setLimit(limit + STEP)} />
          </>
        )}
      </Ready>
      {asked === undefined ? null : (
        <Question
          title={t('doctor.requests.refuse.title')}
          call="doctor.refuse-request"
          input={{ id: asked.id, reason: '' }}
          action={t('sharing.request.refuse')}
          reason={{
            label: t('sharing.request.reason'),
            hint: t('sharing.request.reason.hint'),
            missing: t('sharing.request.reason.wrong'),
          }}
          {...answer}
        />
      )}
    </Frame>
  );
}

function List(props: {
  title: string;
  empty: string;
  requests: readonly DoctorRequest[];
  onRefuse?: (request: DoctorRequest) => void;
}) {
  return (
    <Panel title={props.title}>
      {props.requests.length === 0 ? (
        <p class="soft">{props.empty}</p>
      ) : (
        <ul class="lines">
          {props.requests.map((request) => (
            <Line key={request.id} request={request} onRefuse={props.onRefuse} />
          ))}
        </ul>
      )}
    </Panel>
  );
}

const TONES = { open: 'wait', granted: 'good', refused: 'halt' } as const;

function Line({
  request,
  onRefuse,
}: {
  request: DoctorRequest;
  onRefuse: ((request: DoctorRequest) => void) | undefined;
}) {
  const { other, otherName, otherHome, patient, patientName, status, timeMs, message, reason, grant } =
    request;
  const about = patientName || t('doctor.requests.unnamed', { id: patient.slice(0, 8) });
  const tone = Object.hasOwn(TONES, status) ? TONES[status as keyof typeof TONES] : 'plain';
  return (
    <li>
      <span class="line-title">
        <Data>{patient === other ? about : personText(otherName, other)}</Data>
        {otherHome === '' ? null : (
          <span class="soft">
            {t('design.comma')}
            <Data>{otherHome}</Data>
          </span>
        )}
      </span>
      <span class="line-end">
        <Tag tone={tone}>{statusText(status)}</Tag>
      </span>
      <span class="line-facts">
        {patient === other ? (
          <span>{t('doctor.requests.own')}</span>
        ) : (
          <span>
            {t('doctor.requests.about')} <Data>{about}</Data>
          </span>
        )}
        <Time atMs={timeMs} />
      </span>
      {request.study === null ? null : <Summary rows={studyRow(request.study)} />}
      {message === '' ? null : (
        <p class="said">
          <Data>{message}</Data>
        </p>
      )}
      {reason === '' ? null : (
        <p class="said">
          {t('doctor.requests.reason')} <Data>{reason}</Data>
        </p>
      )}
      {status === 'granted' && onRefuse === undefined && grant !== '' ? (
        <p>
          <Link to={`/doctor/shared/${grant}`}>{t('doctor.requests.open')}</Link>
        </p>
      ) : null}
      {status === 'open' && onRefuse !== undefined ? (
        <div class="actions">
          <Link
            kind="primary"
            to={`/doctor/delegations/new?patient=${patient}&request=${request.id}&to=${other}`}
          >
            {t('sharing.request.approve')}
          </Link>
          <Button kind="secondary" onClick={() => onRefuse(request)}>
            {t('sharing.request.refuse')}
          </Button>
        </div>
      ) : null}
    </li>
  );
}
