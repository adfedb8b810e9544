import { numberOf, textOf } from '../../resource.ts';

/** More digits than any instrument gives are what a computation left behind. */
const DIGITS_MAX = 6;
const DIGITS_KEPT = 4;

/** A decimal, also when it was sent or kept as text. */
export const decimalOf = (value: unknown): number | undefined =>
  numberOf(value) ?? (/^\s*-?\d+(\.\d+)?\s*$/.test(textOf(value) ?? '') ? Number(value) : undefined);

/**
 * A number as it is read: zeros that were written stay, since FHIR counts them as precision; long fractions are cut to
 * what can have been measured; five digits and more stand in groups.
 */
export function decimalText(value: unknown): string {
  const number = decimalOf(value);
  if (number === undefined) return textOf(value)?.trim() ?? '';
  const written = typeof value === 'string' ? value.trim() : plain(number);
  const [whole = '', fraction = ''] = written.split('.');
  const digits = `${whole}${fraction}`.replace(/^[-0]+/, '').length;
  if (fraction.length > 3 && digits > DIGITS_MAX) return grouped(rounded(number, whole));
  return grouped(written);
}

const plain = (number: number): string => {
  const text = String(number);
  // 1e-7 is how the machine writes it, not the laboratory.
  return /e/.test(text)
    ? number.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: 6 })
    : text;
};

function rounded(number: number, whole: string): string {
  const places = Math.max(0, DIGITS_KEPT - whole.replace('-', '').length);
  return whole.replace('-', '') === '0'
    ? String(Number(number.toPrecision(DIGITS_KEPT)))
    : String(Number(number.toFixed(places)));
}

function grouped(text: string): string {
  const [whole = '', fraction] = text.split('.');
  const parts = whole.replace('-', '').length < 5 ? whole : whole.replaceAll(/\B(?=(\d{3})+$)/g, ',');
  return fraction === undefined ? parts : `${parts}.${fraction}`;
}

/** JSON with decimals such as `2.0` as text, where a number would lose the zero that somebody wrote. */
export function parseJsonKeepingDecimals(text: string): unknown {
  // The third argument is in every engine since 2023; without it numbers are what they always were.
  const reviver = (_key: string, value: unknown, context?: { source?: string }): unknown =>
    typeof value === 'number' && /\.\d*0$/.test(context?.source ?? '') ? context?.source : value;
  return JSON.parse(text, reviver);
}
