import { calendarDay } from '#base';
import { emptyProfile, type Profile } from '#client/sdk';
import {
  DateField,
  fieldErrorIf,
  Literal,
  Notice,
  RadiosField,
  TextArea,
  TextField,
  type WizardStep,
} from '../../design/index.ts';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { AlertEmailsField } from '../alerts/alert-emails-field.tsx';
import { newAccountProblems, PassphraseFields, type NewAccountValues } from './passphrase-fields.tsx';
import type { RegistrationKind } from './register.tsx';

const SEXES = ['female', 'male', 'other', 'unknown'] as const;
const ROLES = ['doctor', 'staff', 'researcher', 'auditor'] as const;

/** Everything that the form asks for. */
export interface RegistrationValues extends Profile, NewAccountValues {
  role: '' | (typeof ROLES)[number];
  /** A patient's answer, once she has given it. */
  alertEmails?: boolean;
}

export const emptyRegistration: RegistrationValues = {
  ...emptyProfile,
  role: '',
  name: '',
  passphrase: '',
  again: '',
};

export function registrationProfile(values: RegistrationValues): Profile {
  const { family, given, birthDate, sex, number, speciality, contact, message } = values;
  return { family, given, birthDate, sex, number, speciality, contact, message };
}

export const registrationRole = (
  kind: RegistrationKind,
  { role }: RegistrationValues,
): 'patient' | (typeof ROLES)[number] => (kind === 'patient' ? 'patient' : role || 'doctor');

/** The steps for a patient's details, which are the same for every institution. */
export const patientSteps = (): WizardStep<RegistrationValues>[] => [nameStep(), birthStep(), contactStep()];

export const registrationSteps = (kind: RegistrationKind): WizardStep<RegistrationValues>[] =>
  kind === 'patient'
    ? [...patientSteps(), emailsStep(), accountStep()]
    : [roleStep(), nameStep(), workStep(), contactStep(), accountStep()];

const given = (text: string) => (text === '' ? t('public.register.not-given') : <Literal>{text}</Literal>);

const roleStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.role'),
  fields: ({ values: { role }, set }) => (
    <RadiosField
      name="role"
      label={t('public.register.role.label')}
      value={role === '' ? undefined : role}
      onChange={(next) => set({ role: next })}
      choices={ROLES.map((each) => ({
        value: each,
        label: t(`shell.role.${each}`),
        hint: t(`public.register.role.${each}`),
      }))}
    />
  ),
  check: ({ role }) => fieldErrorIf(role === '', 'role', t('public.register.role.missing')),
  answers: ({ role }) => [
    { label: t('public.register.role'), value: role === '' ? '' : t(`shell.role.${role}`) },
  ],
});

const nameStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.name'),
  fields: ({ bind }) => (
    <>
      <TextField
        {...bind('family')}
        label={t('public.register.family')}
        autocomplete="family-name"
        lengthMax={80}
      />
      <TextField
        {...bind('given')}
        label={t('public.register.given')}
        autocomplete="given-name"
        lengthMax={80}
      />
    </>
  ),
  check: (values) => [
    ...fieldErrorIf(values.family.trim() === '', 'family', t('public.register.family.missing')),
    ...fieldErrorIf(values.given.trim() === '', 'given', t('public.register.given.missing')),
  ],
  answers: (values) => [
    { label: t('public.register.family'), value: given(values.family) },
    { label: t('public.register.given'), value: given(values.given) },
  ],
});

const today = (): string => calendarDay(Date.now());

const isBirthDate = (day: string): boolean =>
  /^\d{4}-\d{2}-\d{2}$/.test(day) && day >= '1880' && day <= today();

const ADULT_AGE = 18;
const isChild = (born: string): boolean =>
  isBirthDate(born) && `${Number(born.slice(0, 4)) + ADULT_AGE}${born.slice(4)}` > today();

const birthStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.birth'),
  fields: ({ values, set }) => (
    <>
      <DateField
        name="birth-date"
        label={t('public.register.birth-date')}
        value={values.birthDate}
        onInput={(birthDate) => set({ birthDate })}
        min="1880-01-01"
        max={today()}
      />
      {isChild(values.birthDate) ? <Notice text={t('public.register.child')} /> : null}
      <RadiosField
        name="sex"
        label={t('public.register.sex')}
        value={values.sex === '' ? undefined : values.sex}
        onChange={(sex) => set({ sex })}
        choices={SEXES.map((each) => ({ value: each, label: t(`public.register.sex.${each}`) }))}
      />
    </>
  ),
  check: ({ birthDate, sex }) => [
    ...fieldErrorIf(birthDate === '', 'birth-date', t('public.register.birth-date.missing')),
    ...fieldErrorIf(
      birthDate !== '' && !isBirthDate(birthDate),
      'birth-date',
      t('public.register.birth-date.wrong'),
    ),
    ...fieldErrorIf(sex === '', 'sex', t('public.register.sex.missing')),
  ],
  answers: ({ birthDate, sex }) => [
    {
      label: t('public.register.birth-date'),
      value: <Literal>{birthDate === '' ? '' : dateText(Date.parse(birthDate), 'UTC')}</Literal>,
    },
    { label: t('public.register.sex'), value: sex === '' ? '' : t(`public.register.sex.${sex}`) },
  ],
});

const workStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.work'),
  fields: ({ bind }) => (
    <>
      <TextField {...bind('speciality')} label={t('public.register.speciality')} lengthMax={120} />
      <TextField
        {...bind('number')}
        label={t('public.register.licence')}
        hint={t('public.register.licence.hint')}
        lengthMax={60}
      />
    </>
  ),
  check: ({ speciality, number }) => [
    ...fieldErrorIf(speciality.trim() === '', 'speciality', t('public.register.speciality.missing')),
    ...fieldErrorIf(number.trim() === '', 'number', t('public.register.licence.missing')),
  ],
  answers: ({ speciality, number }) => [
    { label: t('public.register.speciality'), value: given(speciality) },
    { label: t('public.register.licence'), value: given(number) },
  ],
});

const contactStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.contact'),
  fields: ({ bind }) => (
    <>
      <TextField
        {...bind('contact')}
        label={t('public.register.reach')}
        hint={t('public.register.reach.hint')}
        isOptional
        lengthMax={120}
      />
      <TextArea {...bind('message')} label={t('public.register.message')} isOptional lengthMax={1000} />
    </>
  ),
  check: () => [],
  answers: ({ contact, message }) => [
    { label: t('public.register.reach'), value: given(contact) },
    { label: t('public.register.message'), value: given(message) },
  ],
});

const emailsStep = (): WizardStep<RegistrationValues> => ({
  title: t('urgent.emails.title'),
  fields: ({ values, set }) => (
    <AlertEmailsField value={values.alertEmails} onChange={(alertEmails) => set({ alertEmails })} />
  ),
  check: ({ alertEmails }) =>
    fieldErrorIf(alertEmails === undefined, 'alert-emails', t('public.emails.missing')),
  answers: ({ alertEmails }) => [
    { label: t('urgent.emails.title'), value: t(alertEmails ? 'public.emails.on' : 'public.emails.off') },
  ],
});

const accountStep = (): WizardStep<RegistrationValues> => ({
  title: t('public.register.account'),
  fields: ({ values, set }) => (
    <PassphraseFields values={values} set={set} nameHint={t('public.register.account.hint')} />
  ),
  check: newAccountProblems,
  answers: ({ name }) => [
    { label: t('public.sign-in.name'), value: given(name) },
    { label: t('public.sign-in.passphrase'), value: t('public.passphrase.chosen') },
  ],
});
