import { DAY_MS, HOUR_MS, MINUTE_MS } from '#base';
import {
  formatUtcOffset,
  parseTimeZone,
  utcOffsetsAtLocalTime,
  type ImportTimeZone,
} from '../../datatypes/time-zone.ts';

/** The possible orders of year, month and day in a date such as `03/04/2026`. */
export const DATE_ORDERS = ['ymd', 'dmy', 'mdy'] as const;
export type DateOrder = (typeof DATE_ORDERS)[number];

export interface Clock {
  readonly hour: number;
  readonly minute: number;
  readonly second: number;
  readonly fraction: string;
  /** A name after the time that may be any of several zones, such as IST. */
  readonly unknownZone?: string;
}

/** The parsed parts of a time cell. The zone comes from the text that follows the time. */
export interface TimeCell {
  /** Year, month and day. For a numeric date of ambiguous order, the three numbers as written. */
  readonly date?: readonly [number, number, number];
  readonly isOpen?: boolean;
  readonly clock?: Clock;
  readonly zone?: ImportTimeZone;
  readonly epochMs?: number;
}

export type TimeCellError = 'bad-time' | 'zone-missing' | 'date-order-missing';

/**
 * The earliest accepted year. A time more than a year in the future is also rejected, as it indicates a wrong
 * clock.
 */
const YEAR_MIN = 1900;
const AHEAD_MS_MAX = 366 * DAY_MS;
/** Unix timestamps from 2001 to 2286 have 10 digits in seconds and 13 in milliseconds. */
const UNIX_SECONDS = /^\d{10}(?:\.\d+)?$/;
const UNIX_MILLISECONDS = /^\d{13}$/;

const CLOCK =
  /(?:^|[\sT,])(\d{1,2})(?:[:.]|\s?h\s?)(\d{2})(?:[:.](\d{2})(?:[.,:](\d{1,9}))?)?\s*([ap]\.?\s?m\b\.?)?\s*(Z|(?:UTC|GMT)?\s*[+-]\d{1,2}(?::?\d{2})?|UTC|GMT|[A-Z][A-Za-z_]+\/[A-Za-z_+/-]+|[A-Z]{2,4}T|MES?Z)?(?:\s*(?:uhr|h))?$/i;

/**
 * UTC offsets in minutes of unambiguous zone abbreviations: the European ones, and those of RFC 5322, 4.3,
 * except CST, which China also uses. For any other, the user is asked.
 */
const LETTERS: Readonly<Record<string, number>> = {
  WET: 0,
  WEST: 60,
  CET: 60,
  CEST: 120,
  MEZ: 60,
  MESZ: 120,
  EET: 120,
  EEST: 180,
  EDT: -240,
  EST: -300,
  CDT: -300,
  MDT: -360,
  MST: -420,
  PDT: -420,
  PST: -480,
};

/** Parses a time zone in a heading or cell: an offset, an IANA name or an unambiguous abbreviation. */
export const parseZoneName = (text: string): ImportTimeZone | undefined =>
  LETTERS[text.trim().toUpperCase()] ?? parseTimeZone(text);

const plain = (text: string): string =>
  text
    .toLowerCase()
    .normalize('NFD')
    .replaceAll(/\p{M}|\./gu, '');

const LANGUAGES = ['en', 'de', 'fr', 'es', 'it', 'pt', 'nl', 'sv', 'pl'];
let calendarNames: { months: Map<string, number>; weekdays: Set<string> } | undefined;

/** Names of months and weekdays in the languages that devices write, from the platform's own tables. */
function names(): NonNullable<typeof calendarNames> {
  if (calendarNames) return calendarNames;
  calendarNames = { months: new Map(), weekdays: new Set() };
  for (const language of LANGUAGES)
    for (const width of ['long', 'short'] as const)
      for (const parts of [{ month: width }, { month: width, day: 'numeric', weekday: width } as const]) {
        const format = new Intl.DateTimeFormat(language, { ...parts, timeZone: 'UTC' });
        // One fixed day of the month covers all seven weekdays over a year.
        for (let month = 0; month < 12; month += 1)
          for (const { type, value } of format.formatToParts(Date.UTC(2026, month, 3))) {
            if (type === 'month') calendarNames.months.set(plain(value), month + 1);
            if (type === 'weekday') calendarNames.weekdays.add(plain(value));
          }
      }
  return calendarNames;
}

