/**
 * The number of an account (hex) in whatever was pasted, or a scanner read from a card or sheet: the address in such a code ends
 * with it. Empty when there is none.
 */
export const parseAccountNumber = (text: string): string =>
  /(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/.exec(text.replaceAll(/\s/g, '').toLowerCase())?.[0] ?? '';

/** As long as the address on a card may be. */
export const SCANNED_LENGTH_MAX = 400;
