import { convertUnit, knownUnit } from '../codes/units.ts';
import { STEPS, type VitalSign } from '../codes/vital-sign-codes.ts';
import { lookupOwn } from '../resource.ts';

/** The decimal separator of a table, if its numbers reveal it. */
export type DecimalMark = '.' | ',';

/** Placeholders that devices and spreadsheets write in empty cells. */
const NONE = /^(?:[-–—.?]+|null|nil|none|n\/?a|n\.a\.|nan|#n\/a|undefined|k\.?\s?a\.?|leer)$/i;
export const isBlankCell = (cell: string): boolean => cell === '' || NONE.test(cell);

const QUANTITY = /^([+-]?\d[\d.,'’\s\u00A0\u202F]*(?:e[+-]?\d{1,2}\b)?)(.*)$/isu;
const EXPONENT = /^[+-]?\d+(?:[.,]\d+)?e[+-]?\d{1,2}$/i;
/** Matches a value written in two units, such as `5'9"`, `11 st 3.5 lb` or `7lb 8oz`. */
const IN_PARTS = /^(\d{1,3})\s?([^\d\s.,]+)\.?\s?(\d{1,2}(?:[.,]\d+)?)\s?([^\d\s]*)$/;
const GROUPED = /^[+-]?\d{1,3}(?:([.,])\d{3})(?:\1\d{3})*$/;

/** Infers the decimal separator from a number. Returns undefined if it could be a thousands separator. */
export function inferDecimalMark(cell: string): DecimalMark | undefined {
  const digits = (QUANTITY.exec(splitComparator(cell)[1])?.[1] ?? '').trim();
  const marks = digits.replaceAll(/[^.,]/g, '');
  if (marks === '' || (GROUPED.test(digits) && !digits.startsWith('0'))) return undefined;
  const last = marks.at(-1) as DecimalMark;
  return marks.indexOf(last) === marks.length - 1 ? last : undefined;
}

/**
 * Parses a number that may have thousands separators or spaces. A single separator before three digits groups
 * thousands in whole-number measures and is a decimal separator otherwise, unless the table shows a different
 * convention.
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

/**
 * Whether the separator in `250,000` or `1.020` could group thousands, and the table does not show which it
 * is.
 */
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

/** Splits a value such as `< 40` into its comparator and the rest. */
export function splitComparator(cell: string): readonly [Comparator | undefined, string] {
  const [written = '', sign = ''] = /^([<>]=?|[≤≥])\s*/.exec(cell) ?? [];
  return [lookupOwn(COMPARATORS, sign), cell.slice(written.length)];
}

/** A value with the unit from its cell, as a UCUM code or as written. */
export interface CellQuantity {
  readonly value: number;
  readonly unit?: string;
  readonly comparator?: Comparator;
}

/** Units written in two parts, such as `11 st 3 lb`: the smaller unit, and how many of it make the larger. */
const MINOR_UNITS: Readonly<Record<string, readonly [string, number]>> = {
  '[stone_av]': ['[lb_av]', 14],
  '[lb_av]': ['[oz_av]', 16],
  '[ft_i]': ['[in_i]', 12],
};

/** The smaller unit in which a remainder of this unit is written; undefined if there is none. */
export const minorUnit = (ucum: string): readonly [string, number] | undefined =>
  lookupOwn(MINOR_UNITS, ucum);

/** A quantity written in two units, converted to the smaller one. */
export function parseQuantityInParts(cell: string): CellQuantity | undefined {
  const [, whole = '', unit = '', rest = '', restUnit = ''] =
    IN_PARTS.exec(cell.replaceAll('’', "'").replaceAll(/''|”/g, '"')) ?? [];
  const [part, count] = minorUnit(knownUnit(unit) ?? '') ?? [];
  if (part === undefined || count === undefined) return undefined;
  const value = Number(rest.replace(',', '.'));
  const isPart = value < count && (restUnit === '' || knownUnit(restUnit) === part);
  return isPart ? { value: Number((Number(whole) * count + value).toPrecision(12)), unit: part } : undefined;
}

/** Parses `121`, `121 mmHg`, `10.432` (steps), `5'9"` or `< 40`; undefined if the cell is not a number. */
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
  const parts = parseQuantityInParts(cell);
  if (parts) return parts;
  const match = QUANTITY.exec(cell);
  const value = match && parseNumberCell(match[1] ?? '', sign === STEPS, mark);
  // Reject typos such as `7:0`, since no unit starts with one of these characters.
  if (!match || value === undefined || value === null || /^[:;=]/.test(match[2] ?? '')) return undefined;
  // A bare degree sign does not say which scale is meant.
  const unit = (match[2] ?? '').trim().replace(/^°$/, '');
  return unit === '' ? { value } : { value, unit: knownUnit(unit) ?? unit };
}

/** Measures with several units in common use, for which a bare number is ambiguous. */
const IN_USE: Readonly<Record<string, readonly string[]>> = {
  'mmol/L': ['mmol/L', 'mg/dL'],
  kg: ['kg', '[lb_av]'],
  cm: ['cm', 'm', '[in_i]'],
  Cel: ['Cel', '[degF]'],
};
/**
 * The lowest weight that may be in pounds when written with a decimal comma. Regions that use a decimal comma
 * weigh in kilograms, except Quebec, where adults are weighed in pounds.
 */
const POUNDS_MIN_WITH_COMMA = 100;

/** The units that a value of this vital sign may be in, most common first. */
export const commonUnits = (sign: VitalSign): readonly string[] => IN_USE[sign.ucum] ?? [sign.ucum];

/**
 * The only unit in which all these numbers are plausible for a living person. Undefined if several fit, and
 * always for glucose, where a wrong guess would turn a low value into a high one.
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
  // Ignore values that are implausible in every unit, such as 0 for "not measured".
  const possible = values.filter((value) => units.some((unit) => fits(unit, value)));
  const fitting = units.filter(
    (unit) =>
      possible.every((value) => fits(unit, value)) &&
      !(mark === ',' && unit === '[lb_av]' && possible.every((value) => value < POUNDS_MIN_WITH_COMMA)),
  );
  return possible.length > 0 && fitting.length === 1 ? fitting[0] : undefined;
}

export type Comparator = '<' | '<=' | '>=' | '>';