export const isMonthName = (word: string): boolean => /^\p{L}/u.test(word) && names().months.has(plain(word));
export const isWeekday = (word: string): boolean =>
  names().weekdays.has(plain(word)) || /^[月火水木金土日]$/.test(word);

function monthOf(word: string): number | undefined {
  const { months } = names();
  return months.get(plain(word)) ?? (isWeekday(word) ? undefined : months.get(plain(word).slice(0, 3)));
}

type WrittenDate = Pick<TimeCell, 'date' | 'isOpen'>;

/** "Mar 8-14", "Mar 8 - Mar 14" and "8-14 March" have no year. */
const RANGE_OF_DAYS =
  /^\p{L}+\.? \d\d? ?(?:[-–]|to) ?(?:\p{L}+\.? )?\d\d?$|^\d\d?\.?(?: (\p{L}+) ?[-–] ?\d\d?\.? \1| ?[-–] ?\d\d?\.? \p{L}+\.?)$/u;
const FIRST_WORD = /^([\p{L}-]+)\.?,?\s*(.+)$/u;
const LAST_WORD = /^(.+?)[\s,(]+([\p{L}-]+)\.?\)?$/u;

/**
 * "mar." means Tuesday in three languages and March in others. It is read as the weekday if the rest is a
 * complete date.
 */
function dateOf(text: string): WrittenDate | undefined {
  if (!/\p{L}/u.test(text)) return dateWithoutWeekday(text);
  if (RANGE_OF_DAYS.test(text)) return undefined;
  const [, first = '', behind = ''] = FIRST_WORD.exec(text) ?? [];
  const [, before = '', last = ''] = LAST_WORD.exec(text) ?? [];
  return (
    (isWeekday(first) ? dateWithoutWeekday(behind) : undefined) ??
    (isWeekday(last) ? dateWithoutWeekday(before) : undefined) ??
    dateWithoutWeekday(text)
  );
}

function dateWithoutWeekday(text: string): WrittenDate | undefined {
  const compact = /^(\d{4})(\d{2})(\d{2})$/.exec(text);
  const written = compact ?? /^(\d{4})\s?[-./年]\s?(\d{1,2})\s?[-./月]\s?(\d{1,2})[日.]?$/.exec(text);
  if (written) return { date: [Number(written[1]), Number(written[2]), Number(written[3])] };
  const figures = /^(\d{1,2})\s?[-./]\s?(\d{1,2})\s?[-./]\s?(\d{4}|\d{2})$/.exec(text);
  if (figures) return { date: [Number(figures[1]), Number(figures[2]), Number(figures[3])], isOpen: true };
  // Ignore filler words such as "de" between the parts.
  const [first = '', second = '', ...others] = text.match(/\d+/g) ?? [];
  if (second === '' || others.length > 0) return undefined;
  const [month, ...otherMonths] = new Set(
    (text.match(/\p{L}+/gu) ?? []).flatMap((word) => monthOf(word) ?? []),
  );
  if (month === undefined || otherMonths.length > 0) return undefined;
  if (first.length === 4) return { date: [Number(first), month, Number(second)] };
  return second.length === 1 ? undefined : { date: [yearOf(Number(second)), month, Number(first)] };
}

/** Matches a time that precedes the date, as in `10:48:26PM Mar 13, 2026`. */
const CLOCK_FIRST = /^(\d{1,2}:\d{2}(?::\d{2})?(?: ?[ap]\.? ?m\b\.?)?),? (?!\D*$|[+-]|UTC|GMT)(.+)$/i;
/** Matches AM or PM before the time, as in `PM 8:15`, which Chinese, Japanese and Korean use. */
const MERIDIEM_FIRST = /(?:(\bAM|上午|午前|오전)|\bPM|下午|午後|오후) ?(\d{1,2}:\d{2}(?::\d{2})?)$/i;
const HOUR_ALONE = /(?<=^| )(\d{1,2})(?= ?[ap]\.? ?m\.?$)/i;

