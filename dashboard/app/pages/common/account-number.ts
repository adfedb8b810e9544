/**
 * Extracts the hex account number from pasted or scanned text; the URL in a card's or sheet's code ends with
 * it. Empty if there is none.
 */
export const parseAccountNumber = (text: string): string =>
  /(?<![0-9a-f])[0-9a-f]{64}(?![0-9a-f])/.exec(text.replaceAll(/\s/g, '').toLowerCase())?.[0] ?? '';

/** Maximum length of scanned text, which must fit the URL on a card. */
export const SCANNED_LENGTH_MAX = 400;
