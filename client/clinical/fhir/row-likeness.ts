/**
 * Relates the readings of a table's row under different answers. A reading has a trace, which no zone, specimen or name
 * of a file changes. Its row tells which traces another unit, decimal mark, column or order of dates would have given.
 */
import { categoryOf } from '../category.ts';
import { convertUnit } from '../codes/units.ts';
import { MEASURED } from '../codes/vital-sign-codes.ts';
import { commonUnits } from '../datatypes/parse-value.ts';
import { rowKeywordOf } from './unread-columns.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import type { StoredForm } from '../identity/origin.ts';

/** An Observation that was made from a table's row. */
export interface RowReading {
  /** Equal for two readings that differ at most in their range, flags, status or notes. */
  readonly statement: string;
  readonly category: string;
  /** The name of the test, without its specimen or panel. */
  readonly test: string;
  /** The day and any time on the clock, without a zone. */
  readonly time: string;
  readonly value: string;
}

/** A likeness of a reading, with the category and month in which such a reading would be stored. */
export interface RowTrace extends Pick<StoredForm, 'category' | 'month'> {
  readonly text: string;
  /** Set if two different readings often share this likeness. */
  readonly isWeak: boolean;
}

const NUMBER = /^[<>≤≥= ]*(-?\d+(?:[.,]\d+)*)(?: *[\p{L}°%].*)?$/u;

/** The values that a cell may be read as: its last mark is decimal, or groups thousands. */
function valuesIn(cell: string): string[] {
  const [, digits] = NUMBER.exec(cell) ?? [];
  if (digits === undefined) return [cell.toLowerCase()];
  const decimal = digits.replaceAll(/[.,](?=.*[.,])/g, '').replace(',', '.');
  return [decimal, ...(/\.\d{3}$/.test(decimal) ? [decimal.replace('.', '')] : [])].map((one) =>
    String(Number(one)),
  );
}

const stemOf = (name = ''): string => name.toLowerCase().replace(/ [([].*/, '');

export function rowReadingOf(resource: Resource | undefined): RowReading | undefined {
  const time = textOf(resource?.['effectiveDateTime']);
  if (resource?.resourceType !== 'Observation' || !rowKeywordOf(resource) || !time) return undefined;
  const { code, component, valueString } = resource;
  const quantities = [resource, ...objectsOf(component)].flatMap((one) => objectsOf(one['valueQuantity']));
  // A stored decimal with trailing zeros is read as a text.
  const numbers = quantities.map((one) => Number(one['value'])).join('/');
  const [value = ''] = numbers === '' ? valuesIn(textOf(valueString) ?? '') : [numbers];
  const name = textOf(at(code, 'text') ?? at(code, 'coding', 'display'));
  return {
    statement: JSON.stringify([name, time, value, at(quantities[0], 'unit')]),
    category: categoryOf(resource),
    test: stemOf(name),
    time: time.replace(/(?<=T.*)(?:Z|[+-].*)$/, ''),
    value,
  };
}

const traceOf = ({ category, test, time, value }: RowReading, isWeak: boolean): RowTrace => ({
  text: `${time} ${test} ${value}`,
  category,
  month: time.slice(0, 7),
  isWeak,
});

/** A reading's own trace. A vital sign with a time has a second, in case its column was taken for another measure. */
export const ownTraces = (reading: RowReading): [RowTrace, ...RowTrace[]] => [
  traceOf(reading, false),
  ...(reading.category === 'vital-signs' && reading.time.includes('T')
    ? [traceOf({ ...reading, test: '' }, true)]
    : []),
];

/** A vital sign is stored in its standard unit. */
const asStored = (values: readonly string[], signs: typeof MEASURED): string[] =>
  signs
    .flatMap((sign) =>
      commonUnits(sign).flatMap((unit) => values.map((one) => convertUnit(Number(one), unit, sign.ucum))),
    )
    .filter(Number.isFinite)
    .map(String);

export const withDayAndMonthExchanged = (time: string): string =>
  time.replace(/^(\d{4})-(\d\d)-(0\d|1[0-2])/, '$1-$3-$2');

/** A reading's day with each of its numbers. These traces ignore its test and time of day. */
export const dayTraces = ({ category, time, value }: Omit<RowReading, 'statement' | 'test'>): RowTrace[] =>
  value.split(/(?<=\d)\/(?=\d)/).map((one) => ({
    text: `${time.slice(0, 10)}  ${one}`,
    category,
    month: time.slice(0, 7),
    isWeak: true,
  }));

/** The traces by which an erased or withheld reading is found. One without a value says that its day has such a reading. */
export const decidedTraces = (reading: RowReading): [RowTrace, ...RowTrace[]] => [
  traceOf(reading, false),
  ...dayTraces(reading),
  ...dayTraces({ ...reading, value: '' }),
];

/** The values that a reading's own cell would have given as any test, in any unit. */
export function possibleValues({ value }: RowReading, cell = ''): string[] {
  const written = cell === '' ? [] : valuesIn(cell);
  return [...new Set([value, ...written, ...asStored(written, MEASURED)])];
}

/**
 * The traces that other readings of a reading's row would have.
 * @param cells the cell of its value, and those that were not read
 */
export function possibleTraces(reading: RowReading, cells: readonly string[]): RowTrace[] {
  const written = cells.filter(Boolean).flatMap(valuesIn);
  const signs = MEASURED.filter(({ display }) => stemOf(display) === reading.test);
  const values = new Set([reading.value, ...written, ...asStored(written, signs)]);
  const exchanged = withDayAndMonthExchanged(reading.time);
  const own = [reading.value, ...valuesIn(cells[0] ?? '')];
  return [...values].flatMap((value) => [
    // An unread cell may well be the value of another measure.
    ...ownTraces({ ...reading, value }).filter(({ isWeak }) => !isWeak || own.includes(value)),
    ...(exchanged === reading.time ? [] : [traceOf({ ...reading, value, time: exchanged }, true)]),
  ]);
}
