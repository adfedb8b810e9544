/**
 * Stores a record's origin in its encrypted content. Clients of earlier releases reject content with a new
 * field, so the origin is stored as the last entries of the keyword list, which they accept. These entries
 * have no search tags.
 */
import { at, isObject, parseOrigin, type Origin } from '#client/clinical';

interface KeywordEntry {
  readonly keyword: string;
  readonly n: number;
}

/** The `file` in a copy's origin, whose `fileId` is the duplicate's id. Earlier releases show such a record as imported. */
export const DUPLICATE_ORIGIN = 'duplicate record';

const hexIdOf = (value: unknown): string | undefined =>
  typeof value === 'string' && /^[0-9a-f]{64}$/.test(value) ? value : undefined;

export const duplicateNamedBy = ({ file, fileId }: Origin): string | undefined =>
  file === DUPLICATE_ORIGIN ? hexIdOf(fileId) : undefined;

/** No real keyword can begin with this prefix, because `normaliseKeyword` converts to lower case. */
const PREFIX = 'ORIGIN ';
/** ASCII characters in one entry; with the prefix they fit a keyword's 256 bytes. */
const PIECE_LENGTH = 240;

/**
 * Appends the origin to a keyword list. The keywords only repeat the tags, so the last ones are dropped if
 * necessary.
 */
export function appendOrigin(keywords: readonly KeywordEntry[], origin: Origin, max: number): KeywordEntry[] {
  const text = JSON.stringify({
    ...parseOrigin(origin),
    copy: origin.copy,
    duplicate: origin.duplicate,
  }).replaceAll(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
  const pieces = Array.from({ length: Math.ceil(text.length / PIECE_LENGTH) }, (_, n) => ({
    keyword: PREFIX + text.slice(n * PIECE_LENGTH, (n + 1) * PIECE_LENGTH),
    n,
  }));
  return [...keywords.slice(0, max - pieces.length), ...pieces];
}

/** A malformed origin is dropped, and the record is read as if it had none. */
export function splitOrigin(entries: readonly KeywordEntry[]): {
  keywords: KeywordEntry[];
  origin?: Origin;
  claim?: unknown;
} {
  const isPiece = ({ keyword }: KeywordEntry): boolean => keyword.startsWith(PREFIX);
  const keywords = entries.filter((entry) => !isPiece(entry));
  if (keywords.length === entries.length) return { keywords };
  const pieces = entries.filter(isPiece).map(({ keyword }) => keyword.slice(PREFIX.length));
  try {
    const value: unknown = JSON.parse(pieces.join(''));
    if (!isObject(value)) return { keywords };
    const origin = parseOrigin(value);
    const duplicate =
      hexIdOf(value['duplicate']) ?? duplicateNamedBy(origin) ?? hexIdOf(at(value, 'copy', 'patient'));
    return {
      keywords,
      origin: { ...origin, ...(duplicate && { duplicate }) },
      ...('copy' in value && { claim: value['copy'] }),
    };
  } catch {
    return { keywords };
  }
}
