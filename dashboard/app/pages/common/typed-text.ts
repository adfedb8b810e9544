import type { FieldError } from '../../design/index.ts';

/** The result of parsing a field: its value, or the text that asks for a correction. */
export type Parsed<T> = { value: T; error?: undefined } | { value?: undefined; error: string };

export const parseErrors = (field: string, { error }: Parsed<unknown>): FieldError[] =>
  error === undefined ? [] : [{ field, text: error }];

/** Typed or pasted text with Latin digits and single spaces, and without the marks that set its direction. */
export const plainText = (typed: string): string =>
  typed
    .replaceAll(/\p{Cf}/gu, '')
    // Arabic-Indic, Persian and full-width digits each start at a multiple of 16.
    .replaceAll(/[٠-٩۰-۹０-９]/g, (digit) => String(digit.charCodeAt(0) % 16))
    .replaceAll(/[−‐‑–]/g, '-')
    .replaceAll('،', ',')
    .replaceAll(/\s+/g, ' ')
    .trim();
