import { parseTypedNumber } from '../common/parse-input.ts';

const COMPARATORS = ['<=', '>=', '<', '>'] as const;

/**
 * Parses a number. "250,000" means 250 in some countries and 250 000 in others, so it is rejected as
 * ambiguous.
 */
const parseNumber = (text: string): number =>
  /^[1-9]\d{0,2},\d{3}$/.test(text.trim()) ? Number.NaN : parseTypedNumber(text);

/** A limit of a reference range: undefined if blank, NaN if it is not a number. */
export const parseLimit = (text: string): number | undefined =>
  text.trim() === '' ? undefined : parseNumber(text);

/**
 * Parses a typed result such as "4,2", "<5" or free text. Returns undefined for a blank, and for a malformed
 * number such as "7.2 mmol", which would bypass all limit checks if stored as text.
 */
export function parseResultValue(
  typed: string,
): { value: number | string; comparator?: (typeof COMPARATORS)[number] } | undefined {
  const text = typed.trim();
  const comparator = COMPARATORS.find((one) => text.startsWith(one));
  const rest = text.slice(comparator?.length ?? 0).trim();
  if (/^\p{L}/u.test(text) || /^\d?\++$|^1:\d+$/.test(text)) return { value: text };
  const value = rest.startsWith('-') ? -parseNumber(rest.slice(1)) : parseNumber(rest);
  return Number.isNaN(value) ? undefined : { value, ...(comparator && { comparator }) };
}
