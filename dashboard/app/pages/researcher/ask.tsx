import { useState } from 'preact/hooks';
import {
  CommitLine,
  Data,
  Failure,
  Link,
  Notice,
  Page as Frame,
  RadiosField,
  Steps,
  TextArea,
  TextField,
} from '../../design/index.ts';
import type { Problem, Step } from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { t } from '../../words/translate.ts';
import { useCall } from '../../state/use-call.ts';
import { numberIn, SCANNED_LENGTH_MAX } from '../parts/account-number.ts';
import { PersonName, shortId } from '../parts/person-name.tsx';
import { Ready } from '../parts/ready.tsx';

interface Ask {
  protocol: string;
  title: string;
  patient: string;
  /** Their doctor; undefined for the patient. */
  doctor: { id: string; name: string } | undefined;
  message: string;
}

const EMPTY: Ask = { protocol: '', title: '', patient: '', doctor: undefined, message: '' };
/** As `isProtocol` of the records' room: letters, digits and `-./`, at least one digit. */
const PROTOCOL = /^(?=[^ ]*\d)[A-Z0-9][A-Za-z0-9./-]{2,39}$/;

/** Asks a patient, or the doctor in charge, to share for a study. */
export function Page() {
  const ask = useAction('researcher.ask');
  const [height, setHeight] = useState<number>();
  return (
    <Frame title={t('researcher.ask.title')} lead={t('researcher.ask.lead')}>
      {height === undefined ? (
        <Steps
          steps={[studyStep(), whoStep(), whyStep()]}
          initial={EMPTY}
          submitLabel={t('researcher.ask.submit')}
          isBusy={ask.isRunning}
          beforeSubmit={() => <p class="soft">{t('researcher.ask.reveals')}</p>}
          outcome={ask.error === undefined ? null : <Failure error={ask.error} />}
          onSubmit={({ protocol, title, patient, doctor, message }) =>
            void ask
              .run({
                protocol: protocol.trim(),
                title: title.trim(),
                patient: numberIn(patient),
                to: doctor?.id ?? '',
                message,
              })
              .then((done) => setHeight(done?.height))
          }
        />
      ) : (
        <Notice tone="good" title={t('researcher.ask.done')}>
          <p>{t('researcher.ask.done.text')}</p>
          <CommitLine height={height} />
          <p>
            <Link to="/researcher/requests">{t('researcher.requests.title')}</Link>
          </p>
        </Notice>
      )}
    </Frame>
  );
}

const problem = (isWrong: boolean, field: keyof Ask, text: string): Problem[] =>
  isWrong ? [{ field, text }] : [];
const said = (text: string) => (text.trim() === '' ? t('design.unknown') : <Data>{text.trim()}</Data>);

const studyStep = (): Step<Ask> => ({
  id: 'study',
  title: t('researcher.ask.study'),
  fields: ({ protocol, title }, set, problems) => (
    <>
      <TextField
        name="protocol"
        label={t('researcher.study.protocol')}
        hint={t('researcher.ask.protocol.hint')}
        width="medium"
        value={protocol}
        onInput={(next) => set({ protocol: next })}
        problems={problems}
        lengthMax={40}
      />
      <TextField
        name="title"
        label={t('researcher.study.name')}
        value={title}
        onInput={(next) => set({ title: next })}
        problems={problems}
        lengthMax={80}
      />
    </>
  ),
  check: ({ protocol, title }) => [
    ...problem(!PROTOCOL.test(protocol.trim()), 'protocol', t('researcher.ask.protocol.wrong')),
    ...problem(title.trim() === '', 'title', t('researcher.ask.title.missing')),
  ],
  answers: ({ protocol, title }) => [
    { label: t('researcher.study.protocol'), value: said(protocol) },
    { label: t('researcher.study.name'), value: said(title) },
  ],
});

const whoStep = (): Step<Ask> => ({
  id: 'who',
  title: t('researcher.ask.who'),
  fields: ({ patient, doctor }, set, problems) => (
    <>
      <TextField
        name="patient"
        label={t('researcher.ask.patient')}
        hint={t('researcher.ask.patient.hint')}
        value={patient}
        onInput={(next) => set({ patient: next, doctor: undefined })}
        problems={problems}
        lengthMax={SCANNED_LENGTH_MAX}
      />
      {numberIn(patient) === '' ? null : (
        <Whom patient={numberIn(patient)} doctor={doctor} onChange={(next) => set({ doctor: next })} />
      )}
    </>
  ),
  check: ({ patient }) => problem(numberIn(patient) === '', 'patient', t('researcher.ask.number.wrong')),
  answers: ({ patient, doctor }) => [
    { label: t('researcher.shared.patient'), value: <PersonName id={numberIn(patient)} name="" /> },
    {
      label: t('researcher.ask.whom'),
      value: doctor === undefined ? t('researcher.ask.whom.patient') : <PersonName {...doctor} />,
    },
  ],
});

/** The patient, or one of her doctors by name. */
function Whom(props: Pick<Ask, 'patient' | 'doctor'> & { onChange: (doctor: Ask['doctor']) => void }) {
  const { patient, doctor, onChange } = props;
  const state = useCall('doctor.who-to-ask', { patient });
  return (
    <Ready state={state}>
      {(people) => (
        <RadiosField
          name="whom"
          label={t('researcher.ask.whom')}
          value={doctor?.id ?? patient}
          onChange={(chosen) => onChange(people.find(({ id, kind }) => id === chosen && kind === 'doctor'))}
          choices={people.map(({ id, kind, name, home }) => ({
            value: id,
            label:
              kind === 'doctor'
                ? t('researcher.ask.whom.doctor', { name: name || shortId(id), home })
                : t('researcher.ask.whom.patient'),
          }))}
        />
      )}
    </Ready>
  );
}

const whyStep = (): Step<Ask> => ({
  id: 'why',
  title: t('researcher.ask.message'),
  fields: ({ message }, set, problems) => (
    <TextArea
      name="message"
      label={t('researcher.ask.message')}
      hint={t('researcher.ask.message.hint')}
      value={message}
      onInput={(next) => set({ message: next })}
      problems={problems}
      lengthMax={2000}
    />
  ),
  check: ({ message }) => problem(message.trim() === '', 'message', t('researcher.ask.message.missing')),
  answers: ({ message }) => [{ label: t('researcher.ask.message'), value: said(message) }],
});
