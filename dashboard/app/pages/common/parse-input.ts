import { wallClockMs } from '#base';

/**
 * Adds this browser's UTC offset to a `datetime-local` value, e.g. `2026-11-22T10:30:00+01:00`.
 * @param atMs the instant, if it is known, because an hour occurs twice when the clocks go back
 */
export function withLocalOffset(local: string, atMs?: number): string {
  const offset = -new Date(atMs ?? local).getTimezoneOffset();
  const two = (value: number): string => String(Math.trunc(Math.abs(value))).padStart(2, '0');
  return `${local}${local.length === 16 ? ':00' : ''}${offset < 0 ? '-' : '+'}${two(offset / 60)}:${two(offset % 60)}`;
}

/** The current time as a `datetime-local` value. */
export function localNow(nowMs: number): string {
  return new Date(wallClockMs(nowMs)).toISOString().slice(0, 16);
}
