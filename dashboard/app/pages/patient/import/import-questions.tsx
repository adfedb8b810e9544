import { useState } from 'preact/hooks';
import {
  Button,
  CheckboxesField,
  fieldErrorIf,
  RadiosField,
  SelectField,
  TextField,
  type FieldError,
} from '../../../design/index.ts';
import {
  COLUMN_MEANINGS,
  columnRoleFor,
  resolveTimeZoneInput,
  selectPeople,
  SPREADSHEET_EPOCHS,
  unitName,
  type DateOrder,
  type ImportAnswers,
  type ImportOverview,
  type RejectDetails,
  type SpreadsheetEpoch,
} from '#client/clinical';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { currentLocale, listText } from '../../../i18n/locale.ts';
import { t } from '../../../i18n/translate.ts';
import { importedPersonName } from './file-overview.tsx';

interface OpenQuestions {
  readonly zone: boolean;
  readonly order: boolean;
  /** The first serial date of a spreadsheet, in each of the two epochs. */
  readonly dates: readonly string[];
  readonly units: readonly { readonly column: string; readonly choices: readonly string[] }[];
  /** Whether the columns are in an archive or a folder, whose tables share each answer. */
  readonly hasParts: boolean;
  /** The columns of a table in which no time or measure was recognised, or that may date it better. */
  readonly columns: readonly { readonly column: string; readonly holds: RejectDetails['holds'] }[];
  readonly people: readonly { readonly value: string; readonly label: string }[];
  /** The preselected people: the record's owner, if known. */
  readonly chosen: readonly string[];
}

/** Whether everybody in the file is imported without confirmation, or the user has already chosen. */
export const isPatientUnambiguous = (
  overview: ImportOverview | undefined,
  { people }: ImportAnswers,
): boolean => people !== undefined || overview?.people.every(({ isTaken }) => isTaken) === true;

function openQuestions(overview: ImportOverview, answers: ImportAnswers): OpenQuestions {
  const { leftOut, people, failure } = overview;
  const has = (code: string): boolean => leftOut.some((left) => left.code === code);
  const inTables = leftOut.flatMap(({ code, about }) =>
    code === 'person-missing' ? (about?.choices ?? []) : [],
  );
  const undecided = isPatientUnambiguous(overview, answers) ? [] : people;
  const isStrange = failure?.code === 'no-time-column' || failure?.code === 'no-measure-column';
  return {
    zone: has('zone-missing'),
    order: has('date-order-missing'),
    dates: leftOut.find(({ code }) => code === 'date-number')?.about?.choices ?? [],
    units: leftOut
      .flatMap(({ code, about }) =>
        code === 'unit-missing' && about?.column !== undefined
          ? [{ column: about.column, choices: about.choices ?? [] }]
          : [],
      )
      .filter(({ column }, i, all) => all.findIndex((one) => one.column === column) === i),
    hasParts: leftOut.some(({ part }) => part !== undefined),
    columns: leftOut.flatMap(({ code, about: { column, holds } = {} }) =>
      column !== undefined &&
      (holds || (isStrange && (code === 'column-unknown' || code === 'column-qualified')))
        ? { column, holds }
        : [],
    ),
    chosen: selectPeople(people).map(({ id }) => id),
    people: [
      ...undecided.map((one) => ({
        value: one.id,
        label: listText(
          [
            importedPersonName(people, one),
            one.born ?? '',
            one.isOther === true ? t('patient.import.not-you') : '',
          ].filter(Boolean),
        ),
      })),
      ...[...new Set(inTables)]
        .filter((value) => !undecided.some(({ id }) => id === value))
        .map((value) => ({ value, label: value })),
    ],
  };
}

export function hasQuestions(overview: ImportOverview, answers: ImportAnswers): boolean {
  const { zone, order, dates, units, columns, people } = openQuestions(overview, answers);
  return zone || order || dates.length + units.length + columns.length + people.length > 0;
}

/** The answers so far; unanswered fields are empty. */
interface FormAnswers {
  readonly zone: string;
  readonly order?: DateOrder;
  readonly daysSince?: SpreadsheetEpoch;
  readonly units: Readonly<Record<string, string>>;
  readonly columns: Readonly<Record<string, string>>;
  readonly people: readonly string[];
}

function answersWith(before: ImportAnswers, open: OpenQuestions, values: FormAnswers): ImportAnswers {
  const units = Object.entries(values.units).map(([measure, unit]) => ({ measure, unit }));
  const held = Object.fromEntries(Object.entries(values.columns).filter(([, meaning]) => meaning !== ''));
  return {
    ...before,
    ...(open.zone ? { zone: values.zone } : {}),
    ...(values.order === undefined ? {} : { dateOrder: values.order }),
    ...(values.daysSince === undefined ? {} : { daysSince: values.daysSince }),
    ...(units.length === 0 ? {} : { units: [...(before.units ?? []), ...units] }),
    ...(Object.keys(held).length === 0 ? {} : { columns: { ...before.columns, ...held } }),
    ...(open.people.length === 0 || values.people.length === 0 ? {} : { people: values.people }),
  };
}

