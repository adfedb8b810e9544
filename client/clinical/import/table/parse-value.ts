import type { Comparator } from '../../vitals/measure.ts';
import { convertUnit, knownUnit } from '../../vitals/units.ts';
import { STEPS, type VitalSign } from '../../vitals/vital-sign-codes.ts';
import { lookupOwn } from '../../resource.ts';

/** What parts whole from fraction in a table, where its numbers show it. */
export type DecimalMark = '.' | ',';

/** What devices and spreadsheets write into a cell that has no value. */
const NONE = /^(?:[-–—.?]+|null|nil|none|n\/?a|n\.a\.|nan|#n\/a|undefined|k\.?\s?a\.?|leer)$/i;
export const isBlankCell = (cell: string): boolean => cell === '' || NONE.test(cell);

const QUANTITY = /^([+-]?\d[\d.,'’\s\u00A0\u202F]*(?:e[+-]?\d{1,2}\b)?)(.*)$/isu;
const EXPONENT = /^[+-]?\d+(?:[.,]\d+)?e[+-]?\d{1,2}$/i;
/** `5'9"`, `11 st 3.5 lb`, `7lb 8oz`. */
const IN_PARTS = /^(\d{1,3})\s?([^\d\s.,]+)\.?\s?(\d{1,2}(?:[.,]\d+)?)\s?([^\d\s]*)$/;
const GROUPED = /^[+-]?\d{1,3}(?:([.,])\d{3})(?:\1\d{3})*$/;

/** The decimal mark that a number shows by itself; undefined when it could be one between thousands. */
export function inferDecimalMark(cell: string): DecimalMark | undefined {
  const digits = (QUANTITY.exec(splitComparator(cell)[1])?.[1] ?? '').trim();
  const marks = digits.replaceAll(/[^.,]/g, '');
  if (marks === '' || (GROUPED.test(digits) && !digits.startsWith('0'))) return undefined;
  const last = marks.at(-1) as DecimalMark;
  return marks.indexOf(last) === marks.length - 1 ? last : undefined;
}

/**
 * A number as people write it, with marks or spaces between thousands. One mark before three digits stands between
 * thousands in whole numbers, and before a fraction in others, unless the table shows another habit.
 */
export function parseNumberCell(text: string, isWhole: boolean, mark?: DecimalMark): number | undefined {
  const digits = text.trim().replaceAll(/(?<=\d)['’\s\u00A0\u202F](?=\d{3}(?!\d))/gu, '');
  const single = /^([+-]?\d+)([.,])(\d+)$/.exec(digits);
  const grouped = GROUPED.exec(digits);
  let value: number;
  if (/^[+-]?\d{1,12}$/.test(digits)) value = Number(digits);
  else if (EXPONENT.test(digits)) value = Number(Number(digits.replace(',', '.')).toPrecision(12));
  else if (grouped && (!single || (mark === undefined ? isWhole : grouped[1] !== mark)))
    value = Number(digits.replaceAll(/[.,]/g, ''));
  else if (single) value = Number(`${single[1]}.${single[3]}`);
  else {
    const shown = inferDecimalMark(digits);
    const [whole = '', fraction = ''] = shown === undefined ? [] : digits.split(shown);
    if (!GROUPED.test(whole) || !/^\d+$/.test(fraction)) return undefined;
    value = Number(`${whole.replaceAll(/[.,]/g, '')}.${fraction}`);
  }
  return isWhole && !Number.isInteger(value) ? undefined : value;
}

/** Whether `250,000` or `1.020` could have its mark between thousands, and the table does not show which it is. */
export const isAmbiguousNumber = (text: string, mark: DecimalMark | undefined): boolean =>
  mark === undefined && /^[+-]?[1-9]\d{0,2}[.,]\d{3}$/.test(text.trim());

const COMPARATORS: Readonly<Record<string, Comparator>> = {
  '<': '<',
  '<=': '<=',
  '≤': '<=',
  '>': '>',
  '>=': '>=',
  '≥': '>=',
};

/** `< 40` as its comparator and the rest. */
export function splitComparator(cell: string): readonly [Comparator | undefined, string] {
  const [written = '', sign = ''] = /^([<>]=?|[≤≥])\s*/.exec(cell) ?? [];
  return [lookupOwn(COMPARATORS, sign), cell.slice(written.length)];
}

/** A value with the unit that its cell names, as UCUM or as it was written. */
export interface CellQuantity {
  readonly value: number;
  readonly unit?: string;
  readonly comparator?: Comparator;
}

/** Units that people write in two parts, `11 st 3 lb`: the smaller one, and how many of it make the larger. */
const MINOR_UNITS: Readonly<Record<string, readonly [string, number]>> = {
  '[stone_av]': ['[lb_av]', 14],
  '[lb_av]': ['[oz_av]', 16],
  '[ft_i]': ['[in_i]', 12],
};

/** The unit in which people write what is left of a whole number of this one; undefined when they do not. */
export const minorUnit = (ucum: string): readonly [string, number] | undefined =>
  lookupOwn(MINOR_UNITS, ucum);

/** A quantity written in two units, converted to the smaller one. */
function inParts(cell: string): CellQuantity | undefined {
  const [, whole = '', unit = '', rest = '', restUnit = ''] =
    IN_PARTS.exec(cell.replaceAll('’', "'").replaceAll(/''|”/g, '"')) ?? [];
  const [part, count] = minorUnit(knownUnit(unit) ?? '') ?? [];
  if (part === undefined || count === undefined) return undefined;
  const value = Number(rest.replace(',', '.'));
  const isPart = value < count && (restUnit === '' || knownUnit(restUnit) === part);
  return isPart ? { value: Number((Number(whole) * count + value).toPrecision(12)), unit: part } : undefined;
}

/** `121`, `121 mmHg`, `10.432` steps, `5'9"`, `< 40`; undefined when it is no number. */
export function parseQuantityCell(
  cell: string,
  sign: VitalSign,
  mark?: DecimalMark,
): CellQuantity | undefined {
  const [comparator, bound] = splitComparator(cell);
  const quantity = exactQuantity(bound, sign, mark);
  return quantity && comparator ? { ...quantity, comparator } : quantity;
}

function exactQuantity(cell: string, sign: VitalSign, mark?: DecimalMark): CellQuantity | undefined {
  const parts = inParts(cell);
  if (parts) return parts;
  const match = QUANTITY.exec(cell);
  const value = match && parseNumberCell(match[1] ?? '', sign === STEPS, mark);
  // 7:0 is a typing error, and no unit begins so.
  if (!match || value === undefined || value === null || /^[:;=]/.test(match[2] ?? '')) return undefined;
  // A degree of nobody knows what is no unit.
  const unit = (match[2] ?? '').trim().replace(/^°$/, '');
  return unit === '' ? { value } : { value, unit: knownUnit(unit) ?? unit };
}

/** Units of which people use several, so that a number alone says nothing. */
const IN_USE: Readonly<Record<string, readonly string[]>> = {
  'mmol/L': ['mmol/L', 'mg/dL'],
  kg: ['kg', '[lb_av]'],
  cm: ['cm', 'm', '[in_i]'],
  Cel: ['Cel', '[degF]'],
};
/** Who writes fractions with a comma weighs in kilograms; Quebec weighs in pounds, and there no adult has so few. */
const POUNDS_MIN_WITH_COMMA = 100;

/** Units that a number of this sign may be in, best known first. */
export const commonUnits = (sign: VitalSign): readonly string[] => IN_USE[sign.ucum] ?? [sign.ucum];

/**
 * The one unit in which all of these numbers can be true of a living person; undefined when several can, and always for
 * glucose, where a wrong guess makes a low value a high one.
 */
export function inferUnit(
  sign: VitalSign,
  values: readonly number[],
  mark?: DecimalMark,
): string | undefined {
  const units = commonUnits(sign);
  if (units.length === 1) return units[0];
  if (sign.ucum === 'mmol/L' || values.length === 0) return undefined;
  const [low, high] = sign.plausible;
  const fits = (unit: string, value: number): boolean => {
    const converted = convertUnit(value, unit, sign.ucum);
    return converted !== undefined && converted >= low && converted <= high;
  };
  // What is true of nobody in any unit, such as a 0 for "not measured", speaks for none.
  const possible = values.filter((value) => units.some((unit) => fits(unit, value)));
  const fitting = units.filter(
    (unit) =>
      possible.every((value) => fits(unit, value)) &&
      !(mark === ',' && unit === '[lb_av]' && possible.every((value) => value < POUNDS_MIN_WITH_COMMA)),
  );
  return possible.length > 0 && fitting.length === 1 ? fitting[0] : undefined;
}
