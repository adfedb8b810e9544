import '../record/record.css';
import { useLayoutEffect, useState } from 'preact/hooks';
import {
  CommitNotice,
  fieldErrorIf,
  Link,
  Literal,
  PageLayout,
  Panel,
  SummaryList,
  TextArea,
  Time,
  type FieldError,
} from '../../design/index.ts';
import { navigate } from '../../router/location.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { CallResult } from '../common/call-result.tsx';
import { StudyInvitation, type InvitationAnswer } from '../sharing/invitation.tsx';
import { KeyParts } from '../sharing/key-parts.tsx';
import { requestStatusText, studyRow } from '../sharing/request-details.tsx';
import { personNameText } from '../common/name-text.ts';
import { useCommit, type OnCommitted } from '../../state/use-confirmation.ts';
import { patientBase } from '../../router/profile-paths.ts';
import { chartLocation } from '../record/chart-location.ts';
import { textFor } from './ward-text.ts';

type RequestView = OutputOf<'patient.getPatientRequest'>;

export function Page({ parameters }: PageProps) {
  const state = useCall('patient.getPatientRequest', { id: parameters['id'] ?? '' });
  const { height, onDone } = useCommit(state.reload);
  const chart = chartLocation(parameters);
  const ward = chart.chartRef.patient;
  // The request says whose record it is about, and is shown only in that person's profile.
  const owner = state.kind === 'ready' ? state.value.ward : ward;
  useLayoutEffect(() => {
    if (owner !== ward) navigate(`${patientBase(owner)}/requests/${parameters['id'] ?? ''}`, 'replace');
  }, [owner]);
  if (state.kind === 'ready' && state.value.isInvitation)
    return <InvitationPage key={state.value.id} request={state.value} />;
  return (
    <PageLayout title={textFor(ward, 'patient.request.title')}>
      <CommitNotice height={height} what={t('patient.request.refused')} />
      <CallResult state={state}>
        {(request) => (
          <>
            <Facts request={request} />
            {request.status === 'open' && height === undefined ? (
              <Answer request={request} onRefused={onDone} />
            ) : null}
          </>
        )}
      </CallResult>
      <p>
        <Link to={`${chart.base}/requests`}>{t('design.back')}</Link>
      </p>
    </PageLayout>
  );
}

function InvitationPage({ request: { id, ward, status, from, fromName, home } }: { request: RequestView }) {
  const [answer, setAnswer] = useState<InvitationAnswer>();
  const base = patientBase(ward);
  return (
    <PageLayout
      title={t('study.invitation')}
      lead={t('study.invitation.lead', { name: personNameText(fromName, from), home })}
    >
      <CommitNotice
        height={answer?.height}
        what={t(answer?.isAccepted ? 'study.accepted' : 'study.declined')}
      />
      {answer?.isAccepted ? <KeyParts /> : null}
      {answer === undefined && status !== 'open' ? (
        <p>{t(status === 'granted' ? 'study.accepted' : 'study.declined')}</p>
      ) : null}
      <Panel>
        <StudyInvitation
          id={id}
          reader={ward === '' ? 'patient' : 'guardian'}
          onAnswered={status === 'open' && answer === undefined ? setAnswer : undefined}
        />
      </Panel>
      <div class="actions">
        <Link to={`${base}/requests`}>{t('design.back')}</Link>
        <Link to={`${base}/sharing`}>{textFor(ward, 'access.title')}</Link>
      </div>
    </PageLayout>
  );
}

function Facts({ request }: { request: RequestView }) {
  const { fromName, from, speciality, home, message, status, timeMs } = request;
  return (
    <Panel>
      <SummaryList
        rows={[
          {
            label: t('patient.request.from'),
            value: (
              <Literal>
                {listText(
                  [personNameText(fromName, from), currentLocale().speciality(speciality), home].filter(
                    Boolean,
                  ),
                )}
              </Literal>
            ),
          },
          { label: t('patient.request.when'), value: <Time atMs={timeMs} /> },
          ...studyRow(request.study),
          {
            label: t('patient.request.message'),
            value:
              message === '' ? (
                t(request.isMessageSealed ? 'ward.request.sealed' : 'patient.request.message.none')
              ) : (
                <span class="said">
                  <Literal>{message}</Literal>
                </span>
              ),
          },
          { label: t('patient.request.status'), value: requestStatusText(status) },
        ]}
      />
    </Panel>
  );
}

function Answer({ request, onRefused }: { request: RequestView; onRefused: OnCommitted }) {
  const form = useDraft(
    `refusal:${request.id}`,
    { reason: '' },
    { label: { title: t('sharing.request.refuse'), patient: request.ward } },
  );
  const { reason } = form.values;
  const isStudy = request.fromRole === 'researcher';
  const check = (): FieldError[] =>
    fieldErrorIf(!isStudy && reason.trim() === '', 'reason', t('sharing.request.reason.wrong'));
  return (
    <>
      <div class="actions">
        <Link
          kind="primary"
          to={`${patientBase(request.ward)}/sharing/new?request=${request.id}&to=${request.from}`}
        >
          {t('sharing.request.approve')}
        </Link>
      </div>
      <Panel title={t('sharing.request.refuse')}>
        <DraftForm
          call="patient.refuseRequest"
          form={form}
          check={check}
          input={() => ({ id: request.id, reason })}
          onSent={onRefused}
          action={t('sharing.request.refuse')}
          kind="danger"
          working={t('design.commit.waiting')}
        >
          <TextArea
            {...form.bind('reason')}
            label={t('sharing.request.reason')}
            hint={t('sharing.request.reason.hint')}
            isOptional={isStudy}
            lengthMax={1000}
          />
        </DraftForm>
      </Panel>
    </>
  );
}