function problemsOf(open: OpenQuestions, values: FormAnswers): FieldError[] {
  const isNobody = open.people.length > 0 && values.people.length === 0;
  const isNoZone = open.zone && resolveTimeZoneInput(values.zone) === undefined;
  return [
    ...fieldErrorIf(isNoZone, 'import-zone', t('patient.import.wrong.zone')),
    ...fieldErrorIf(isNobody, 'import-people', t('patient.import.wrong.people')),
  ];
}

/** Asks about a file's ambiguities, once for the whole file. */
export function ImportQuestions({
  overview,
  answers,
  onAnswer,
}: {
  overview: ImportOverview;
  answers: ImportAnswers;
  onAnswer: (answers: ImportAnswers) => void;
}) {
  const open = openQuestions(overview, answers);
  const [values, setValues] = useState<FormAnswers>({
    zone: answers.zone ?? Intl.DateTimeFormat().resolvedOptions().timeZone,
    ...(answers.dateOrder === undefined ? {} : { order: answers.dateOrder }),
    units: {},
    columns: {},
    people: answers.people ?? open.chosen,
  });
  const [problems, setProblems] = useState<FieldError[]>([]);
  const answer = (): void => {
    const found = problemsOf(open, values);
    setProblems(found);
    if (found.length === 0) onAnswer(answersWith(answers, open, values));
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || !(event.target instanceof HTMLInputElement)) return;
    // Enter answers the question; it must not store the file.
    event.preventDefault();
    answer();
  };
  return (
    <div class="stack" onKeyDown={onKeyDown}>
      {open.zone ? (
        <TextField
          name="import-zone"
          label={t('patient.import.ask.zone')}
          hint={t('patient.import.ask.zone.hint')}
          value={values.zone}
          onInput={(zone) => setValues({ ...values, zone })}
          problems={problems}
          width="medium"
        />
      ) : null}
      <DateQuestions open={open} values={values} onSay={setValues} />
      <ColumnQuestions open={open} values={values} onSay={setValues} />
      {open.people.length === 0 ? null : (
        <CheckboxesField
          name="import-people"
          label={t('patient.import.ask.people')}
          values={values.people}
          onChange={(people) => setValues({ ...values, people })}
          choices={open.people}
          problems={problems}
        />
      )}
      <div class="actions">
        <Button kind="secondary" onClick={answer}>
          {t('patient.import.ask.done')}
        </Button>
      </div>
    </div>
  );
}

/** Asks how to read numeric dates. */
function DateQuestions({
  open,
  values,
  onSay,
}: {
  open: OpenQuestions;
  values: FormAnswers;
  onSay: (values: FormAnswers) => void;
}) {
  return (
    <>
      {open.order ? (
        <RadiosField
          name="import-order"
          label={t('patient.import.ask.order')}
          value={values.order}
          onChange={(order) => onSay({ ...values, order })}
          choices={[
            { value: 'dmy', label: t('patient.import.ask.order.day') },
            { value: 'mdy', label: t('patient.import.ask.order.month') },
            { value: 'ymd', label: t('patient.import.ask.order.year') },
          ]}
        />
      ) : null}
      {open.dates.length === 0 ? null : (
        <RadiosField
          name="import-days"
          label={t('patient.import.ask.days')}
          value={open.dates[SPREADSHEET_EPOCHS.findIndex((year) => year === values.daysSince)]}
          onChange={(date) => {
            const daysSince = SPREADSHEET_EPOCHS[open.dates.indexOf(date)];
            onSay({ ...values, ...(daysSince === undefined ? {} : { daysSince }) });
          }}
          choices={open.dates.map((date) => ({ value: date, label: date }))}
        />
      )}
    </>
  );
}

function meaningName(meaning: string): string {
  const role = columnRoleFor(meaning);
  if (typeof role === 'object') return measurementName(role.code);
  if (role === 'pressure') return `${measurementName('85354-9')} (120/80)`;
  const isOffered = role === 'time' || role === 'laboratory' || role === 'test' || role === 'value';
  return t(`patient.import.ask.column.${isOffered ? role : 'none'}`);
}

/** Asks for a column's unit and for what it contains. */
function ColumnQuestions({
  open,
  values,
  onSay,
}: {
  open: OpenQuestions;
  values: FormAnswers;
  onSay: (values: FormAnswers) => void;
}) {
  return (
    <>
      {open.units.map(({ column, choices }, i) => (
        <RadiosField
          key={column}
          name={`import-unit-${i}`}
          label={t('patient.import.ask.unit', { column })}
          {...(open.hasParts && { hint: t('patient.import.ask.unit.hint') })}
          value={values.units[column]}
          onChange={(unit) => onSay({ ...values, units: { ...values.units, [column]: unit } })}
          choices={choices.map((value) => ({ value, label: currentLocale().unit(unitName(value)) }))}
        />
      ))}
      {open.columns.map(({ column, holds }, i) => (
        <SelectField
          key={column}
          name={`import-column-${i}`}
          label={t('patient.import.ask.column', { column })}
          {...(holds && { hint: t(`patient.import.ask.holds.${holds}`) })}
          value={values.columns[column] ?? ''}
          onChange={(meaning) => onSay({ ...values, columns: { ...values.columns, [column]: meaning } })}
          options={['', ...COLUMN_MEANINGS].map((value) => ({ value, label: meaningName(value) }))}
        />
      ))}
    </>
  );
}
