import { analyteByName } from '../laboratory/analytes.ts';
import { codeKeywords } from './code-systems.ts';
import { synonymKeywords } from './synonyms.ts';
import { rangeKeywordsOf } from './numeric-buckets.ts';
import { isQueryDate, monthsOfYear, splitQuery } from './query-dates.ts';
import { addedNames, expandPhrase, queryPhrases, type QueryPhrase } from './query-expansion.ts';
import { searchKeywordsOf, wordsOf } from '../wording/tokenizer.ts';

/** Splits a query into phrases. Each date, range or code is a separate phrase. */
function parseQuery(query: string): QueryPhrase[] {
  // A single letter is not a keyword, but a query of just "K" can only mean potassium.
  const symbol = query.trim().length === 1 ? analyteByName(query) : undefined;
  const words = splitQuery(symbol?.name ?? query).flatMap((part) =>
    isQueryDate(part) || rangeKeywordsOf(part) ? [part] : searchKeywordsOf(part),
  );
  return queryPhrases(words);
}

/**
 * Converts a query to terms that must all match. Each term is a list of alternative keywords: a range such as
 * `8867-4>=100` becomes its buckets, a date becomes its month, `vaccination` also matches every record of
 * that kind, `high` also matches every high value, and `AF` also matches "atrial fibrillation". Anything else
 * is one keyword.
 */
export function searchTermsOf(query: string): string[][] {
  const months = monthsOfYear(query);
  if (months !== undefined) return [months.map((month) => `month:${month}`)];
  return parseQuery(query).flatMap((phrase) => {
    const [first = ''] = phrase.words;
    if (isQueryDate(first)) return [[`month:${first.slice(0, 7)}`]];
    const range = rangeKeywordsOf(first);
    if (range) return [range];
    if (first.includes('|')) return [[first, ...codeKeywords(first)]];
    // The first keyword of each term is a word that was typed.
    return expandPhrase(phrase).map((term) => [...term, ...synonymKeywords(term[0] ?? '')]);
  });
}

/** The abbreviations, brands and synonyms that a search looks for besides what was typed. */
export const addedSearchNames = (query: string): string[] => [
  ...new Set(parseQuery(query).flatMap(addedNames)),
];

/** Matches short upper-case words, which are treated as abbreviations even if they are unknown. */
const ABBREVIATION = /\b[A-Z][A-Z\d]{1,4}s?\b/g;

/**
 * Splits a query into words that are eligible for typo correction, and the rest: dates, ranges, codes,
 * abbreviations and known terms.
 */
export function splitQueryWords(query: string): { words: string[]; others: string[] } {
  const abbreviations = wordsOf(query.match(ABBREVIATION)?.join(' ') ?? '');
  const { words = [], others = [] } = Object.groupBy(parseQuery(query), ({ words: [word = ''], names }) =>
    names !== undefined ||
    /[-:|*<=>]/.test(word) ||
    abbreviations.includes(word) ||
    synonymKeywords(word).length > 0
      ? 'others'
      : 'words',
  );
  const textsOf = (phrases: readonly QueryPhrase[]): string[] => [
    ...new Set(phrases.map((phrase) => phrase.words.join(' '))),
  ];
  return { words: textsOf(words), others: textsOf(others) };
}
