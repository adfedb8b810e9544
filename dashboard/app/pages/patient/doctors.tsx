import '../record/record.css';
import { Button, CommitNotice, EmptyState, Literal, PageLayout, Panel } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DoctorRow } from '../../worker/patient/doctors.ts';
import { dateText } from '../../i18n/format.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { CallResult } from '../common/call-result.tsx';
import { useConfirmation, type ConfirmationState } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { personNameText } from '../common/name-text.ts';

interface Asked {
  act: 'accept' | 'end';
  doctor: DoctorRow;
}

const GROUPS = [
  ['requested', 'patient.doctors.requested'],
  ['proposed', 'patient.doctors.proposed'],
  ['active', 'patient.doctors.active'],
  ['ended', 'patient.doctors.former'],
] as const;

export function Page() {
  const state = useCall('patient.doctors', undefined);
  const { asked, ask, height, ...answer } = useConfirmation<Asked>(state.reload);
  return (
    <PageLayout title={t('patient.doctors.title')} lead={t('patient.doctors.lead')}>
      <CommitNotice height={height} what={t('patient.doctors.done')} />
      <CallResult state={state}>
        {(doctors) =>
          doctors.length === 0 ? (
            <EmptyState {...titleAndText('patient.doctors.empty')} />
          ) : (
            <>
              {GROUPS.map(([status, title]) => (
                <Group
                  key={status}
                  title={t(title)}
                  doctors={doctors.filter((doctor) => doctor.status === status)}
                  onAsk={ask}
                />
              ))}
            </>
          )
        }
      </CallResult>
      {asked === undefined ? null : <Confirm asked={asked} {...answer} />}
    </PageLayout>
  );
}

function Group(props: { title: string; doctors: readonly DoctorRow[]; onAsk: (asked: Asked) => void }) {
  if (props.doctors.length === 0) return null;
  return (
    <Panel title={props.title}>
      <ul class="lines">
        {props.doctors.map((doctor) => (
          <Doctor key={doctor.id} doctor={doctor} onAsk={props.onAsk} />
        ))}
      </ul>
    </Panel>
  );
}

function Doctor({ doctor, onAsk }: { doctor: DoctorRow; onAsk: (asked: Asked) => void }) {
  const { status, speciality, home } = doctor;
  const name = personNameText(doctor.name, doctor.id);
  return (
    <li>
      <span class="line-title">{name}</span>
      <span class="line-facts">
        <Literal>{listText([currentLocale().speciality(speciality), home].filter(Boolean))}</Literal>
        {doctor.changedMs === 0 ? null : (
          <span>
            {t(status === 'ended' ? 'patient.doctors.until' : 'patient.doctors.since', {
              date: dateText(doctor.changedMs),
            })}
          </span>
        )}
      </span>
      {doctor.isOutdated ? <p>{t('patient.doctors.outdated')}</p> : null}
      {status === 'ended' ? null : (
        <span class="actions">
          {status === 'proposed' || doctor.isOutdated ? (
            <Button onClick={() => onAsk({ act: 'accept', doctor })} label={`${acceptText(doctor)}: ${name}`}>
              {acceptText(doctor)}
            </Button>
          ) : null}
          <Button
            kind="danger"
            onClick={() => onAsk({ act: 'end', doctor })}
            label={`${endText(status)}: ${name}`}
          >
            {endText(status)}
          </Button>
        </span>
      )}
    </li>
  );
}

const acceptText = ({ isOutdated }: DoctorRow): string =>
  t(isOutdated ? 'patient.doctors.again' : 'patient.doctors.accept');

const endText = (status: DoctorRow['status']): string =>
  t(status === 'proposed' ? 'patient.doctors.decline' : 'patient.doctors.end');

function Confirm({
  asked,
  ...answer
}: Pick<ConfirmationState<Asked>, 'onClose' | 'onDone'> & { asked: Asked }) {
  const { act, doctor } = asked;
  const isAccept = act === 'accept';
  return (
    <ConfirmDialog
      title={titleText(asked, personNameText(doctor.name, doctor.id))}
      call={isAccept ? 'patient.accept-doctor' : 'patient.end-doctor'}
      input={{ doctor: doctor.id }}
      action={isAccept ? acceptText(doctor) : endText(doctor.status)}
      kind={isAccept ? 'primary' : 'danger'}
      {...answer}
    >
      <p>{t(isAccept ? 'patient.doctors.accept.does' : 'patient.doctors.end.does')}</p>
      {isAccept ? null : <p>{t('patient.doctors.end.not')}</p>}
    </ConfirmDialog>
  );
}

function titleText(asked: Asked, name: string): string {
  if (asked.act !== 'accept') return t('patient.doctors.end.title', { name });
  return t(asked.doctor.isOutdated ? 'patient.doctors.again.title' : 'patient.doctors.accept.title', {
    name,
  });
}
