import { synonymKeywords } from './synonyms.ts';
import { rangeKeywordsOf } from './numeric-buckets.ts';
import { isQueryDate, monthsOfYear, splitQuery } from './query-dates.ts';
import { searchKeywordsOf } from './tokenizer.ts';

/**
 * What a person typed, as terms that all must match, each a list of keywords of which one is enough: a range such as
 * `8867-4>=100` is the buckets that it consists of, a date its month, `vaccination` also every record of that kind, `high` also
 * every value that is; all else is one keyword.
 */
export function searchTermsOf(query: string): string[][] {
  const months = monthsOfYear(query);
  if (months !== undefined) return [months.map((month) => `month:${month}`)];
  return splitQuery(query).flatMap((part) => {
    if (isQueryDate(part)) return [[`month:${part.slice(0, 7)}`]];
    const range = rangeKeywordsOf(part);
    return range ? [range] : searchKeywordsOf(part).map((keyword) => [keyword, ...synonymKeywords(keyword)]);
  });
}

/** The words of a query, which may be mistyped, apart from its dates, ranges and codes. */
export function splitQueryWords(query: string): { words: string[]; others: string[] } {
  const parts = splitQuery(query).flatMap((part) =>
    isQueryDate(part) || rangeKeywordsOf(part) ? [part] : searchKeywordsOf(part),
  );
  const isWord = (part: string): boolean => !/[-:|*]/.test(part);
  return { words: [...new Set(parts.filter(isWord))], others: parts.filter((part) => !isWord(part)) };
}
