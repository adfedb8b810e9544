import { DAY_MS, type When } from '#base';
import { language, t } from './translate.ts';
import { currentLocale } from './locale.ts';
import { isPrinting, today } from './relative-time.ts';

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

interface Parts {
  day: string;
  month: string;
  year: string;
  clock: string;
  seconds: string;
  zone: string;
}

const formats = new Map<string, Intl.DateTimeFormat>();

const UNITS = ['B', 'kB', 'MB', 'GB'] as const;

/** A format keeps the zone in which it was made, and a device's zone changes when it travels. */
const formatKey = (tag: string, timeZone: string | undefined): string =>
  `${tag} ${timeZone ?? new Date().getTimezoneOffset()}`;

function formatOf(tag: string, timeZone: string | undefined): Intl.DateTimeFormat {
  const key = formatKey(tag, timeZone);
  const known = formats.get(key);
  if (known !== undefined) return known;
  const format = new Intl.DateTimeFormat(tag, {
    year: 'numeric',
    month: tag === 'en-GB' ? 'numeric' : 'long',
    day: '2-digit',
    hour: '2-digit',
    minute: '2-digit',
    second: '2-digit',
    hourCycle: 'h23',
    // Zone abbreviations are Latin even in Arabic, so use the offset from GMT there.
    timeZoneName: tag === 'en-GB' ? 'short' : 'shortOffset',
    ...(timeZone === undefined ? {} : { timeZone }),
  });
  formats.set(key, format);
  return format;
}

function partsOf(timeMs: number, timeZone: string | undefined): Parts {
  const tag = language.value === 'ar' ? 'ar-u-nu-latn-ca-gregory' : 'en-GB';
  const found = new Map(
    formatOf(tag, timeZone)
      .formatToParts(timeMs)
      .map(({ type, value }) => [type, value]),
  );
  const part = (type: Intl.DateTimeFormatPartTypes): string => found.get(type) ?? '';
  const month = tag === 'en-GB' ? (MONTHS[Number(part('month')) - 1] ?? '') : part('month');
  return {
    day: part('day').padStart(2, '0'),
    month,
    year: part('year'),
    clock: `${part('hour')}:${part('minute')}`,
    seconds: part('second'),
    zone: tag === 'en-GB' ? part('timeZoneName') : part('timeZoneName').replace(/\+0$/, ''),
  };
}

/** `22-Nov-2026`, or as much of it as a date has. The month is in letters, so that it cannot be mistaken for the day. */
export function dateText(when: When, timeZone?: string): string {
  if (typeof when === 'string')
    return when.length < 10 ? partialDateText(when) : dateText(Date.parse(when), 'UTC');
  const { day, month, year } = partsOf(when, timeZone);
  return `${day}-${month}-${year}`;
}

/** A date as it is, and an instant in the given format. */
export const whenText = (when: When, instantText: (timeMs: number) => string = minuteText): string =>
  typeof when === 'string' ? dateText(when) : instantText(when);

const weekdays = new Map<string, Intl.DateTimeFormat>();

/** `Sun 22-Nov-2026`, for the headings in a list of days. */
export function dayText(timeMs: number, timeZone?: string): string {
  const tag = language.value === 'ar' ? 'ar' : 'en-GB';
  const key = formatKey(tag, timeZone);
  const format =
    weekdays.get(key) ??
    new Intl.DateTimeFormat(tag, {
      weekday: tag === 'ar' ? 'long' : 'short',
      ...(timeZone === undefined ? {} : { timeZone }),
    });
  weekdays.set(key, format);
  return `${format.format(timeMs)} ${dateText(timeMs, timeZone)}`;
}

/** A record's date at its original precision: `2019`, `Mar-2024`, or a day with its weekday. */
export function partialDateText(written: string): string {
  const timeMs = Date.parse(written);
  if (Number.isNaN(timeMs)) return written;
  if (written.length >= 10) return dayText(timeMs, 'UTC');
  const { month, year } = partsOf(timeMs, 'UTC');
  return written.length === 4 ? year : `${month}-${year}`;
}

