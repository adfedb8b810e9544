/** Parses every number that is typed into a page, by the importers' rules. An ambiguous number is asked about. */
import {
  isAmbiguousNumber,
  knownUnit,
  parseNumberCell,
  parseQuantityInParts,
  splitComparator,
  unitText,
  type CellQuantity,
} from '#client/clinical';
import { currentLocale } from '../../i18n/locale.ts';
import { t } from '../../i18n/translate.ts';
import { plainText, type Parsed } from './typed-text.ts';

const NUMBER_AND_UNIT =
  /^([+-]?\d+(?:[.,٫]\d+|[ '’٬]\d{3}(?!\d))*)\.? ?((?:[\p{L}%°℃℉×'"’”]|\/\p{L}|(?<= )10[*^e\p{No}]).*)?$/u;

/**
 * Parses `4,2`, `182 lb`, `5'9"` or `< 5 ng/L`. The caller must check the unit, which is any text after the number.
 *
 * @param isPossible settles an ambiguous separator: `3,250 kg` is a baby's weight
 */
export function parseTypedQuantity(
  typed: string,
  isPossible: (quantity: CellQuantity) => boolean = () => true,
): Parsed<CellQuantity> {
  const [comparator, text] = splitComparator(plainText(typed));
  const bound = comparator && { comparator };
  const inParts = parseQuantityInParts(text);
  if (inParts) return { value: { ...inParts, ...bound } };
  const [, digits = '', unit] = NUMBER_AND_UNIT.exec(text.replace(/^(-?)(?=[.,٫]\d)/, '$&0')) ?? [];
  const all = meaningsOf(digits).map((value) => ({ value, ...(unit && { unit }), ...bound }));
  const [first, second] = all.some(isPossible) ? all.filter(isPossible) : all;
  if (first === undefined) return { error: t('entry.number.wrong') };
  if (second === undefined) return { value: first };
  return {
    error: t('entry.typed.ambiguous', { first: typedText(first.value), second: typedText(second.value) }),
  };
}

/** Parses a plain number. It may be followed by one of `units`, which are spellings of the field's own unit. */
export function parseTypedNumber(typed: string, units: readonly string[] = []): Parsed<number> {
  const { value: quantity, error } = parseTypedQuantity(typed);
  if (quantity === undefined) return { error };
  const { value, unit, comparator } = quantity;
  if (unit !== undefined && findUnit(unit, units) === undefined)
    return { error: t('entry.unit.unknown', { unit }) };
  return comparator === undefined ? { value } : { error: t('entry.number.wrong') };
}

/** Finds a typed unit among UCUM codes, by its common spellings and by the one that the pages display. */
export const findUnit = (typed: string, units: readonly string[]): string | undefined =>
  units.find(
    (unit) =>
      unit === typed ||
      unit === knownUnit(typed.replace('”', '"')) ||
      plainText(currentLocale().unit(unitText(unit))) === typed,
  );

/** A number as a field's text, which parses back without a question. */
export const typedText = (value: number): string => `${value}${isAmbiguous(String(value)) ? '0' : ''}`;

/** The pages write a decimal point, so a pH of `7.352` needs no question. `150.000` and `4.500` do. */
const isAmbiguous = (digits: string): boolean =>
  isAmbiguousNumber(digits, undefined) && !/^[+-]?\d\.\d(?!00)/.test(digits);

function meaningsOf(digits: string): number[] {
  const latin = digits.replace('٫', '.').replaceAll('٬', ' ');
  return (isAmbiguous(digits) ? [true, false] : [false]).flatMap(
    (isWhole) => parseNumberCell(latin, isWhole) ?? [],
  );
}