/** Reorders a time's parts as date, time of day, AM or PM. */
const inUsualOrder = (text: string): string =>
  text
    .replace(/^(\d{8}T\d\d)(\d\d)(\d\d)/, '$1:$2:$3')
    .replace(CLOCK_FIRST, '$2 $1')
    .replace(
      MERIDIEM_FIRST,
      (_, am: string | undefined, clock: string) => ` ${clock.replace(/^0?0:/, '12:')} ${am ? 'AM' : 'PM'}`,
    )
    .replace(HOUR_ALONE, '$1:00')
    .trim();

/** Maximum length of a time cell, which exceeds every known format. */
const TIME_LENGTH_MAX = 100;

/** Two figures from 71 mean the last century. 70 stays invalid, because a clock that was never set shows it. */
const yearOf = (figures: number): number =>
  figures >= 100 ? figures : figures + (figures > 70 ? 1900 : 2000);

/** Parses a cell into date, time of day and zone, or a Unix timestamp. Undefined if it holds no time. */
export function parseTimeCell(cell: string): TimeCell | undefined {
  if (cell.length > TIME_LENGTH_MAX) return undefined;
  const text = inUsualOrder(cell.trim().replaceAll(/\s+/g, ' '));
  if (UNIX_MILLISECONDS.test(text)) return { epochMs: Number(text) };
  if (UNIX_SECONDS.test(text)) return { epochMs: Math.round(Number(text) * 1000) };
  // Times written without a separator, such as `930` and `1905`.
  const [, hours, minutes] = /^(\d{1,2})([0-5]\d)$/.exec(text) ?? [];
  if (hours !== undefined && Number(hours) < 24)
    return { clock: { hour: Number(hours), minute: Number(minutes), second: 0, fraction: '' } };
  const found = CLOCK.exec(text);
  // 13.03.26 is a date. On its own, a dotted value is a time only if it has two parts.
  const match = found && (found.index > 0 || found[0].includes(':') || found[3] === undefined) ? found : null;
  const before = (match ? text.slice(0, match.index) : text).replace(/,$|,? (?:at|um|à|[-–@])$/, '').trim();
  const date = before === '' ? undefined : dateOf(before);
  if (!match || (before !== '' && date === undefined)) return date;
  const half = match[5]?.toLowerCase();
  const said = Number(match[1]);
  if (half !== undefined && (said < 1 || said > 12)) return undefined;
  const hour = half === undefined ? said : (said % 12) + (half.startsWith('p') ? 12 : 0);
  const zone = parseZoneName(match[6] ?? '');
  const clock = { hour, minute: Number(match[2]), second: Number(match[3] ?? 0), fraction: match[4] ?? '' };
  if (zone !== undefined) return { ...date, clock, zone };
  return { ...date, clock: match[6] ? { ...clock, unknownZone: match[6] } : clock };
}

/** Infers the order of day and month from a numeric date with a day above 12. */
export function inferDateOrder({ date, isOpen }: TimeCell): DateOrder | undefined {
  if (date === undefined || isOpen !== true) return undefined;
  const [first, second, year] = date;
  // In 26-03-13 the first number could also be the year.
  if (first === second || (year < 20 && first > 12)) return undefined;
  return first > 12 ? 'dmy' : second > 12 ? 'mdy' : undefined;
}

/**
 * Returns year, month and day, or null if the order is ambiguous. A date that contradicts the order gives an
 * invalid day.
 */
function calendarOf({ date, isOpen }: TimeCell, order: DateOrder | undefined, nowMs: number) {
  const [a, b, c] = date ?? [0, 0, 0];
  if (isOpen !== true) return [a, b, c] as const;
  if (order === 'ymd') return [yearOf(a), b, c] as const;
  const thisYear = new Date(nowMs).getUTCFullYear();
  const isRecent = (year: number): boolean => year <= thisYear + 1 && year > thisYear - 5;
  // 26-03-13 could be in 2013 or, if the year comes first, in 2026.
  if (order === undefined && c < 32 && isRecent(2000 + a) && !isRecent(yearOf(c))) return null;
  const sure = inferDateOrder({ date: [a, b, c], isOpen }) ?? order ?? (a === b ? 'dmy' : undefined);
  if (sure === undefined) return null;
  if (order !== undefined && sure !== order) return [0, 0, 0] as const;
  return sure === 'dmy' ? ([yearOf(c), b, a] as const) : ([yearOf(c), a, b] as const);
}

