import '../record/record.css';
import { Button, CommitNotice, EmptyState, Literal, PageLayout, Panel } from '../../design/index.ts';
import { useCall } from '../../state/use-call.ts';
import type { DoctorRow } from '../../worker/patient/doctors.ts';
import { dateText } from '../../i18n/format.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { PageProps } from '../../router/route.ts';
import { chartLocation } from '../record/chart-location.ts';
import { WardBar } from './ward-bar.tsx';
import { CallResult } from '../common/call-result.tsx';
import { useConfirmation, type ConfirmationState } from '../../state/use-confirmation.ts';
import { ConfirmDialog } from '../common/confirm-dialog.tsx';
import { personNameText } from '../common/name-text.ts';
import { AlertEmailsPanel } from '../alerts/alert-emails.tsx';
import { textFor } from './ward-text.ts';

interface Asked {
  act: 'accept' | 'end';
  doctor: DoctorRow;
}

const GROUPS = [
  ['requested', 'patient.doctors.requested'],
  ['proposed', 'patient.doctors.proposed'],
  ['active', 'patient.doctors.active'],
  ['other', 'patient.doctors.other'],
  ['ended', 'patient.doctors.former'],
] as const;

export function Page({ parameters }: PageProps) {
  const chart = chartLocation(parameters);
  const { patient } = chart.chartRef;
  const state = useCall('patient.doctors', { patient });
  const { asked, ask, height, ...answer } = useConfirmation<Asked>(state.reload);
  return (
    <PageLayout
      title={t(patient ? 'ties.guardian.section.doctors' : 'patient.doctors.title')}
      lead={t(patient ? 'ties.guardian.doctors.lead' : 'patient.doctors.lead')}
    >
      <WardBar chart={chart} />
      <CommitNotice height={height} what={t('patient.doctors.done')} />
      <CallResult state={state}>
        {(doctors) =>
          doctors.length === 0 ? (
            <EmptyState
              title={t('patient.doctors.empty')}
              text={textFor(patient, 'patient.doctors.empty.text')}
            />
          ) : (
            <>
              {GROUPS.map(([status, title]) => (
                <Group
                  key={status}
                  title={textFor(patient, title)}
                  doctors={doctors.filter((doctor) => doctor.status === status)}
                  onAsk={ask}
                />
              ))}
            </>
          )
        }
      </CallResult>
      {asked === undefined ? null : <Confirm asked={asked} patient={patient} {...answer} />}
      {chart.reader === 'guardian' ? <AlertEmailsPanel patient={chart.chartRef.patient} /> : null}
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
      {status === 'ended' || status === 'other' ? null : (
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
  patient,
  ...answer
}: Pick<ConfirmationState<Asked>, 'onClose' | 'onDone'> & { asked: Asked; patient: string }) {
  const { act, doctor } = asked;
  const isAccept = act === 'accept';
  const name = personNameText(doctor.name, doctor.id);
  const acceptance = patient ? 'ties.guardian.doctors.lead' : 'patient.doctors.accept.does';
  return (
    <ConfirmDialog
      title={
        patient && isAccept ? t('ties.guardian.doctors.accept', { name }) : titleText(asked, name, patient)
      }
      call={isAccept ? 'patient.accept-doctor' : 'patient.end-doctor'}
      input={{ doctor: doctor.id, patient }}
      action={isAccept ? acceptText(doctor) : endText(doctor.status)}
      kind={isAccept ? 'primary' : 'danger'}
      {...answer}
    >
      <p>{t(isAccept ? acceptance : 'patient.doctors.end.does')}</p>
      {isAccept ? null : <p>{textFor(patient, 'patient.doctors.end.not')}</p>}
    </ConfirmDialog>
  );
}

function titleText(asked: Asked, name: string, patient: string): string {
  if (asked.act !== 'accept') return textFor(patient, 'patient.doctors.end.title', { name });
  return t(asked.doctor.isOutdated ? 'patient.doctors.again.title' : 'patient.doctors.accept.title', {
    name,
  });
}