/** `November 2026`, from `2026-11`; anything else stays as it is. */
export function monthText(month: string): string {
  const timeMs = Date.parse(month);
  if (Number.isNaN(timeMs)) return month;
  const tag = language.value === 'ar' ? 'ar-u-nu-latn-ca-gregory' : 'en-GB';
  return new Date(timeMs).toLocaleDateString(tag, { month: 'long', year: 'numeric', timeZone: 'UTC' });
}

/** `22-Nov-2026 13:05`. The time zone is omitted because the page footer shows it. */
export function minuteText(timeMs: number, timeZone?: string): string {
  return `${dateText(timeMs, timeZone)} ${partsOf(timeMs, timeZone).clock}`;
}

/** `Today, 19:08` or `Yesterday, 19:08`. Falls back to `minuteText` for other days and in print. */
export function recentTimeText(timeMs: number): string {
  // Reading `today` makes a component render again at midnight.
  void today.value;
  const midnightOf = (atMs: number): number => new Date(atMs).setHours(0, 0, 0, 0);
  const daysAgo = Math.round((midnightOf(Date.now()) - midnightOf(timeMs)) / DAY_MS);
  if (isPrinting.value || daysAgo < 0 || daysAgo > 1) return minuteText(timeMs);
  return t(daysAgo === 0 ? 'design.today' : 'design.yesterday', { time: partsOf(timeMs, undefined).clock });
}

/** The browser's zone in words, such as `Central European Time`. */
export function timeZoneName(): string {
  const format = new Intl.DateTimeFormat(language.value === 'ar' ? 'ar-u-nu-latn' : 'en-GB', {
    timeZoneName: 'longGeneric',
  });
  return format.formatToParts().find(({ type }) => type === 'timeZoneName')?.value ?? '';
}

/** `22-Nov-2026 13:05:07 UTC`: with the zone, because such times are compared with logs. */
export function timeText(timeMs: number, timeZone?: string): string {
  const { clock, seconds, zone } = partsOf(timeMs, timeZone);
  return `${dateText(timeMs, timeZone)} ${clock}:${seconds} ${zone}`;
}

/** Formats a time as `13:05:07`, for tables that show the date in a tooltip. */
export function clockText(timeMs: number, timeZone?: string): string {
  const { clock, seconds } = partsOf(timeMs, timeZone);
  return `${clock}:${seconds}`;
}

const numbers = new Map<string, Intl.NumberFormat>();

/** Formats a number with grouping and at most `digits` decimals. */
export function numberText(value: number, digits = 2): string {
  const tag = language.value === 'ar' ? 'ar-u-nu-latn' : 'en-GB';
  const key = `${tag} ${digits}`;
  const format = numbers.get(key) ?? new Intl.NumberFormat(tag, { maximumFractionDigits: digits });
  numbers.set(key, format);
  return format.format(value);
}

/** An approximate elapsed time. In print, the absolute time is shown instead. */
export function relativeTimeText(elapsedMs: number): string {
  if (isPrinting.value) return minuteText(Date.now() - elapsedMs);
  const seconds = Math.max(0, Math.round(elapsedMs / 1000));
  if (seconds < 2) return t('design.ago.now');
  if (seconds < 60) return t('design.ago.seconds', { count: seconds });
  if (seconds < 3600) return t('design.ago.minutes', { count: Math.floor(seconds / 60) });
  if (seconds < 86_400) return t('design.ago.hours', { count: Math.floor(seconds / 3600) });
  return t('design.ago.days', { count: Math.floor(seconds / 86_400) });
}

/** A size in decimal units, such as `12.5 MB`. */
export function fileSizeText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1_000 && unit < UNITS.length - 1) {
    value /= 1_000;
    unit += 1;
  }
  return `${numberText(value, unit === 0 ? 0 : 1)} ${currentLocale().unit(UNITS[unit] ?? '')}`;
}
