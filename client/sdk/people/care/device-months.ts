/** The months for which a device has writer kits, and when they run out. */
import { DAY_MS } from '#base';
import { monthsBetween } from '#client/clinical';

/** A gateway accepts readings that are this late. */
const LATE_MS = 31 * DAY_MS;
/** People are told this long before a device's kits run out. */
export const DEVICE_NOTICE_MS = 30 * DAY_MS;

const monthOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 7);

function monthStartMs(timeMs: number, ahead: number): number {
  const date = new Date(timeMs);
  return Date.UTC(date.getUTCFullYear(), date.getUTCMonth() + ahead);
}

/** The months of the readings that a device may still hold, and `ahead` more. */
export const deviceMonths = (nowMs: number, ahead: number): string[] =>
  monthsBetween(monthOf(nowMs - LATE_MS), monthOf(monthStartMs(nowMs, ahead)));

/** The end of the last month; infinite if there is none. */
export function monthsEndMs(months: readonly string[]): number {
  const last = months
    .filter((month) => month !== 'all')
    .toSorted()
    .at(-1);
  return last === undefined ? Infinity : monthStartMs(Date.parse(last), 1);
}

/** The end of the last month, if it is near or past. */
export function nearEndMs(months: readonly string[], nowMs: number): number | undefined {
  const endMs = monthsEndMs(months);
  return endMs - nowMs <= DEVICE_NOTICE_MS ? endMs : undefined;
}
