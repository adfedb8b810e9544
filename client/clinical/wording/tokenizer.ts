import { normaliseKeyword } from '#crypto';

export const WORD_LENGTH_MAX = 64;

/**
 * A word consists of letters, combining marks and digits. Marks and joiners must be included, or Hindi and
 * Arabic words would be split. Scripts without spaces (Chinese, Thai) are not segmented, because dictionaries
 * differ between engines, and writers and searchers must tokenise identically.
 */
const WORD = /[\p{L}\p{N}][\p{L}\p{M}\p{N}\u200c\u200d]*/gu;

/** Stop words, which appear in half of all display names. */
const SILENT = new Set(
  'and by for from in is of on or the to with per der die das den dem des ein eine und oder mit von vom im am bei'.split(
    ' ',
  ),
);

/** Approximates full case folding by upper-casing, then lower-casing, so that `Größe` and `GRÖSSE` match. */
const fold = (word: string): string => normaliseKeyword(word.toUpperCase().toLowerCase());

/**
 * The distinct searchable words of a text, in order. A word has at least two characters, including a letter.
 * Indexing and searching both use this function.
 */
export function wordsOf(text: string): string[] {
  const words = new Set<string>();
  for (const [match] of text.normalize('NFKC').matchAll(WORD)) {
    if (match.length > WORD_LENGTH_MAX || !/\p{L}/u.test(match)) continue;
    const word = fold(match);
    if (word.length >= 2 && !SILENT.has(word)) words.add(word);
  }
  return [...words];
}

const LABELLED = /^([a-z][a-z0-9-]{0,31}:\S+|https?:\/\/\S+\|\S+)$/i;

/**
 * Converts a query to keywords that must all match. `*`, `label:value` and `system|code` are kept as they
 * are, and the rest is split into words. Empty if nothing is searchable.
 */
export function searchKeywordsOf(query: string): string[] {
  const keywords = new Set<string>();
  for (const part of query.trim().split(/\s+/u)) {
    if (part === '') continue;
    if (part === '*' || LABELLED.test(part)) keywords.add(normaliseKeyword(part));
    else for (const word of wordsOf(part)) keywords.add(word);
  }
  return [...keywords];
}