/** How far a device's clock may be ahead, as after a missed change from summer time. */
const CLOCK_SKEW_MS = 2 * HOUR_MS;
/** The UTC offset in minutes at which each day begins first. */
export const EARLIEST_ZONE = 14 * 60;

/** Whether a FHIR time, or the start of a FHIR date in a zone, is yet to come. */
export function isInFuture(iso: string, zone: ImportTimeZone | undefined, nowMs: number): boolean {
  const aheadMs = Date.parse(iso) - nowMs - CLOCK_SKEW_MS;
  if (iso.includes('T') || aheadMs < -DAY_MS) return aheadMs > 0;
  return aheadMs > utcOffsetsAtLocalTime(zone ?? EARLIEST_ZONE, nowMs)[0] * MINUTE_MS;
}

const two = (value: number): string => String(value).padStart(2, '0');

/** The FHIR time in a text that states its zone. */
export function zonedTimeIn(text: string): string | undefined {
  const written = parseTimeCell(text);
  const time = written && toFhirDateTime(written, {}, Date.now());
  return time && 'iso' in time && time.iso.includes('T') ? time.iso : undefined;
}

/** The wall-clock time of a cell, by which it can be sorted. NaN if it is invalid. */
export function localMsIn(written: TimeCell | undefined, order: DateOrder | undefined): number {
  const time = written && toFhirDateTime(written, { zone: 0, order }, Date.now());
  return time && 'iso' in time ? time.localMs : Number.NaN;
}

export interface FhirTime {
  readonly iso: string;
  /** The local wall-clock time, expressed as if it were UTC. */
  readonly localMs: number;
  /** The later of the two instants, for a time in the hour that repeats when clocks go back. */
  readonly repeatedIso?: string;
}

/**
 * Converts to a FHIR dateTime with its zone, or to a date if no time of day was written.
 *
 * @param rules the zone and the order of day and month, for a cell that does not show them
 * @param nowMs times more than a year after this are rejected
 */
export function toFhirDateTime(
  written: TimeCell,
  rules: { readonly zone?: ImportTimeZone | undefined; readonly order?: DateOrder | undefined },
  nowMs: number,
): FhirTime | { readonly fault: TimeCellError } {
  if (written.epochMs !== undefined) {
    if (written.epochMs > nowMs + AHEAD_MS_MAX) return { fault: 'bad-time' };
    return { iso: new Date(written.epochMs).toISOString().replace('.000', ''), localMs: written.epochMs };
  }
  const calendar = calendarOf(written, rules.order, nowMs);
  if (calendar === null) return { fault: 'date-order-missing' };
  const [year, month, day] = calendar;
  const { hour = 0, minute = 0, second = 0, fraction = '' } = written.clock ?? {};
  const localMs = Date.UTC(year, month - 1, day, hour, minute, second);
  const back = new Date(localMs);
  const isReal =
    back.getUTCMonth() === month - 1 && back.getUTCDate() === day && hour < 24 && minute < 60 && second < 60;
  if (!isReal || year < YEAR_MIN || localMs > nowMs + AHEAD_MS_MAX) return { fault: 'bad-time' };
  const date = `${year}-${two(month)}-${two(day)}`;
  if (written.clock === undefined) return { iso: date, localMs };
  const zone = written.zone ?? rules.zone;
  if (zone === undefined) return { fault: 'zone-missing' };
  const parts = /[1-9]/.test(fraction) ? `.${fraction}` : '';
  const clock = `${two(hour)}:${two(minute)}:${two(second)}${parts}`;
  const [offset, repeated] = utcOffsetsAtLocalTime(zone, localMs);
  const iso = `${date}T${clock}${formatUtcOffset(offset)}`;
  if (repeated === undefined) return { iso, localMs };
  return { iso, localMs, repeatedIso: `${date}T${clock}${formatUtcOffset(repeated)}` };
}
