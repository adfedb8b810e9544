const MONTHS = [
  'january jan يناير',
  'february feb فبراير',
  'march mar مارس',
  'april apr أبريل',
  'may مايو',
  'june jun يونيو',
  'july jul يوليو',
  'august aug أغسطس',
  'september sep sept سبتمبر',
  'october oct أكتوبر',
  'november nov نوفمبر',
  'december dec ديسمبر',
].map((names) => names.split(' '));

/** A date with a month name, such as `12-Dec-2026` or `December 2026`. */
const NAMED = /(?<!\S)(?:(0?[1-9]|[12]\d|3[01])(?:\.|st|nd|rd|th)?[ -])?(\p{L}+)[.,]?[ -](\d{4})(?!\S)/gu;
const MONTH_FIRST = /(?<!\S)(\p{L}+)\.? (\d\d?)(?:st|nd|rd|th)?,? (\d{4})(?!\S)/gu;
const DOTTED = /(?<!\S)(\d\d?)\.(\d\d?)\.(\d{4})(?!\S)/g;
/** With slashes, the day can be identified only if a number is above 12. */
const SLASHED = /(?<!\S)(\d\d?)\/(\d\d?)\/(\d{4})(?!\S)/g;
const PUNCTUATION_AFTER_DATE = /(?<=(?:^|[\s./-])\d{4}(?:-\d\d){0,2})[,.;?،؟](?!\S)/g;
const WITHOUT_YEAR = /^(\d\d?)\.?[ -](\p{L}+)$/u;
const DATE = /^\d{4}-(?:0[1-9]|1[0-2])(?:-(?:0[1-9]|[12]\d|3[01]))?$/;
const YEAR = /^(?:19|20)\d\d$/;

const dateOf = (year: string, ...rest: (string | undefined)[]): string =>
  [year, ...rest.flatMap((part) => part?.padStart(2, '0') ?? [])].join('-');

/** The month's number, from 1; 0 if the word is not a month. */
const monthOf = (name: string): number => MONTHS.findIndex((names) => names.includes(name.toLowerCase())) + 1;

/** The English name of a month that is named in one of the pages' languages. */
export const englishMonthName = (name: string): string | undefined => MONTHS[monthOf(name) - 1]?.[0];

/** Completes a day and month without a year to their most recent occurrence. */
export function completeQueryYear(query: string, today: Date): string {
  const [, day, name = ''] = WITHOUT_YEAR.exec(query) ?? [];
  const month = monthOf(name);
  if (month === 0) return query;
  const isAhead = new Date(today.getFullYear(), month - 1, Number(day)) > today;
  return `${query} ${today.getFullYear() - (isAhead ? 1 : 0)}`;
}

/** Splits a query at white space. A date becomes one part, in FHIR format. */
export const splitQuery = (query: string): string[] =>
  query
    .replaceAll(PUNCTUATION_AFTER_DATE, '')
    .replaceAll(DOTTED, (_, day: string, month: string, year: string) => dateOf(year, month, day))
    .replaceAll(SLASHED, (whole, one: string, other: string, year: string) => {
      const [month, day] = Number(one) > 12 ? [other, one] : [one, other];
      return Number(day) > 12 || Number(day) === Number(month) ? dateOf(year, month, day) : whole;
    })
    .replaceAll(MONTH_FIRST, (whole, name: string, day: string, year: string) =>
      monthOf(name) === 0 ? whole : `${day} ${name} ${year}`,
    )
    .replaceAll(NAMED, (whole, day: string | undefined, name: string, year: string) => {
      const month = monthOf(name);
      return month === 0 ? whole : dateOf(year, String(month), day);
    })
    .trim()
    .split(/\s+/u);

/** Whether a query part is a month or a day. */
export const isQueryDate = (part: string): boolean => DATE.test(part);

/**
 * If the whole query is a year, returns its months. A number next to other words is not treated as a year,
 * since 2000 may be a dose.
 */
export const monthsOfYear = (query: string): string[] | undefined =>
  YEAR.test(query.trim()) ? MONTHS.map((_, i) => dateOf(query.trim(), String(i + 1))) : undefined;
