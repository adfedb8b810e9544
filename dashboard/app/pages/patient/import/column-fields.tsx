import './column-fields.css';
import { useRef } from 'preact/hooks';
import { fieldErrorIf, SelectField, TextField, type FieldError } from '../../../design/index.ts';
import { COLUMN_MEANINGS, columnRoleFor, type ImportQuestion, type ImportTable } from '#client/clinical';
import type { TranslationKey } from '../../../i18n/catalogue-en.ts';
import { measurementName } from '../../../i18n/clinical-names.ts';
import { hasTranslation, t } from '../../../i18n/translate.ts';

type Column = ImportTable['columns'][number];
type MeaningKey = Extract<TranslationKey, `patient.import.meaning.${string}`>;

/** Begins the meaning of a column whose test the user names. */
const NAMED_TEST = 'test: ';

/** The columns of all tables. An answer applies to each column with its key, so a key is listed once. */
export const columnsOf = (tables: readonly ImportTable[]): Column[] => [
  ...new Map(tables.flatMap(({ columns }) => columns).map((column) => [column.key, column])).values(),
];

const columnFieldName = (place: number): string => `import-column-${place}`;

/** A column's heading, or its position if it has none. */
export const columnName = (key: string): string =>
  /^#\d+$/.test(key) ? t('patient.import.column.number', { number: key.slice(1) }) : key;

/** A comma would not do between cells, which may have decimal commas. */
export const cellsText = (cells: readonly string[]): string =>
  t('patient.import.cells', { cells: cells.join(' | ') });

export function meaningName(meaning: string): string {
  if (meaning.startsWith(NAMED_TEST)) return meaning.slice(NAMED_TEST.length);
  const key = `patient.import.meaning.${meaning.replaceAll(' ', '-')}`;
  if (hasTranslation(key)) return t(key as string as MeaningKey);
  const role = columnRoleFor(meaning);
  if (role === 'pressure') return `${measurementName('85354-9')} (120/80)`;
  return typeof role === 'object' ? measurementName(role.code) : meaning;
}

/** A doubt about a column needs an answer, and so does the name of a test. */
export function columnProblems(
  columns: readonly Column[],
  chosen: ReadonlyMap<string, string>,
  questions: readonly ImportQuestion[],
): FieldError[] {
  const doubted = questions.filter(({ answer, code }) => answer === 'columns' && code !== 'column-unknown');
  return columns.flatMap(({ key }, place) => {
    const name = columnFieldName(place);
    const isUnnamed = chosen.get(key)?.trim() === NAMED_TEST.trim();
    const isOpen = !chosen.has(key) && doubted.some((one) => one.key === key);
    return [
      ...fieldErrorIf(isUnnamed, `${name}-test`, t('patient.import.wrong.test')),
      ...fieldErrorIf(isOpen, name, t('patient.import.wrong.answer')),
    ];
  });
}

interface ColumnFieldsProps {
  columns: readonly Column[];
  questions: readonly ImportQuestion[];
  /** The meanings that were chosen or are proposed. */
  chosen: ReadonlyMap<string, string>;
  problems: readonly FieldError[];
  isOpen: boolean;
  onChoose: (key: string, meaning: string) => void;
}

/** A field for each column. Those that raise a question come first, and the others can be unfolded. */
export function ColumnFields(props: ColumnFieldsProps) {
  const { columns, questions, chosen, isOpen } = props;
  // A field stays in its place, and keeps its reason, once its question is answered.
  const asked = useRef(
    new Map<string, ImportQuestion | undefined>([...chosen.keys()].map((key) => [key, undefined])),
  ).current;
  for (const question of questions) if (question.answer === 'columns') asked.set(question.key, question);
  const fieldsOf = (isAsked: boolean) =>
    columns.flatMap((column, place) =>
      asked.has(column.key) === isAsked ? (
        <ColumnField
          key={column.key}
          {...props}
          column={column}
          place={place}
          question={asked.get(column.key)}
        />
      ) : (
        []
      ),
    );
  const first = fieldsOf(true);
  const others = fieldsOf(false);
  return (
    <>
      {first.length === 0 ? null : <div class="column-fields">{first}</div>}
      {others.length === 0 ? null : (
        <details open={isOpen}>
          <summary>
            {t(first.length === 0 ? 'patient.import.columns' : 'patient.import.columns.other', {
              count: others.length,
            })}
          </summary>
          <div class="column-fields">{others}</div>
        </details>
      )}
    </>
  );
}

function ColumnField({
  column: { key, samples, meaning },
  place,
  question,
  chosen,
  problems,
  onChoose,
}: ColumnFieldsProps & { column: Column; place: number; question: ImportQuestion | undefined }) {
  const isDoubted = question !== undefined && question.code !== 'column-unknown';
  const value = chosen.get(key) ?? (isDoubted ? '' : (meaning ?? 'ignore'));
  const isNamed = value.startsWith(NAMED_TEST);
  const cells = question?.samples.length ? question.samples : samples;
  const hints = [
    isDoubted
      ? t(question.code === 'column-rival' ? 'patient.import.why.rival' : 'patient.import.why.column')
      : '',
    cells.length === 0 ? t('patient.import.cells.none') : cellsText(cells),
  ];
  const others = COLUMN_MEANINGS.filter((one) => one !== 'ignore');
  const meanings = new Set(['ignore', ...others, ...(isNamed || value === '' ? [] : [value])]);
  return (
    <div>
      <SelectField
        name={columnFieldName(place)}
        label={t('patient.import.ask.column', { column: columnName(key) })}
        hint={hints.join(' ').trim()}
        value={isNamed ? NAMED_TEST : value}
        onChange={(next) => onChoose(key, next)}
        problems={isNamed ? [] : problems}
        options={[
          ...(value === '' ? [{ value, label: t('patient.import.select') }] : []),
          ...[...meanings].map((one) => ({ value: one, label: meaningName(one) })),
          { value: NAMED_TEST, label: t('patient.import.column.named') },
        ]}
      />
      {isNamed ? (
        <TextField
          name={`${columnFieldName(place)}-test`}
          label={t('patient.import.column.test', { column: columnName(key) })}
          hint={t('patient.import.column.test.hint')}
          value={value.slice(NAMED_TEST.length)}
          onInput={(name) => onChoose(key, NAMED_TEST + name)}
          problems={problems}
        />
      ) : null}
    </div>
  );
}
