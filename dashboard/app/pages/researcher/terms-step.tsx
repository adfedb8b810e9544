/** The invitation form's values, and its question about what the study may see. */
import { calendarDay, DAY_MS } from '#base';
import {
  CheckboxesField,
  DateField,
  fieldErrorIf,
  Literal,
  SelectField,
  type WizardStep,
} from '../../design/index.ts';
import { partialDateText } from '../../i18n/format.ts';
import { listText } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import type { OutputOf } from '../../worker/calls.ts';
import { personNameText } from '../common/name-text.ts';
import { studyCategoryName, studyPeriodText } from '../sharing/invitation.tsx';
import { recentMonthOptions } from '../sharing/share-values.ts';
import type { OfferedPeople } from '../common/person-finder.tsx';

export type KnownStudy = OutputOf<'researcher.listStudies'>['studies'][number];
export type Colleague = OutputOf<'patient.listShareRecipients'>['people'][number];

export interface TermsValues {
  protocol: string;
  title: string;
  summary: string;
  sheet: string;
  categories: string[];
  /** Empty for the first record. */
  from: string;
  until: string;
  /** The other two data managers; empty for nobody. */
  second: string;
  third: string;
}

/** The categories that an export has tables for. */
const CATEGORIES = [
  'vital-signs',
  'laboratory',
  'condition',
  'medication',
  'allergy',
  'immunization',
  'procedure',
  'encounter',
  'survey',
  'social-history',
  'demographics',
];
const DAYS_MAX = 5 * 365;
const MONTHS_OFFERED = 120;

/** The terms of a study's newest invitation, or those of a new study. */
export function termsValues(study: KnownStudy | undefined, colleagues: readonly Colleague[]): TermsValues {
  const { protocol = '', title = '', terms } = study ?? {};
  const others = colleagues.filter(({ id }) => terms?.managers.some((one) => one.id === id));
  return {
    protocol,
    title,
    summary: terms?.summary ?? '',
    sheet: terms?.sheet ?? '',
    categories: [...(terms?.categories ?? [])],
    from: terms?.from ?? '',
    until: calendarDay(terms?.endsAtMs ?? Date.now() + 365 * DAY_MS),
    second: others[0]?.id ?? '',
    third: others[1]?.id ?? '',
  };
}

export function termsStep({ people: colleagues, finder }: OfferedPeople): WizardStep<TermsValues> {
  const [min, max] = [calendarDay(Date.now(), 1), calendarDay(Date.now(), DAYS_MAX)];
  const people = colleagues.map(({ id, name, home }) => ({
    value: id,
    label: listText([personNameText(name, id), home]),
    isLiteral: true,
  }));
  return {
    title: t('researcher.ask.terms'),
    fields: ({ values, set, bind }) => (
      <>
        <CheckboxesField
          name="categories"
          label={t('study.categories')}
          hint={t('researcher.ask.categories.hint')}
          values={values.categories}
          onChange={(categories) => set({ categories })}
          choices={[...new Set([...CATEGORIES, ...values.categories])].map((value) => ({
            value,
            label: studyCategoryName(value),
          }))}
        />
        <SelectField
          name="from"
          label={t('researcher.ask.from')}
          value={values.from}
          onChange={(from) => set({ from })}
          options={[...new Set(['', ...recentMonthOptions(Date.now(), MONTHS_OFFERED), values.from])].map(
            (value) => ({
              value,
              label: value === '' ? t('researcher.ask.from.first') : partialDateText(value),
              isLiteral: value !== '',
            }),
          )}
        />
        <DateField {...bind('until')} label={t('study.until')} min={min} max={max} />
        {(['second', 'third'] as const).slice(0, people.length).map((name) => (
          <SelectField
            key={name}
            name={name}
            label={t(`researcher.ask.${name}`)}
            isOptional
            value={values[name]}
            onChange={(id) => set({ [name]: id })}
            options={[{ value: '', label: t('design.none') }, ...people]}
          />
        ))}
        {finder('second', ({ id }) => set(values.second === '' ? { second: id } : { third: id }))}
      </>
    ),
    check: ({ categories, until }) => [
      ...fieldErrorIf(categories.length === 0, 'categories', t('researcher.ask.categories.missing')),
      ...fieldErrorIf(until < min || until > max, 'until', t('researcher.ask.until.wrong')),
    ],
    answers: ({ categories, from, until, second, third }) => {
      const others = people.filter(({ value }) => value === second || value === third);
      return [
        { label: t('study.categories'), value: listText(categories.map(studyCategoryName)) },
        { label: t('study.period'), value: studyPeriodText(from) },
        { label: t('study.until'), value: <Literal>{partialDateText(until)}</Literal> },
        {
          label: t('researcher.ask.managers'),
          value:
            others.length === 0 ? (
              t('design.none')
            ) : (
              <Literal>
                {listText(
                  others.map(({ label }) => label),
                  '; ',
                )}
              </Literal>
            ),
        },
      ];
    },
  };
}
