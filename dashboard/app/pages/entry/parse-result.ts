import { convertLabValue, parseLabUnit, type CellQuantity } from '#client/clinical';
import { t } from '../../i18n/translate.ts';
import { findUnit, parseTypedNumber, parseTypedQuantity } from '../common/typed-number.ts';
import { plainText, type Parsed } from '../common/typed-text.ts';

/** A limit of a reference range in the result's unit; undefined if blank. */
export const parseLimit = (text: string, unit: string): Parsed<number | undefined> =>
  text.trim() === '' ? { value: undefined } : parseTypedNumber(text, [unit]);

/**
 * Parses a typed result such as "4,2", "<5 ng/L" or free text. A malformed number is refused, because it would
 * bypass all limit checks if stored as text.
 *
 * @param units the test's usual units, to which a typed unit is matched
 */
export function parseResultValue(
  typed: string,
  units: readonly string[] = [],
): Parsed<Omit<CellQuantity, 'value'> & { value: number | string }> {
  const text = plainText(typed);
  if (text === '') return { error: t('entry.result.value.wrong') };
  if (/^\p{L}|^\d?\++$|^1:\d+$/u.test(text)) return { value: { value: typed.trim() } };
  const parsed = parseTypedQuantity(text);
  if (parsed.value?.unit === undefined) return parsed;
  const written = parsed.value.unit;
  const unit =
    findUnit(written, units) ??
    units.find((one) => convertLabValue(1, written, one) === 1) ??
    (parseLabUnit(written) && written);
  return unit === undefined
    ? { error: t('entry.unit.unknown', { unit: written }) }
    : { value: { ...parsed.value, unit } };
}
