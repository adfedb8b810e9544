import { useState } from 'preact/hooks';
import {
  Button,
  DraftNotice,
  fieldErrorIf,
  FocusOnMount as Focused,
  Form,
  Literal,
  Notice,
  Panel,
  RadiosField,
  SelectField,
  SubmitRow,
  SummaryList,
  TextArea,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import { useIsUnchanged } from '../../state/use-check.ts';
import { useCall } from '../../state/use-call.ts';
import { useDraft } from '../../state/use-draft.ts';
import { useLinkedPatient } from './use-linked-patient.ts';
import type { PatientIdentityView } from '../../worker/record/patient-identity.ts';
import { purposeName } from '../../i18n/clinical-names.ts';
import { formatPhrase } from '../../i18n/format-phrase.ts';
import { listText } from '../../i18n/locale.ts';
import { t, titleAndText } from '../../i18n/translate.ts';
import { useCredentials } from '../account/use-credentials.ts';
import { Reauthenticate } from '../account/reauthenticate.tsx';
import { PatientPicker } from './patient-picker.tsx';
import { PatientDoctors } from './phone-list.tsx';
import { personNameText } from '../common/name-text.ts';
import { ActionStatus } from '../common/action-status.tsx';

const REASONS = ['ETREAT', 'BTG', 'DISASTER'] as const;
const HOURS = ['4', '12', '24', '72'] as const;

interface Values {
  patient: string;
  name: string;
  reason: (typeof REASONS)[number] | null;
  text: string;
  hours: (typeof HOURS)[number];
}

/**
 * Asks for a reason code and text, then reauthenticates, so that nobody can break the glass from an
 * unattended window.
 */
export function EmergencyForm({ onAsked }: { onAsked: (height: number) => void }) {
  const [patient, setPatient] = useLinkedPatient();
  const [pickedName, setPickedName] = useState('');
  const label = {
    title: t('doctor.emergency.form'),
    patient,
    name: pickedName,
    path: `/doctor/emergency?patient=${patient}`,
  };
  const form = useDraft<Omit<Values, 'patient'>>(
    patient === '' ? null : `emergency:${patient}`,
    {
      name: '',
      reason: null,
      text: '',
      hours: '4',
    },
    { label },
  );
  const values = { ...form.values, patient, name: pickedName || form.values.name };
  const change = ({ patient: next, ...part }: Partial<Values>): void => {
    if (part.name !== undefined) setPickedName('');
    if (next === undefined) return form.set(part);
    setPatient(next);
    setPickedName(part.name ?? '');
  };
  /** The patient's description, set once the answers are valid. */
  const [about, setAbout] = useState<string>();
  const account = useCredentials();
  const ask = useAction('doctor.requestEmergency');
  const { reason, hours } = values;
  const run = async (): Promise<void> => {
    if (reason === null) return;
    const asked = await form.send(() => ask.run({ ...values, reason, hours: Number(hours) }));
    if (asked !== undefined) onAsked(asked.height);
  };
  return (
    <Panel title={t('doctor.emergency.form')}>
      {about !== undefined ? (
        <>
          <Focused>
            <SummaryList rows={[{ label: t('doctor.column.patient'), value: <Literal>{about}</Literal> }]} />
            <Reauthenticate
              name={account.name}
              why={t('doctor.emergency.confirm')}
              onConfirmed={() => void run()}
            />
          </Focused>
          <ActionStatus of={ask} working={t('doctor.emergency.working')} />
          <Button kind="quiet" onClick={() => setAbout(undefined)}>
            {t('design.back')}
          </Button>
        </>
      ) : (
        <>
          <DraftNotice of={form} onDiscard={form.clear} />
          <Questions values={values} onChange={change} onChecked={setAbout} />
        </>
      )}
    </Panel>
  );
}

function problemsOf({ patient, reason, text }: Values): FieldError[] {
  return [
    ...fieldErrorIf(patient === '', 'patient', t('doctor.request.patient.wrong')),
    ...fieldErrorIf(reason === null, 'reason', t('doctor.emergency.reason.missing')),
    ...fieldErrorIf(text.trim().length < 10, 'text', t('doctor.emergency.text.missing')),
  ];
}

interface Asked {
  values: Values;
  onChange: (part: Partial<Values>) => void;
  onChecked: (about: string) => void;
}

function Questions({ values, onChange, onChecked }: Asked) {
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const checkAvailability = useAction('doctor.getEmergencyAvailability');
  const isUnchanged = useIsUnchanged(values);
  const hint = t('doctor.emergency.name.hint');
  const set = (part: Partial<Values>): void => {
    setProblems((now) => now.filter(({ field }) => !(field in part)));
    onChange(part);
  };
  const submit = async (): Promise<void> => {
    const found = problemsOf(values);
    setProblems(found);
    if (found.length > 0) return;
    // Without an emergency deposit there is nothing to open, so report that before anybody is asked to
    // countersign.
    const availability = await checkAvailability.run({ patient: values.patient });
    if (!isUnchanged()) return;
    if (availability?.isShared === true) onChecked(aboutText(availability.person, values));
    if (availability?.isShared === false)
      setProblems([{ field: 'patient', text: t('doctor.emergency.absent') }]);
  };
  return (
    <Form onSubmit={submit} problems={problems}>
      <PatientPicker
        isEmergency
        patient={values.patient}
        onChange={(patient, name) => set({ patient, name })}
        naming={{ value: values.name, onInput: (name) => set({ name }), hint }}
      />
      <div role="status">{values.patient === '' ? null : <NoSummaryNotice patient={values.patient} />}</div>
      <RadiosField
        name="reason"
        label={t('doctor.emergency.reason')}
        value={values.reason ?? undefined}
        onChange={(reason) => set({ reason })}
        choices={REASONS.map((value) => ({ value, label: reasonText(value) }))}
      />
      <TextArea
        name="text"
        label={t('doctor.emergency.text')}
        hint={t('doctor.emergency.text.hint')}
        value={values.text}
        onInput={(text) => set({ text })}
        lengthMax={1800}
      />
      <SelectField
        name="hours"
        label={t('doctor.emergency.hours')}
        value={values.hours}
        onChange={(hours) => set({ hours })}
        options={HOURS.map((value) => ({
          value,
          label: t('doctor.emergency.hours.count', { count: Number(value) }),
        }))}
      />
      <ActionStatus of={checkAvailability} />
      <SubmitRow label={t('design.continue')} isBusy={checkAvailability.isRunning} />
    </Form>
  );
}

/**
 * Warns that there is no emergency summary as soon as the patient is chosen, before the user fills in the
 * rest of the form.
 */
function NoSummaryNotice({ patient }: { patient: string }) {
  const state = useCall('doctor.getEmergencyAvailability', { patient });
  if (state.kind !== 'ready' || state.value.isShared) return null;
  return (
    <Notice tone="halt" {...titleAndText('doctor.emergency.absent')}>
      <PatientDoctors patient={patient} />
    </Notice>
  );
}

const reasonText = (reason: (typeof REASONS)[number]): string =>
  reason === 'DISASTER' ? t('doctor.emergency.reason.disaster') : purposeName(reason);

/** The description of the patient that goes into the request. */
function aboutText(known: PatientIdentityView | undefined, typed: Values): string {
  const { name, born } = known ?? { name: typed.name.trim(), born: '' };
  return listText([
    personNameText(name, typed.patient),
    ...(born === '' ? [] : [formatPhrase({ date: born })]),
  ]);
}
