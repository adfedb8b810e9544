import { numberOf, textOf } from '../resource.ts';

/**
 * Maximum number of digits shown as written. More digits than any instrument measures are floating-point
 * artefacts.
 */
const DIGITS_MAX = 6;
const DIGITS_KEPT = 4;

/** Reads a decimal, which may have been sent or stored as a string. */
export const decimalOf = (value: unknown): number | undefined =>
  numberOf(value) ?? (/^\s*-?\d+(\.\d+)?\s*$/.test(textOf(value) ?? '') ? Number(value) : undefined);

/**
 * Formats a number for display. Trailing zeros are kept, since FHIR treats them as precision. Long fractions
 * are rounded to a measurable precision, and numbers of five or more digits are grouped.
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
  // Avoid exponent notation such as 1e-7, which a laboratory would not write.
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

/** Parses JSON, keeping decimals such as `2.0` as strings so that trailing zeros are not lost. */
export function parseJsonKeepingDecimals(text: string): unknown {
  // A reviver makes parsing several times slower.
  if (!/\.\d*0(?:[\s,}\]]|$)/.test(text)) return JSON.parse(text);
  // Engines older than 2023 do not pass the third argument; numbers are then parsed normally.
  const reviver = (_key: string, value: unknown, context?: { source?: string }): unknown =>
    typeof value === 'number' && /\.\d*0$/.test(context?.source ?? '') ? context?.source : value;
  return JSON.parse(text, reviver);
}
