import {
  CheckboxesField,
  DateField,
  RadiosField,
  SelectField,
  TextArea,
  type FieldError,
  type WizardStep,
} from '../../design/index.ts';
import type { ShareRecipient } from '../../worker/sharing/recipients.ts';
import { dateText, partialDateText } from '../../i18n/format.ts';
import { categoryName, categoryNames, purposeName } from '../../i18n/clinical-names.ts';
import { currentLocale, listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { personNameText } from '../common/name-text.ts';
import { sharePeriodText } from './share-period.ts';
import {
  countShareCompartments,
  includesCurrentMonth,
  recentMonthOptions,
  shareMonths,
  withPurpose,
  withRecipient,
  type ShareValues,
} from './share-values.ts';

const PURPOSES = ['TREAT', 'HRESCH', 'PATRQT', 'FAMRQT'] as const;
/** Offered in this order; what a person shares most comes first. */
const SHARED = [
  'vital-signs',
  'laboratory',
  'medication',
  'allergy',
  'condition',
  'immunization',
  'procedure',
  'encounter',
  'document',
  'imaging',
  'demographics',
  'care-plan',
  'survey',
  'social-history',
  'device',
] as const;
/** Twelve grants are given behind one button; more would take minutes. */
const COMPARTMENTS_MAX = 12 * 64;
const MONTHS_OFFERED = 120;
/** As `LETTER_MESSAGE_LENGTH_MAX`. */
const MESSAGE_LENGTH_MAX = 700;
const DAY_MS = 86_400_000;

const problem = (field: string, text: string): FieldError[] => [{ field, text }];

export function shareSteps(recipients: readonly ShareRecipient[], nowMs: number): WizardStep<ShareValues>[] {
  return [whoStep(recipients), whatStep(nowMs), whyStep(nowMs)];
}

export function recipientText({ name, id, speciality, home, role }: ShareRecipient): string {
  // A researcher may have a doctor's speciality.
  const what =
    role === 'researcher'
      ? t('shell.role.researcher')
      : currentLocale().speciality(speciality) || t('shell.role.doctor');
  return listText([personNameText(name, id), `(${listText([what, home])})`], ' ');
}

function whoStep(recipients: readonly ShareRecipient[]): WizardStep<ShareValues> {
  return {
    title: t('sharing.new.who'),
    check: ({ delegate }) => (delegate === '' ? problem('delegate', t('sharing.new.who.wrong')) : []),
    fields: ({ values, set }) => (
      <SelectField
        name="delegate"
        label={t('sharing.new.who.label')}
        hint={t('sharing.new.who.hint')}
        value={values.delegate}
        onChange={(delegate) => set(withRecipient(recipients, delegate))}
        options={[
          { value: '', label: t('sharing.new.who.choose') },
          ...recipients.map((each) => ({ value: each.id, label: recipientText(each) })),
        ]}
      />
    ),
    answers: ({ delegate }) => {
      const found = recipients.find(({ id }) => id === delegate);
      return [{ label: t('sharing.new.who.label'), value: found === undefined ? '' : recipientText(found) }];
    },
  };
}

function whatStep(nowMs: number): WizardStep<ShareValues> {
  const months = recentMonthOptions(nowMs, MONTHS_OFFERED).map((value) => ({
    value,
    label: partialDateText(value),
  }));
  return {
    title: t('sharing.new.what'),
    check: (values) => {
      if (values.categories.length === 0) return problem('categories', t('sharing.new.what.wrong'));
      if (values.from > values.to) return problem('from', t('sharing.new.months.wrong'));
      return countShareCompartments(values) > COMPARTMENTS_MAX
        ? problem('categories', t('sharing.new.what.many'))
        : [];
    },
    fields: ({ values, set }) => (
      <>
        <CheckboxesField
          name="categories"
          label={t('sharing.new.what.label')}
          hint={t('sharing.new.what.hint')}
          values={values.categories}
          onChange={(categories) => set({ categories })}
          choices={SHARED.map((value) => ({ value: value as string, label: categoryName(value) }))}
        />
        <SelectField
          name="from"
          label={t('sharing.new.from')}
          hint={t('sharing.new.from.hint')}
          value={values.from}
          onChange={(from) => set({ from })}
          options={months}
        />
        <SelectField
          name="to"
          label={t('sharing.new.to')}
          value={values.to}
          onChange={(to) => set({ to })}
          options={months}
        />
        <CheckboxesField
          name="undated"
          label={t('sharing.new.undated.label')}
          values={values.withUndated ? ['yes'] : []}
          onChange={(chosen) => set({ withUndated: chosen.length > 0 })}
          choices={[{ value: 'yes', label: t('sharing.new.undated') }]}
        />
      </>
    ),
    answers: (values) => [
      { label: t('sharing.new.what.label'), value: categoryNames(values.categories) },
      {
        label: t('sharing.new.months'),
        value: sharePeriodText({ ...values, months: shareMonths(values) }),
      },
    ],
  };
}

function whyStep(nowMs: number): WizardStep<ShareValues> {
  const day = (days: number): string => new Date(nowMs + days * DAY_MS).toISOString().slice(0, 10);
  return {
    title: t('sharing.new.why'),
    check: ({ until }) =>
      until >= day(1) && until <= day(366) ? [] : problem('until', t('sharing.new.until.wrong')),
    fields: ({ values, set, bind }) => (
      <>
        <RadiosField
          name="purpose"
          label={t('sharing.new.purpose')}
          value={values.purpose}
          onChange={(purpose) => set(withPurpose(purpose))}
          choices={PURPOSES.map((value) => ({ value: value as string, label: purposeName(value) }))}
        />
        <DateField
          {...bind('until')}
          label={t('sharing.new.until')}
          hint={t('sharing.new.until.hint')}
          min={day(1)}
          max={day(366)}
        />
        {includesCurrentMonth(values, nowMs) ? (
          <CheckboxesField
            name="includeNew"
            label={t('sharing.new.later.label')}
            hint={t('sharing.new.later.hint')}
            values={values.includeNew ? ['yes'] : []}
            onChange={(chosen) => set({ includeNew: chosen.length > 0 })}
            choices={[{ value: 'yes', label: t('sharing.new.later') }]}
          />
        ) : null}
        <TextArea
          {...bind('message')}
          label={t('sharing.new.message')}
          hint={t('sharing.new.message.hint')}
          rows={4}
          lengthMax={MESSAGE_LENGTH_MAX}
        />
      </>
    ),
    answers: (values) => {
      const { purpose, until, includeNew, message } = values;
      const isIncluded = includeNew && includesCurrentMonth(values, nowMs);
      return [
        { label: t('sharing.new.purpose'), value: purposeName(purpose) },
        { label: t('sharing.new.until'), value: dateText(Date.parse(`${until}T00:00:00Z`), 'UTC') },
        {
          label: t('sharing.new.later.label'),
          value: t(isIncluded ? 'sharing.later.yes' : 'sharing.later.no'),
        },
        ...(message.trim() === '' ? [] : [{ label: t('sharing.new.message'), value: message.trim() }]),
      ];
    },
  };
}

/** What the call takes. It ends with the last minute of the day, where the person is. */
export function toShareInput(values: ShareValues, request: string | undefined, nowMs: number) {
  return {
    delegate: values.delegate,
    categories: values.categories,
    months: shareMonths(values),
    purpose: values.purpose,
    includeNew: values.includeNew && includesCurrentMonth(values, nowMs),
    message: values.message,
    expiresAtMs: new Date(`${values.until}T23:59:00`).getTime(),
    ...(request === undefined ? {} : { request }),
  };
}
