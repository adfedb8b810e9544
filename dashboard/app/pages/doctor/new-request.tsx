import { useState } from 'preact/hooks';
import {
  EmptyState,
  fieldErrorIf,
  FocusOnMount,
  Link,
  Notice,
  PageLayout,
  Panel,
  RadiosField,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import type { PageProps } from '../../router/route.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { useLinkedPatient } from './use-linked-patient.ts';
import type { RequestRecipient } from '../../worker/doctor/requests.ts';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { DraftForm } from '../common/draft-form.tsx';
import { CallResult } from '../common/call-result.tsx';
import { personNameText } from '../common/name-text.ts';
import { backToChart, chartLocation } from '../record/chart-location.ts';
import { PatientPicker } from './patient-picker.tsx';

/** Asks a patient, or one of the patient's doctors, to share her record. */
export function Page({ parameters: { grant } }: PageProps) {
  return grant === undefined ? <NewRequest /> : <AskForMore grant={grant} />;
}

/** In a share's frame, the patient is known, and its issuer is the likeliest person to ask. */
function AskForMore({ grant }: { grant: string }) {
  const state = useCall('doctor.getSharedGrant', { grant });
  const [height, setHeight] = useState<number>();
  return (
    <PageLayout title={t('doctor.request.more')} back={backToChart(chartLocation({ grant }))}>
      {height === undefined ? (
        <CallResult state={state}>
          {({ patient, issuer }) => <Asked patient={patient} name="" proposed={issuer} onSent={setHeight} />}
        </CallResult>
      ) : (
        <Sent />
      )}
    </PageLayout>
  );
}

const Sent = () => (
  <FocusOnMount>
    <Notice tone="good" title={t('doctor.request.done')}>
      <p>
        <Link to="/doctor/requests">{t('doctor.requests.title')}</Link>
      </p>
    </Notice>
  </FocusOnMount>
);

function NewRequest() {
  const [patient, setPatient] = useLinkedPatient();
  const [name, setName] = useState('');
  const [height, setHeight] = useState<number>();
  if (height !== undefined) {
    return (
      <PageLayout title={t('doctor.request.title')}>
        <Sent />
      </PageLayout>
    );
  }
  return (
    <PageLayout title={t('doctor.request.title')} lead={t('doctor.request.lead')}>
      <Panel>
        <PatientPicker
          patient={patient}
          onChange={(next) => {
            setPatient(next);
            setName('');
          }}
          naming={{ value: name, onInput: setName, hint: t('doctor.request.name.hint') }}
        />
      </Panel>
      {patient === '' ? null : <Asked key={patient} patient={patient} name={name} onSent={setHeight} />}
    </PageLayout>
  );
}

interface About {
  patient: string;
  /** The name that the doctor enters for a patient identified only by a card. */
  name: string;
  /** The person to ask, unless the doctor chooses another. */
  proposed?: string;
  onSent: (height: number) => void;
}

/** The people who can be asked to share the patient's record. */
function Asked(about: About) {
  const state = useCall('doctor.listRequestRecipients', { patient: about.patient });
  return <CallResult state={state}>{(asked) => <AskForm {...about} asked={asked} />}</CallResult>;
}

function AskForm(props: About & { asked: RequestRecipient[] }) {
  const { patient, name } = props;
  const form = useDraft(
    `request:${patient}`,
    { to: '', message: '' },
    {
      label: {
        title: t('doctor.request.title'),
        patient,
        name,
        path: `/doctor/requests/new?patient=${patient}`,
      },
    },
  );
  const { message } = form.values;
  const to = props.asked.find(
    ({ id }) => id === (form.values.to || props.proposed) || props.asked.length === 1,
  )?.id;
  if (props.asked.length === 0) return <EmptyState title={t('doctor.request.nobody')} />;
  const check = (): FieldError[] => [
    ...fieldErrorIf(to === undefined, 'to', t('doctor.request.to.missing')),
    ...fieldErrorIf(message.trim() === '', 'message', t('doctor.request.message.missing')),
  ];
  return (
    <DraftForm
      call="doctor.requestAccess"
      form={form}
      check={check}
      input={() => ({ patient: props.patient, name: props.name, to: to ?? '', message })}
      onSent={({ height }) => props.onSent(height)}
      action={t('doctor.request.action')}
      working={t('design.commit.waiting')}
    >
      <RadiosField
        name="to"
        label={t('doctor.request.to')}
        value={to}
        onChange={(next) => form.set({ to: next })}
        choices={props.asked.map(({ id, name, kind, home, speciality }) => ({
          value: id,
          label:
            kind === 'patient' || kind === 'home-team'
              ? t(`doctor.request.to.${kind}`, { home })
              : kind === 'guardian'
                ? t('ward.request.to', { id: id.slice(0, 8) })
                : t('doctor.request.to.doctor', { name: personNameText(name, id), home }),
          ...(speciality === '' ? {} : { hint: currentLocale().speciality(speciality) }),
        }))}
      />
      <TextArea
        {...form.bind('message')}
        label={t('doctor.request.message')}
        hint={t('doctor.request.message.hint')}
        lengthMax={2000}
      />
    </DraftForm>
  );
}
