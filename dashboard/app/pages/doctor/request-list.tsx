import '../record/record.css';
import { useState } from 'preact/hooks';
import { Button, Dialog, Link, Literal, SummaryList, Tag, Time } from '../../design/index.ts';
import { t } from '../../i18n/translate.ts';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import type { DoctorRequest } from '../../worker/doctor/requests.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { personNameText } from '../common/name-text.ts';
import { StudyInvitation } from '../sharing/invitation.tsx';
import { KeyParts } from '../sharing/key-parts.tsx';
import { requestStatusText, studyRow } from '../sharing/request-details.tsx';

/** Lists requests for records. Open requests to this doctor can be answered here. */
export function RequestList({
  requests,
  onRefused,
}: {
  requests: readonly DoctorRequest[];
  onRefused: OnCommitted;
}) {
  const [asked, ask] = useState<DoctorRequest>();
  return (
    <>
      <ul class="lines">
        {requests.map((request) => (
          <RequestItem
            key={request.id}
            request={request}
            onRefuse={request.direction === 'to-me' ? ask : undefined}
          />
        ))}
      </ul>
      {asked === undefined ? null : (
        <ConfirmDialog
          title={t('doctor.requests.refuse.title', {
            name: personNameText(asked.otherName, asked.other),
            patient: patientText(asked),
          })}
          call="doctor.refuseRequest"
          input={{ id: asked.id, reason: '' }}
          action={t('sharing.request.refuse')}
          reason={{
            label: t('sharing.request.reason'),
            hint: t('sharing.request.reason.hint'),
            missing: t('sharing.request.reason.wrong'),
          }}
          onClose={() => ask((now) => (now === asked ? undefined : now))}
          onDone={onRefused}
        />
      )}
    </>
  );
}

const patientText = ({ patient, patientName }: DoctorRequest): string =>
  patientName || t('doctor.requests.unnamed', { id: patient.slice(0, 8) });

const TONES = { open: 'wait', granted: 'good', refused: 'halt' } as const;

function RequestItem({
  request,
  onRefuse,
}: {
  request: DoctorRequest;
  onRefuse: ((request: DoctorRequest) => void) | undefined;
}) {
  const { other, otherName, otherHome, patient, status, timeMs, message, reason, grant } = request;
  const about = patientText(request);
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
      {status === 'open' && request.isInvitation ? <InvitationButton id={request.id} about={about} /> : null}
      {status === 'open' && !request.isInvitation && onRefuse !== undefined ? (
        <div class="actions">
          {request.isSealed && request.otherRole === 'researcher' ? null : (
            <Link
              kind="primary"
              to={`/doctor/patients/${patient}/shares/new?request=${request.id}&to=${other}`}
            >
              {t('sharing.request.approve')}
            </Link>
          )}
          <Button kind="secondary" onClick={() => onRefuse(request)}>
            {t('sharing.request.refuse')}
          </Button>
        </div>
      ) : null}
    </li>
  );
}

function InvitationButton({ id, about }: { id: string; about: string }) {
  const [step, setStep] = useState<'closed' | 'open' | 'accepted' | 'declined'>('closed');
  if (step === 'accepted' || step === 'declined')
    return (
      <div role="status">
        <p>{t(`study.${step}`)}</p>
        {step === 'accepted' ? <KeyParts /> : null}
      </div>
    );
  return (
    <div class="actions">
      <Button onClick={() => setStep('open')}>{t('study.read')}</Button>
      {step === 'open' ? (
        <Dialog
          isOpen
          title={t('study.invitation.for', { name: about })}
          closeLabel={t('design.cancel')}
          onClose={() => setStep('closed')}
        >
          <StudyInvitation
            id={id}
            reader="doctor"
            onAnswered={({ isAccepted }) => setStep(isAccepted ? 'accepted' : 'declined')}
          />
        </Dialog>
      ) : null}
    </div>
  );
}
