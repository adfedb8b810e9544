import { eventDateOf } from '../clinical-month.ts';
import { at, textOf } from '../resource.ts';
import { impliesOtherUnit, isInRange, rangeKeywordsOf } from './numeric-buckets.ts';
import { isQueryDate, splitQuery } from './query-dates.ts';
import { measuredSignOf } from '../codes/units.ts';

/** The ways in which a range query can be malformed. */
export type RangeFault = 'range-form' | 'range-code' | 'range-unit' | 'range-number' | 'range-reversed';

/**
 * Matches the start of a range: a code and an operator, an operator alone or before a number, or two numbers
 * separated by dots. `<name>` is just a word in angle brackets.
 */
const LOOKS_LIKE_RANGE =
  /^(?:(?:loinc:|http:\/\/loinc\.org\|)?\d{1,7}-\d\s*(?:[<>=]|\.\.)|[<>=]{1,2}(?:$|-?\d)|-?\d+(?:\.\d+)?\.\.-?\d)/i;
const PARTS = /^(?:loinc:|http:\/\/loinc\.org\|)?(\d{1,7}-\d)(>=|<=|>|<|=)(.*)$/i;
const NUMBER = /^-?\d{1,6}(?:\.\d{1,4})?$/;

/**
 * The fault in the first malformed range of a query, which would otherwise be searched for as words and find
 * nothing. Undefined if there is none. White space separates parts, so `8867-4 >= 100` is three.
 */
export function rangeFaultOf(query: string): RangeFault | undefined {
  for (const part of splitQuery(query)) {
    if (!LOOKS_LIKE_RANGE.test(part) || rangeKeywordsOf(part)) continue;
    const [, code = '', operator = '', bounds = ''] = PARTS.exec(part) ?? [];
    if (operator === '') return 'range-form';
    if (!measuredSignOf(code)) return 'range-code';
    if (impliesOtherUnit(code)) return 'range-unit';
    const numbers = bounds.split('..');
    if (!numbers.every((text) => NUMBER.test(text))) return 'range-number';
    return numbers.length === 2 && operator === '=' ? 'range-reversed' : 'range-form';
  }
  return undefined;
}

/**
 * Whether an opened resource matches every range and date in a query; true if the query has neither. A search
 * over buckets or months can return near misses, which callers filter out with this.
 *
 * @param query the original query; an array of strings is treated as one query
 */
export function isInRangesOf(query: string | readonly string[], resource: unknown): boolean {
  return [query]
    .flat()
    .flatMap(splitQuery)
    .every((part) =>
      isQueryDate(part)
        ? (textOf(at(resource, 'sent')) ?? eventDateOf(resource, Date.now())).startsWith(part)
        : rangeKeywordsOf(part) === undefined || isInRange(part, resource),
    );
}
