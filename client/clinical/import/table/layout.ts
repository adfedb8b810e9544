/** Infers the meaning and format of a table's columns from its header and first rows. */
import { convertUnit, knownUnit } from '../../vitals/units.ts';
import {
  inferDecimalMark,
  inferUnit,
  isBlankCell,
  minorUnit,
  parseQuantityCell,
  type DecimalMark,
} from './parse-value.ts';
import { DIASTOLIC, RESPIRATION, SYSTOLIC, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import type { ImportAnswers } from '../import-item.ts';
import { normalizeHeading, parseHeading, type ColumnHeading } from './column-heading.ts';
import {
  columnRoleFor,
  DEVICE_TABLE_FORMATS,
  timeColumnRank,
  type ColumnRole,
  type DeviceTableFormat,
} from './column-names.ts';
import { inferDateOrder, parseTimeCell, type DateOrder, type TimeCell } from './parse-time.ts';
import { parseTimeZone, resolveTimeZoneInput, type ImportTimeZone } from './time-zone.ts';

/** The first rows of a table, from which its conventions are inferred. */
type SampleRows = readonly (readonly string[])[];

export interface ImportColumn extends ColumnHeading {
  readonly index: number;
}
/** A column of one measure, or of both pressures. */
export interface MeasureColumn extends ImportColumn {
  readonly role: VitalSign | 'pressure';
  /** Its own, the person's, the device's, or the only one that its values allow. */
  readonly unit?: string;
  /** The column with the rest, in the part of the unit: stones here, pounds there. */
  readonly rest?: number;
}

/** What every column of a table means, and by which habits its cells are written. */
export interface TableLayout {
  readonly line: number;
  readonly columns: readonly ImportColumn[];
  readonly form: DeviceTableFormat | undefined;
  readonly measures: readonly MeasureColumn[];
  /** One column, or one with the date and one with the clock. */
  readonly times: readonly ImportColumn[];
  /** The index of each of these columns; -1 where the table has none. */
  readonly at: Readonly<Record<'zone' | 'unit' | 'kind' | 'value' | 'event' | 'person' | 'control', number>>;
  /** Whom the rows are about, where a column says it. */
  readonly people: readonly string[];
  readonly mark: DecimalMark | undefined;
  readonly zone: ImportTimeZone | undefined;
  readonly order: DateOrder | undefined;
}

/** Whether a person may say that a column holds this. */
export const isColumnMeaning = (text: string): boolean => columnRoleFor(normalizeHeading(text)) !== undefined;

const isSign = (role: ColumnRole | undefined): role is VitalSign => typeof role === 'object';
export const isMeasureColumn = (column: ImportColumn): column is MeasureColumn =>
  isSign(column.role) || column.role === 'pressure';

/** What is known of a table before it is read: what the person said, and how its file is called. */
export type TableHints = ImportAnswers & { readonly name?: string };

const formOf = (
  columns: readonly ColumnHeading[],
  { name = '' }: TableHints,
): DeviceTableFormat | undefined =>
  DEVICE_TABLE_FORMATS.find(
    ({ headings, file }) =>
      file?.test(name) !== false &&
      headings.every((heading) => columns.some(({ words }) => words === heading)),
  );

/** Beside these, sugar is what somebody ate. */
const FOOD =
  /(?:^| )(?:carbs?|carbohydrates?|protein|fat|fats|fiber|fibre|kohlenhydrate|eiweiss|eiweiß|fett|glucides|proteines|lipides|carbohidratos|proteinas|grasas)(?: |$)/;
const SUGAR = /^(?:sugars?|zucker|azucar|sucre|cukier)(?: |$)/;

/** The columns of a heading row, by their words and by what the person said of them. */
export function parseHeaderRow(row: readonly string[], answers: TableHints): ImportColumn[] {
  const said = new Map(
    Object.entries(answers.columns ?? {}).map(([name, meaning]) => [
      normalizeHeading(name),
      normalizeHeading(meaning),
    ]),
  );
  const headings = row.map(parseHeading);
  const form = formOf(headings, answers);
  const isFood = row.filter((text) => FOOD.test(normalizeHeading(text))).length > 1;
  const columns = headings.map(({ role: found, ...plain }, index): ImportColumn => {
    const isEaten = isFood && SUGAR.test(plain.words);
    const own = form?.columns?.[plain.words] ?? (found === 'value' ? form?.value : undefined) ?? found;
    const heading: ColumnHeading = own === undefined || isEaten ? plain : { ...plain, role: own };
    const meaning = said.get(heading.words) ?? said.get(normalizeHeading(plain.text));
    if (meaning === undefined) return { ...heading, index };
    const role = columnRoleFor(meaning);
    const { isSummary: _, role: __, ...rest } = heading;
    return { ...rest, index, ...(role === undefined ? {} : { role }) };
  });
  const [first, ...others] = columns;
  // Garmin gives the column of its days no name; rows of titles and of units have other gaps, or no names at all.
  const isNamed =
    others.every(({ text }) => text !== '') && others.some(({ text }) => knownUnit(text) === undefined);
  return first?.words === '' && isNamed && !others.some(({ role }) => role === 'time')
    ? [{ ...first, text: '1', role: 'time' }, ...others]
    : columns;
}

/** A heading row names a time and a measure; data do not. */
export const isHeaderRow = (columns: readonly ImportColumn[]): boolean =>
  columns.some(({ role }) => role === 'time') &&
  (columns.some(isMeasureColumn) ||
    ['kind', 'value'].every((role) => columns.some((one) => one.role === role)));

/**
 * A heading row of a table without a measure, such as of meals or sleep: what stands under it is in none of our columns.
 * @param isAfterGap an empty line or a title stands before it
 */
export const isUnrelatedHeaderRow = (columns: readonly ImportColumn[], isAfterGap: boolean): boolean => {
  const named = columns.filter(({ text }) => text !== '');
  return (
    named.length > 1 &&
    (isAfterGap || named.some(({ role }) => role === 'time')) &&
    !named.some(({ text }) => /^[\d.,:/-]+$/.test(text))
  );
};

export function inferTableLayout(
  line: number,
  columns: readonly ImportColumn[],
  rows: SampleRows,
  answers: TableHints,
): TableLayout {
  const form = formOf(columns, answers);
  const times = timesOf(columns, rows);
  const mark = markOf(columns, rows);
  const order = answers.dateOrder ?? orderOf(times, rows);
  const zone = parseTimeZone(form?.zone ?? '') ?? resolveTimeZoneInput(answers.zone ?? '');
  const place = (role: ColumnRole): number => columns.findIndex((column) => column.role === role);
  const at = {
    zone: place('zone'),
    unit: place('unit'),
    kind: place('kind'),
    value: place('value'),
    person: place('person'),
    control: place('control'),
    event: columns.findIndex(({ words }) => words === (form?.events ?? form?.days)?.heading),
  };
  return {
    line,
    // A time that cannot be read is a column that was not read.
    columns: columns.map((column) => {
      const { role, ...unread } = column;
      return role === 'time' && !times.includes(column) && isStrange(column, rows) ? unread : column;
    }),
    times,
    at,
    people: [...new Set(cellsOf(rows, at.person))],
    measures: joined(
      columns
        .filter(isMeasureColumn)
        .map((column) => breathsOr(column, rows))
        .map((column) => withUnit(column, rows, { answers, form, mark, hasUnits: at.unit >= 0 })),
      rows,
    ),
    form,
    mark,
    zone,
    order,
  };
}

const cellsOf = (rows: SampleRows, index: number): string[] =>
  rows.map((row) => (row[index] ?? '').trim()).filter((cell) => !isBlankCell(cell));

function withUnit(
  column: MeasureColumn,
  rows: SampleRows,
  known: {
    answers: ImportAnswers;
    form: DeviceTableFormat | undefined;
    mark: DecimalMark | undefined;
    hasUnits: boolean;
  },
): MeasureColumn {
  const { role } = column;
  if (role === 'pressure') return column;
  const said = (known.answers.units ?? []).find(
    ({ measure, unit }) =>
      (measure === undefined ||
        normalizeHeading(measure) === column.words ||
        columnRoleFor(normalizeHeading(measure)) === role) &&
      fitsSign(unit, role),
  );
  // A unit that the file names and we know stands above what was said for the rest of it.
  if (column.unit !== undefined && (knownUnit(column.unit) !== undefined || said === undefined))
    return column;
  const unit = said?.unit ?? known.form?.units?.find((one) => fitsSign(one, role));
  if (unit !== undefined) return { ...column, unit: knownUnit(unit) ?? unit };
  const quantities = cellsOf(rows, column.index).flatMap(
    (cell) => parseQuantityCell(cell, role, known.mark) ?? [],
  );
  const plain = quantities.filter(({ unit: own }) => own === undefined).map(({ value }) => value);
  const inferred = known.hasUnits ? undefined : inferUnit(role, plain, known.mark);
  return inferred === undefined ? column : { ...column, unit: inferred };
}

const BREATHS_MAX = 60;
/** "RR" is a blood pressure in German and a respiratory rate in English: two numbers a cell, or one. */
const breathsOr = (column: MeasureColumn, rows: SampleRows): MeasureColumn => {
  const cells = cellsOf(rows, column.index);
  const isRate =
    column.words === 'rr' && cells.length > 0 && cells.every((cell) => Number(cell) <= BREATHS_MAX);
  return isRate ? { ...column, role: RESPIRATION } : column;
};

/** Stones with the pounds beside them, feet with inches: two columns of one value each time. */
function joined(measures: readonly MeasureColumn[], rows: SampleRows): readonly MeasureColumn[] {
  return measures.flatMap((column, i) => {
    const [before, next] = [measures[i - 1], measures[i + 1]];
    if (before && isRestOf(before, column, rows)) return [];
    return next && isRestOf(column, next, rows) ? { ...column, rest: next.index } : column;
  });
}

function isRestOf(column: MeasureColumn, next: MeasureColumn, rows: SampleRows): boolean {
  const [part, count] = minorUnit(column.unit ?? '') ?? [];
  if (part === undefined || count === undefined || next.unit !== part || next.role !== column.role)
    return false;
  const numbers = [column, next].map(({ index }) => cellsOf(rows, index).map((cell) => Number(cell)));
  return (numbers[0] ?? []).every(Number.isInteger) && (numbers[1] ?? []).every((rest) => rest < count);
}

const isStrange = (column: ImportColumn, rows: SampleRows): boolean =>
  cellsOf(rows, column.index).length > 0 && timesIn(column, rows).length === 0;

const fitsSign = (unit: string, sign: VitalSign): boolean =>
  convertUnit(1, knownUnit(unit) ?? unit, sign.ucum) !== undefined;

function markOf(columns: readonly ImportColumn[], rows: SampleRows): DecimalMark | undefined {
  const marks = new Set<DecimalMark>();
  for (const { index } of columns.filter((column) => isMeasureColumn(column) || column.role === 'value'))
    for (const cell of cellsOf(rows, index)) {
      const mark = cell.includes('/') ? undefined : inferDecimalMark(cell);
      if (mark !== undefined) marks.add(mark);
    }
  return marks.size === 1 ? [...marks][0] : undefined;
}

const timesIn = (column: ImportColumn, rows: SampleRows): TimeCell[] =>
  cellsOf(rows, column.index).flatMap((cell) => parseTimeCell(cell) ?? []);

/** The column that has date and clock; otherwise one for each. */
function timesOf(columns: readonly ImportColumn[], rows: SampleRows): ImportColumn[] {
  const named = columns
    .filter(({ role }) => role === 'time')
    .toSorted((a, b) => timeColumnRank(a.words) - timeColumnRank(b.words));
  const has = (test: (time: TimeCell) => boolean): ImportColumn | undefined =>
    named.find((column) => timesIn(column, rows).some(test));
  const whole = has(({ date, clock, epochMs }) => epochMs !== undefined || (date && clock) !== undefined);
  if (whole) return [whole];
  const [day, clock] = [
    has(({ date, clock: time }) => date !== undefined && time === undefined),
    has(({ date, clock: time }) => date === undefined && time !== undefined),
  ];
  const found = [day, clock].filter((column) => column !== undefined);
  return found.length === 0 ? named.slice(0, 1) : [...new Set(found)];
}

function orderOf(times: readonly ImportColumn[], rows: SampleRows): DateOrder | undefined {
  const shown = new Set(
    times.flatMap((column) => timesIn(column, rows)).flatMap((time) => inferDateOrder(time) ?? []),
  );
  return shown.size === 1 ? [...shown][0] : undefined;
}

/** The systolic and the diastolic columns that stand for one measurement each: the first with the first. */
export function pressurePairs(
  layout: TableLayout,
): (readonly [MeasureColumn | undefined, MeasureColumn | undefined])[] {
  const [upper, lower] = [SYSTOLIC, DIASTOLIC].map((sign) =>
    layout.measures.filter(({ role }) => role === sign),
  );
  const count = Math.max(upper?.length ?? 0, lower?.length ?? 0);
  return Array.from({ length: count }, (_, i) => [upper?.[i], lower?.[i]] as const);
}
