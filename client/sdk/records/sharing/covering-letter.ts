import { ClientError } from '#node/api';

/**
 * The issuer's letter to the delegate of a grant: whose records these are, and what to do with them. It is encrypted
 * with the grant's terms, so nobody else can read it or tell that it exists.
 */
export interface CoveringLetter {
  /** The patient's name as lists show it: `KELLER, Pia`. */
  readonly patient: string;
  /** `YYYY-MM-DD`, `YYYY-MM` or `YYYY`. */
  readonly born: string;
  /** A FHIR gender, such as `female`. `chart.share` adds it for a colleague who may treat. */
  readonly sex?: string;
  readonly message: string;
  /** Hex id of the first grant, when a share was too large for one. */
  readonly partOf: string;
}

export const LETTER_MESSAGE_LENGTH_MAX = 700;
const NAME_LENGTH_MAX = 120;
/** A keyword has 256 bytes. This leaves room for the field's name and a multi-byte character. */
const PIECE_BYTES_MAX = 240;
/** The keywords of the longest name, a date of birth and the longest message. The terms have no room for more. */
const LETTER_KEYWORDS_MAX = 12;
const FIELDS = ['patient', 'born', 'partOf', 'message'] as const;

/**
 * Encodes a letter as keywords of the grant's terms. The longest letter has no room for the sex.
 *
 * @throws ClientError `input-invalid` if the message is too long
 */
export function encodeCoveringLetter(letter: Partial<CoveringLetter>): string[] {
  if ((letter.message ?? '').length > LETTER_MESSAGE_LENGTH_MAX)
    throw new ClientError('input-invalid', { what: 'message too long' });
  const fields = { ...letter, patient: letter.patient?.slice(0, NAME_LENGTH_MAX) };
  const keywords = FIELDS.flatMap((field) => encodeField(field, fields[field]));
  const withSex = [...keywords, ...encodeField('sex', letter.sex)];
  return withSex.length <= LETTER_KEYWORDS_MAX ? withSex : keywords;
}

/** Spreads a text over as many keywords as it needs. */
export const encodeField = (field: string, text = ''): string[] =>
  splitText(text).map((piece) => `${field}:${piece}`);

export const readField = (keywords: readonly string[], field: string): string =>
  keywords
    .filter((keyword) => keyword.startsWith(`${field}:`))
    .map((keyword) => keyword.slice(field.length + 1))
    .join('');

/** Reads the letter from `terms.keywords` of a grant that `sharing.open` returned. Omitted fields are empty. */
export function parseCoveringLetter(keywords: readonly string[]): CoveringLetter {
  const textOf = (field: (typeof FIELDS)[number]): string => readField(keywords, field);
  const sex = readField(keywords, 'sex');
  return {
    ...(sex !== '' && { sex }),
    patient: textOf('patient'),
    born: textOf('born'),
    message: textOf('message'),
    partOf: textOf('partOf'),
  };
}

/** Splits a text between code points, never within one. */
function splitText(text: string): string[] {
  const pieces: string[] = [];
  let bytes = PIECE_BYTES_MAX;
  for (const letter of text) {
    const size = new TextEncoder().encode(letter).length;
    if (bytes + size > PIECE_BYTES_MAX) {
      pieces.push('');
      bytes = 0;
    }
    pieces[pieces.length - 1] += letter;
    bytes += size;
  }
  return pieces;
}
