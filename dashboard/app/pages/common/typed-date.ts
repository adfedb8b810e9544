/** Parses every date that is typed as text, by the importers' rules. An ambiguous date is asked about. */
import { calendarDay } from '#base';
import { englishMonthName, isMonthName, parseTimeCell } from '#client/clinical';
import { dateText } from '../../i18n/format.ts';
import { t } from '../../i18n/translate.ts';
import { plainText, type Parsed } from './typed-text.ts';

const YEAR_MIN = 1880;
const YEAR_MAX = 2199;
/** The importers' parser skips these as filler, which would turn a bound into an exact day. */
const BOUND = /[<>≤≥]|\b(?:before|after|until|prior)\b|قبل|بعد/i;

/** Parses a year, month or day into a FHIR date of the same precision. A blank gives the empty string. */
export function parseTypedDate(typed: string, nowMs = Date.now()): Parsed<string> {
  if (plainText(typed) === '') return { value: '' };
  const [first, second] = possibleDates(typed, nowMs);
  if (first === undefined || BOUND.test(typed)) return { error: t('entry.date.unreadable') };
  if (second === undefined) return { value: first };
  const spelled = (day: string): string => dateText(Date.parse(day), 'UTC');
  return { error: t('entry.typed.ambiguous', { first: spelled(first), second: spelled(second) }) };
}

/** Like `parseTypedDate`, for something that has happened. */
export function parsePastDate(typed: string): Parsed<string> {
  const date = parseTypedDate(typed);
  return (date.value ?? '') > calendarDay(Date.now()) ? { error: t('entry.date.wrong') } : date;
}

/** Every FHIR date that a text can mean. A year of two digits is next year at the latest. */
export function possibleDates(typed: string, nowMs = Date.now()): string[] {
  const text = plainText(typed).replaceAll(/\p{L}+/gu, (word) => englishMonthName(word) ?? word);
  const daysAgo = (['design.today', 'design.yesterday'] as const).findIndex(
    (key) => withoutClock(plainText(t(key, { time: '0:00' }))) === withoutClock(text),
  );
  if (daysAgo >= 0) return [calendarDay(nowMs, -daysAgo)];
  const nextYear = new Date(nowMs).getFullYear() + 1;
  const dates = partsOf(text).flatMap(([written = 0, ...rest]) => {
    const year = /\d{3}/.test(text) ? written : nextYear - ((nextYear - (written % 100)) % 100);
    const date = [year, ...rest].map((part) => String(part).padStart(2, '0')).join('-');
    return year >= YEAR_MIN && year <= YEAR_MAX && isOnCalendar(date) ? date : [];
  });
  return [...new Set(dates)];
}

const withoutClock = (text: string): string => text.replace(/,? \d\d?:\d\d$/, '').toLowerCase();

const isOnCalendar = (date: string): boolean =>
  !Number.isNaN(Date.parse(date)) && new Date(date).toISOString().startsWith(date);

/** The year, month and day of each possible order, as far as they were typed. */
function partsOf(text: string): (readonly number[])[] {
  if (/^\d{4}$/.test(text)) return [[Number(text)]];
  const pair = text.split(/[-./, ]+/);
  const [month = '', year = ''] = /^\d{4}/.test(text) ? pair.toReversed() : pair;
  if (pair.length === 2 && /^\d{4}$/.test(year))
    return isMonthName(month)
      ? daysOf(`1 ${month} ${year}`).map((parts) => parts.slice(0, 2))
      : [[Number(year), Number(month)]];
  return [
    ...daysOf(text.replace(/^(\d+) (\d+) (\d+)$/, '$1/$2/$3')),
    ...daysOf(text.replace(/^(\d\d)(\d\d)(\d{4})$/, '$1/$2/$3')),
  ];
}

function daysOf(text: string): (readonly number[])[] {
  const { date, isOpen } = parseTimeCell(text) ?? {};
  if (date === undefined) return [];
  if (!isOpen) return [date];
  const [first, second, year] = date;
  // With hyphens, as in 26-03-13, the year may also come first.
  return [[year, second, first], [year, first, second], ...(/^\d\d-\d\d-\d\d$/.test(text) ? [date] : [])];
}
