import '../record/record.css';
import { useState } from 'preact/hooks';
import {
  Button,
  CommitNotice,
  Link,
  Literal,
  PageLayout,
  Panel,
  SummaryList,
  Tag,
  Time,
} from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DoctorRequest } from '../../worker/doctor/requests.ts';
import { t } from '../../i18n/translate.ts';
import { SHOW_MORE_COUNT, ShowMore } from '../common/show-more.tsx';
import { requestStatusText, studyRow } from '../sharing/request-details.tsx';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { useConfirmation } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';

/** What others ask of this doctor, and what she asked of others. */
export function Page() {
  const [limit, setLimit] = useState(SHOW_MORE_COUNT);
  const state = useCall('doctor.requests', { limit });
  const { asked, ask, height, ...answer } = useConfirmation<DoctorRequest>(state.reload);
  return (
    <PageLayout
      title={t('doctor.requests.title')}
      lead={t('doctor.requests.lead')}
      isWide
      actions={
        <Link to="/doctor/requests/new" kind="primary">
          {t('doctor.request.title')}
        </Link>
      }
    >
      <CommitNotice height={height} />
      <CallResult state={state}>
        {({ rows: requests, older }) => (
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
            <ShowMore older={older} onMore={() => setLimit(limit + SHOW_MORE_COUNT)} />
          </>
        )}
      </CallResult>
      {asked === undefined ? null : (
        <ConfirmDialog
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
    </PageLayout>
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
            <RequestItem key={request.id} request={request} onRefuse={props.onRefuse} />
          ))}
        </ul>
      )}
    </Panel>
  );
}

const TONES = { open: 'wait', granted: 'good', refused: 'halt' } as const;

function RequestItem({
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
        <Literal>{patient === other ? about : personNameText(otherName, other)}</Literal>
        {otherHome === '' ? null : (
          <span class="soft">
            {t('design.comma')}
            <Literal>{otherHome}</Literal>
          </span>
        )}
      </span>
      <span class="line-end">
        <Tag tone={tone}>{requestStatusText(status)}</Tag>
      </span>
      <span class="line-facts">
        {patient === other ? (
          <span>{t('doctor.requests.own')}</span>
        ) : (
          <span>
            {t('doctor.requests.about')} <Literal>{about}</Literal>
          </span>
        )}
        <Time atMs={timeMs} />
      </span>
      {request.study === null ? null : <SummaryList rows={studyRow(request.study)} />}
      {message === '' ? null : (
        <p class="said">
          <Literal>{message}</Literal>
        </p>
      )}
      {request.isSealed ? <p class="soft">{t('doctor.requests.sealed')}</p> : null}
      {reason === '' ? null : (
        <p class="said">
          {t('doctor.requests.reason')} <Literal>{reason}</Literal>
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
