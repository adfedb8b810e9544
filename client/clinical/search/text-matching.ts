/**
 * Finds words in opened text, in any script. Tags must be spelt identically by writers and readers (see
 * ../wording/tokenizer.ts). This matching runs on the reader's device alone, so it can be more tolerant.
 */
import { splitQuery } from './query-dates.ts';
import { searchTermsOf } from './search-terms.ts';

/** Terms that must all match, each by any of its keywords; see `searchTermsOf`. */
export type SearchTerms = readonly (readonly string[])[];

/** The start and the end of a part of a text. */
export type TextSpan = readonly [start: number, end: number];

/** Accents, the optional vowel signs of Hebrew and Arabic, tatweel and invisible characters. Indic vowel signs stay. */
const IGNORED = /(?=\p{M})[\u02FF-\u06ED]|\u0640|\p{Cf}/gu;
/** Letters that have no decomposition, and that people type in either form. */
const VARIANTS = new Map(
  Object.entries({ ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ς: 'σ', ة: 'ه', ى: 'ي' }),
);
const VARIANT = new RegExp(`[${[...VARIANTS.keys()].join('')}]`, 'gu');
/** Scripts without spaces between words. Korean has spaces, but attaches particles. */
const UNSPACED =
  /[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}\p{sc=Hang}\p{sc=Thai}\p{sc=Laoo}\p{sc=Khmr}\p{sc=Mymr}]/u;
/** The conjunctions, prepositions and article that Arabic writes as part of the next word. */
const ARABIC_PREFIX = /(?<![\p{L}\p{M}])[وف]?(?:[بك]?ال|لل|[بكل])?$/u;
const ARABIC_ARTICLE = /^ال(?=...)/u;
/** A hyphen inside a word, also at the end of a line. */
const HYPHEN = /(?<=\p{L})[-\u00AD\u2010\u2011](?:[^\S\n]*\n\s*)?(?=[\p{L}\p{N}])/gu;
/** The shortest word that may touch a digit, as in "Ramipril5mg". "AF" must not match inside an identifier. */
const BESIDE_DIGIT_LENGTH_MIN = 4;

/** Removes the differences of case, accents and width. */
function fold(text: string): string {
  if (/^\p{ASCII}*$/u.test(text)) return text.toLowerCase();
  return text
    .replaceAll('™', ' ')
    .normalize('NFKD')
    .toUpperCase()
    .toLowerCase()
    .replaceAll(IGNORED, '')
    .replaceAll(VARIANT, (letter) => VARIANTS.get(letter) ?? letter)
    .normalize('NFC');
}

/** Prepares a text for `hasWord`. A hyphenated word is there twice: in its parts, and joined. */
export function foldText(text: string): string {
  const joined = text.replaceAll(HYPHEN, '\0');
  const words = joined === text ? [] : joined.split(/\s+/).filter((word) => word.includes('\0'));
  return fold([text, ...words.map((word) => word.replaceAll('\0', ''))].join('\n'));
}

/** Whether a keyword is a word, and not a code, a date or a kind of record. */
export const isWord = (keyword: string): boolean => !/[:*|]/.test(keyword);

/** Whether a text from `foldText` has this keyword as a whole word. */
export const hasWord = (folded: string, keyword: string): boolean =>
  isWord(keyword) && occurrences(folded, keyword).next().done !== true;

/** The terms of a query that only the text can answer, because no tag holds a number or a single ideograph. */
export function untaggableTerms(query: string): string[][] {
  if (searchTermsOf(query).length > 0) return [];
  return splitQuery(query)
    .filter(
      (part) => /^\d[\d.,-]+$/.test(part) || (UNSPACED.test(part) && /^[\p{L}\p{M}\p{N}]+$/u.test(part)),
    )
    .map((part) => [part]);
}

function* occurrences(folded: string, keyword: string): Generator<TextSpan> {
  const word = fold(keyword);
  // The letters of the article may also belong to the word itself.
  yield* wordOccurrences(folded, word);
  if (ARABIC_ARTICLE.test(word)) yield* wordOccurrences(folded, word.replace(ARABIC_ARTICLE, ''));
}

function* wordOccurrences(folded: string, word: string): Generator<TextSpan> {
  if (word === '') return;
  const continues = (edge: string, beside: string): boolean => {
    if (UNSPACED.test(edge) || UNSPACED.test(beside)) return false;
    const isDigitPart = word.length < BESIDE_DIGIT_LENGTH_MIN || /\d/.test(edge);
    return /\d/.test(beside) ? isDigitPart : /[\p{L}\p{M}]/u.test(beside);
  };
  const isArabic = /^\p{sc=Arab}/u.test(word);
  const [first = '', last = ''] = [/^./su.exec(word)?.[0], /.$/su.exec(word)?.[0]];
  for (let start = folded.indexOf(word); start >= 0; start = folded.indexOf(word, start + 1)) {
    const end = start + word.length;
    const prefix = isArabic
      ? ARABIC_PREFIX.exec(folded.slice(Math.max(0, start - 5), start))?.[0]
      : undefined;
    const isStart = prefix !== undefined || !continues(first, folded.charAt(start - 1));
    if (isStart && !continues(last, folded.charAt(end))) yield [start - (prefix?.length ?? 0), end];
  }
}

/** The places of these keywords in an unfolded text, in order and without overlaps. */
export function spansOf(text: string, keywords: readonly string[]): TextSpan[] {
  const joined = text.replaceAll(HYPHEN, ({ length }) => '\u00AD'.repeat(length));
  const found = [...new Set([text, joined])].flatMap((variant) => {
    const { folded, offsets } = foldWithOffsets(variant);
    const endOf = (end: number): number => {
      const last = offsets[end - 1] ?? 0;
      return last + (/^.\p{M}*/su.exec(text.slice(last))?.[0].length ?? 1);
    };
    return keywords
      .filter(isWord)
      .flatMap((keyword) => [...occurrences(folded, keyword)])
      .map(([start, end]): TextSpan => [offsets[start] ?? 0, endOf(end)]);
  });
  return mergeSpans(found);
}

/** Sorts spans, and joins those that touch. */
export function mergeSpans(found: readonly TextSpan[]): TextSpan[] {
  const spans: TextSpan[] = [];
  for (const [start, end] of found.toSorted((a, b) => a[0] - b[0])) {
    const [from = start, to = end] = start <= (spans.at(-1)?.[1] ?? -1) ? (spans.pop() ?? []) : [];
    spans.push([from, Math.max(to, end)]);
  }
  return spans;
}

/** Folds one letter with its marks at a time, and notes where each folded character came from. */
function foldWithOffsets(text: string): { folded: string; offsets: number[] } {
  let folded = '';
  const offsets: number[] = [];
  for (const { 0: letter, index } of text.matchAll(/.[\p{M}\u1160-\u11FF\uFF9E\uFF9F]*/gsu)) {
    folded += fold(letter);
    while (offsets.length < folded.length) offsets.push(index);
  }
  return { folded, offsets };
}
