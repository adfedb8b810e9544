import { useState } from 'preact/hooks';
import { CommitLine, Empty, Link, Notice, Page as Frame, RadiosField, TextArea } from '../../design/index.ts';
import type { Problem } from '../../design/index.ts';
import { query } from '../../router/location.ts';
import { useCall } from '../../state/use-call.ts';
import type { AskedPerson } from '../../worker/doctor/requests.ts';
import { manner } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { KeptForm } from '../common/draft-form.tsx';
import { Ready } from '../common/call-result.tsx';
import { personText } from '../common/name-text.ts';
import { PatientChoice } from './patient-picker.tsx';

/** Asks a patient, or a doctor in charge of her, to share something. */
export function Page() {
  const [patient, setPatient] = useState(() => new URLSearchParams(query.value).get('patient') ?? '');
  const [name, setName] = useState('');
  const [height, setHeight] = useState<number>();
  if (height !== undefined) {
    return (
      <Frame title={t('doctor.request.title')}>
        <Notice tone="good" title={t('doctor.request.done')}>
          <CommitLine height={height} />
          <p>
            <Link to="/doctor/requests">{t('doctor.requests.title')}</Link>
          </p>
        </Notice>
      </Frame>
    );
  }
  return (
    <Frame title={t('doctor.request.title')} lead={t('doctor.request.lead')}>
      <PatientChoice
        patient={patient}
        onChange={(next) => {
          setPatient(next);
          setName('');
        }}
        naming={{ value: name, onInput: setName, hint: t('doctor.request.name.hint') }}
      />
      {patient === '' ? null : <Asked key={patient} patient={patient} name={name} onSent={setHeight} />}
    </Frame>
  );
}

interface About {
  patient: string;
  /** What the doctor calls somebody of whom there is nothing but a card. */
  name: string;
  onSent: (height: number) => void;
}

/** Who can be asked about the patient. */
function Asked(about: About) {
  const state = useCall('doctor.who-to-ask', { patient: about.patient });
  return <Ready state={state}>{(asked) => <AskForm {...about} asked={asked} />}</Ready>;
}

function AskForm(props: About & { asked: AskedPerson[] }) {
  const [to, setTo] = useState<string>();
  const [message, setMessage] = useState('');
  if (props.asked.length === 0) return <Empty title={t('doctor.request.nobody')} />;
  const check = (): Problem[] => [
    ...(to === undefined ? [{ field: 'to', text: t('doctor.request.to.missing') }] : []),
    ...(message.trim() === '' ? [{ field: 'message', text: t('doctor.request.message.missing') }] : []),
  ];
  return (
    <KeptForm
      call="doctor.request-access"
      draft={`request:${props.patient}`}
      typed={{ message }}
      restore={(typed) => setMessage(typed.message ?? '')}
      check={check}
      input={() => ({ patient: props.patient, name: props.name, to: to ?? '', message })}
      onSent={({ height }) => props.onSent(height)}
      action={t('doctor.request.action')}
      working={t('design.commit.waiting')}
    >
      {(problems) => (
        <>
          <RadiosField
            name="to"
            label={t('doctor.request.to')}
            value={to}
            onChange={setTo}
            problems={problems}
            choices={props.asked.map(({ id, name, kind, home, speciality }) => ({
              value: id,
              label:
                kind === 'patient'
                  ? t('doctor.request.to.patient', { home })
                  : t('doctor.request.to.doctor', { name: personText(name, id), home }),
              ...(speciality === '' ? {} : { hint: manner().speciality(speciality) }),
            }))}
          />
          <TextArea
            name="message"
            label={t('doctor.request.message')}
            hint={t('doctor.request.message.hint')}
            value={message}
            onInput={setMessage}
            problems={problems}
            lengthMax={2000}
          />
        </>
      )}
    </KeptForm>
  );
}
