import { calendarDay } from '#base';
import { useState } from 'preact/hooks';
import {
  bindFields,
  DateField,
  ErrorMessage,
  fieldErrorIf,
  Form,
  Panel,
  SelectField,
  SubmitRow,
  TextField,
  type FieldError,
} from '../../design/index.ts';
import { useAction } from '../../state/use-action.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { t } from '../../i18n/translate.ts';
import { parseAccountNumber, SCANNED_LENGTH_MAX } from '../common/account-number.ts';
import { personOptions } from '../common/name-text.ts';
import { actorLabel } from './actor-name.tsx';
import type { OnCommitted } from '../../state/use-confirmation.ts';
import { useOfferedPeople } from '../common/person-finder.tsx';

type Patients = OutputOf<'administrator.listGuardianships'>['patients'];

/** Maximum length of a guardianship in days, as enforced by the ledger. */
export const DAYS_MAX = 730;
const ELSEWHERE = 'elsewhere';
export const dayAfter = (days: number): string => calendarDay(Date.now(), days);
/** A guardianship includes its last day, as a share does. */
export const endOfDayMs = (day: string): number => new Date(`${day}T23:59:00`).getTime();

interface Proposal {
  patient: string;
  /** An account of this institution, or `elsewhere`. */
  chosen: string;
  number: string;
  until: string;
}

const guardianOf = ({ chosen, number }: Proposal): string =>
  chosen === ELSEWHERE ? parseAccountNumber(number) : chosen;

function problemsOf(values: Proposal): FieldError[] {
  const { patient, chosen, until } = values;
  const guardian = guardianOf(values);
  const field = chosen === ELSEWHERE ? 'number' : 'guardian';
  return [
    ...fieldErrorIf(patient === '', 'patient', t('ties.guardian.office.patient.missing')),
    ...fieldErrorIf(chosen === '', 'guardian', t('ties.guardian.office.guardian.missing')),
    ...fieldErrorIf(
      chosen === ELSEWHERE && guardian === '',
      'number',
      t('ties.guardian.office.number.wrong'),
    ),
    ...fieldErrorIf(patient !== '' && guardian === patient, field, t('ties.guardian.office.same')),
    ...fieldErrorIf(
      until < dayAfter(1) || until > dayAfter(DAYS_MAX),
      'until',
      t('ties.guardian.office.until.wrong'),
    ),
  ];
}

/** The form in which an administrator proposes a guardian for a patient, with an end date. */
export function ProposeGuardian({ patients, onDone }: { patients: Patients; onDone: OnCommitted }) {
  const act = useAction('administrator.actOnGuardian');
  const [values, setValues] = useState<Proposal>({
    patient: '',
    chosen: '',
    number: '',
    until: dayAfter(365),
  });
  const [problems, setProblems] = useState<readonly FieldError[]>([]);
  const set = (part: Partial<Proposal>): void => setValues({ ...values, ...part });
  const bind = bindFields(values, set);
  const { people, finder } = useOfferedPeople(patients);
  const options = personOptions(people, ({ id, name, role }) => actorLabel({ id, name, role })).toSorted(
    (a, b) => a.label.localeCompare(b.label),
  );
  const none = { value: '', label: t('ties.guardian.office.choose') };
  const sign = async (): Promise<void> => {
    const untilMs = endOfDayMs(values.until);
    const done = await act.run({
      act: 'propose',
      patient: values.patient,
      guardian: guardianOf(values),
      untilMs,
    });
    if (done === undefined) return;
    setValues({ ...values, patient: '', chosen: '', number: '' });
    onDone(done);
  };
  const submit = (): void => {
    const found = problemsOf(values);
    setProblems(found);
    if (found.length === 0) void sign();
  };
  return (
    <Panel title={t('ties.guardian.office.propose')}>
      <p class="soft">{t('ties.guardian.office.propose.text')}</p>
      <Form onSubmit={submit} problems={problems}>
        <SelectField
          name="patient"
          label={t('ties.guardian.office.patient')}
          value={values.patient}
          onChange={(patient) => set({ patient })}
          options={[none, ...options]}
        />
        {finder('patient', ({ id }) => set({ patient: id }))}
        <SelectField
          name="guardian"
          label={t('ties.guardian.office.guardian')}
          value={values.chosen}
          onChange={(chosen) => set({ chosen })}
          options={[none, ...options, { value: ELSEWHERE, label: t('ties.guardian.office.elsewhere') }]}
        />
        {finder('guardian', ({ id }) => set({ chosen: id }))}
        {values.chosen === ELSEWHERE ? (
          <TextField
            {...bind('number')}
            label={t('ties.guardian.office.number')}
            hint={t('ties.guardian.office.number.hint')}
            lengthMax={SCANNED_LENGTH_MAX}
          />
        ) : null}
        <DateField
          {...bind('until')}
          label={t('ties.guardian.office.until')}
          hint={t('ties.guardian.office.until.hint')}
          min={dayAfter(1)}
          max={dayAfter(DAYS_MAX)}
        />
        <ErrorMessage error={act.error} />
        <SubmitRow label={t('ties.guardian.office.submit')} isBusy={act.isRunning} />
      </Form>
    </Panel>
  );
}
