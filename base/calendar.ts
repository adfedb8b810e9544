/** The calendar of this device, which is the reader's. Nothing that is stored, filed or shared may depend on it. */
import { DAY_MS, MINUTE_MS } from './durations.ts';

const INSTANT = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(?::\d\d(?:\.\d+)?)?\s*(Z|[+-]\d\d:?\d\d)$/;

/** The reader's date and time at an instant, in milliseconds as if they were UTC. */
export const wallClockMs = (timeMs: number): number =>
  timeMs - new Date(timeMs).getTimezoneOffset() * MINUTE_MS;

/** The reader's day at an instant, as `2026-12-24`, or a later one. Days are counted on the calendar, whatever their length. */
export const calendarDay = (timeMs: number, daysLater = 0): string =>
  new Date(wallClockMs(timeMs) + daysLater * DAY_MS).toISOString().slice(0, 10);

/**
 * Converts `2026-12-24T09:00:00Z` to `2026-12-24T10:00` in Berlin. Dates, times without a zone and invalid
 * dates are returned unchanged.
 */
export function localDateTime(written: string): string {
  const [, day, clock, zone] = INSTANT.exec(written.trim()) ?? [];
  if (day === undefined || zone === undefined || new Date(day).getUTCDate() !== Number(day.slice(8)))
    return written;
  const timeMs = Date.parse(`${day}T${clock}${zone.replace(/(\d\d)(\d\d)/, '$1:$2')}`);
  if (Number.isNaN(timeMs)) return written;
  const local = new Date(wallClockMs(timeMs));
  const year = local.getUTCFullYear();
  // Sources write the calendar's first or last instant for an open period. No date exists beyond them.
  return year < 1 || year > 9999 ? `${day}T${clock}` : local.toISOString().slice(0, 16);
}

/** A day, month or year, such as `2027-01-04`. It has no time and no zone, so it reads the same everywhere. */
export type CalendarDate = `${number}` | `${number}-${number}` | `${number}-${number}-${number}`;

/**
 * When something happened: an instant in Unix milliseconds, or only a date. Views carry this instead of a number, so that
 * the compiler refuses to format a date as an instant.
 */
export type When = number | CalendarDate;

export const isCalendarDate = (written: unknown): written is CalendarDate =>
  typeof written === 'string' && /^\d{4}(-\d\d){0,2}$/.test(written);

/** The written date if it has no time of day, and otherwise the instant. */
export const whenOf = (written: string | undefined, timeMs: number): When =>
  isCalendarDate(written) ? written : timeMs;

/** The instant, or the reader's midnight at which a date begins. Use it to sort and to draw, never for a text. */
export const localStartMs = (when: When): number =>
  typeof when === 'number' ? when : Date.parse(`${when}T00:00`);

/** The reader's day at an instant, or the date as it is. */
export const localDate = (when: When): CalendarDate =>
  typeof when === 'number' ? (calendarDay(when) as CalendarDate) : when;
