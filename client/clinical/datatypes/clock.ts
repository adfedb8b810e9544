/** Compares a record's dates with the present. A date without a time has no zone, so a calendar must say when it ends. */
import { HOUR_MS, isCalendarDate, localDateTime, localStartMs, wallClockMs } from '#base';
import { fhirDateEndMs, fhirDateStartMs } from './date.ts';

export interface Clock {
  readonly nowMs: number;
  /**
   * Whose days count. Without it they are UTC days, as for filing and alerts.
   * - `reader`: those of this device. Use it only for what a person sees.
   * - `everywhere`: a day ends when it has ended in every zone. Use it to select entries for unknown readers.
   */
  readonly calendar?: 'reader' | 'everywhere' | undefined;
}

/** The furthest that any time zone is behind UTC. */
const ZONES_BEHIND_MS = 12 * HOUR_MS;
const TIME_WITHOUT_ZONE = /T[\d:.]+$/;

/** Whether a date, and `laterMs` after it, is over. False for a missing or invalid date. */
export const hasPassed = (written: string | null | undefined, clock: Clock, laterMs = 0): boolean =>
  (fhirDateEndMs(asUtc(written)) ?? Infinity) + laterMs < presentFor(written, clock, 'end');

/** Whether a date has not begun. False for a missing or invalid date. */
export const isAhead = (written: string | null | undefined, clock: Clock): boolean =>
  (fhirDateStartMs(asUtc(written)) ?? -Infinity) > presentFor(written, clock, 'start');

/** The present, on the scale of one edge of a date: an instant for an instant, and otherwise the calendar's date and time. */
function presentFor(
  written: string | null | undefined,
  { nowMs, calendar }: Clock,
  edge: 'start' | 'end',
): number {
  if (written != null && written.length > 10 && !TIME_WITHOUT_ZONE.test(written)) return nowMs;
  if (calendar === 'reader') return wallClockMs(nowMs);
  return calendar === 'everywhere' && edge === 'end' ? nowMs - ZONES_BEHIND_MS : nowMs;
}

/** The day, month or year on which a date falls. Only the reader's calendar moves it, and only if it is an instant. */
export const dayOn = (written: string, { calendar }: Pick<Clock, 'calendar'>): string =>
  (calendar === 'reader' ? localDateTime(written) : written).slice(0, 10);

/** Where a record's date begins among instants. On the reader's calendar, a day begins at the reader's midnight. */
export function startOn(written: string | null | undefined, { calendar }: Clock): number | undefined {
  const startMs = fhirDateStartMs(written);
  return startMs !== undefined && calendar === 'reader' && isCalendarDate(written)
    ? localStartMs(written)
    : startMs;
}

/** The last millisecond of a record's date; see `startOn`. */
export function endOn(written: string | null | undefined, clock: Clock): number | undefined {
  const endMs = fhirDateEndMs(written ?? '');
  if (endMs === undefined || !isCalendarDate(written)) return endMs;
  return (startOn(new Date(endMs + 1).toISOString().slice(0, 10), clock) ?? Infinity) - 1;
}

/** `Date.parse` would read a time without a zone in that of the device. */
const asUtc = (written: string | null | undefined): string =>
  (written ?? '').replace(TIME_WITHOUT_ZONE, '$&Z');
