import '../record/record.css';
import { Button, Data, Empty, Agreed, Page as Frame, Panel } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DoctorLine } from '../../worker/patient/doctors-and-emergency.ts';
import { dateText } from '../../i18n/format.ts';
import { listText, manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { Ready } from '../common/call-result.tsx';
import { useQuestion } from '../../state/use-confirmation.ts';
import type { Asking } from '../../state/use-confirmation.ts';
import { Question } from '../common/confirm-dialog.tsx';
import { personText } from '../common/name-text.ts';

interface Asked {
  act: 'accept' | 'end';
  doctor: DoctorLine;
}

const GROUPS = [
  ['requested', 'patient.doctors.requested'],
  ['proposed', 'patient.doctors.proposed'],
  ['active', 'patient.doctors.active'],
  ['ended', 'patient.doctors.former'],
] as const;

export function Page() {
  const state = useCall('patient.doctors', undefined);
  const { asked, ask, height, ...answer } = useQuestion<Asked>(state.reload);
  return (
    <Frame title={t('patient.doctors.title')} lead={t('patient.doctors.lead')}>
      <Agreed height={height} what={t('patient.doctors.done')} />
      <Ready state={state}>
        {(doctors) =>
          doctors.length === 0 ? (
            <Empty title={t('patient.doctors.empty')}>
              <p>{t('patient.doctors.empty.text')}</p>
            </Empty>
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
      </Ready>
      {asked === undefined ? null : <Confirm asked={asked} {...answer} />}
    </Frame>
  );
}

function Group(props: { title: string; doctors: readonly DoctorLine[]; onAsk: (asked: Asked) => void }) {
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

function Doctor({ doctor, onAsk }: { doctor: DoctorLine; onAsk: (asked: Asked) => void }) {
  const { status, speciality, home } = doctor;
  const name = personText(doctor.name, doctor.id);
  return (
    <li>
      <span class="line-title">{name}</span>
      <span class="line-facts">
        <Data>{listText([manner().speciality(speciality), home].filter(Boolean))}</Data>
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

const acceptText = ({ isOutdated }: DoctorLine): string =>
  t(isOutdated ? 'patient.doctors.again' : 'patient.doctors.accept');

const endText = (status: DoctorLine['status']): string =>
  t(status === 'proposed' ? 'patient.doctors.decline' : 'patient.doctors.end');

function Confirm({ asked, ...answer }: Pick<Asking<Asked>, 'onClose' | 'onDone'> & { asked: Asked }) {
  const { act, doctor } = asked;
  const isAccept = act === 'accept';
  return (
    <Question
      title={titleText(asked, personText(doctor.name, doctor.id))}
      call={isAccept ? 'patient.accept-doctor' : 'patient.end-doctor'}
      input={{ doctor: doctor.id }}
      action={isAccept ? acceptText(doctor) : endText(doctor.status)}
      kind={isAccept ? 'primary' : 'danger'}
      {...answer}
    >
      <p>{t(isAccept ? 'patient.doctors.accept.does' : 'patient.doctors.end.does')}</p>
      {isAccept ? null : <p>{t('patient.doctors.end.not')}</p>}
    </Question>
  );
}

function titleText(asked: Asked, name: string): string {
  if (asked.act !== 'accept') return t('patient.doctors.end.title', { name });
  return t(asked.doctor.isOutdated ? 'patient.doctors.again.title' : 'patient.doctors.accept.title', {
    name,
  });
}
