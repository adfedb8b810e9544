/**
 * The recent months that a running share of the whole history has even while they are empty. A result is filed under
 * its sample's date, and a device's reading under its own, so both can arrive long after their month has ended.
 */
import type { Grant } from '#consensus/ledger';
import { monthAt } from '#client/clinical';
import { expandScope, type CategoryMonth } from './scope.ts';

/** With the present month, these are the six months of a second opinion. */
const EARLIER_MONTHS = 5;

/** A visit or an operation is filed under the month for which it is booked. */
const BOOKED_CATEGORIES = new Set(['encounter', 'procedure']);
const BOOKED_MONTHS = 6;

/** The months after a share's end in which it sees bookings. Its end renews the keys, so later records stay closed. */
export const bookedMonths = (chosen: readonly string[], expiresAtMs: number): CategoryMonth[] =>
  expandScope([
    {
      categories: chosen.filter((name) => BOOKED_CATEGORIES.has(name)),
      months: Array.from({ length: BOOKED_MONTHS }, (_, ahead) => monthBefore(expiresAtMs, -1 - ahead)),
    },
  ]);

export function monthBefore(nowMs: number, count: number): string {
  const now = new Date(nowMs);
  return monthAt(Date.UTC(now.getUTCFullYear(), now.getUTCMonth() - count));
}

export const recentMonths = (categories: readonly string[], nowMs: number): CategoryMonth[] =>
  expandScope([
    { categories, months: Array.from({ length: EARLIER_MONTHS }, (_, back) => monthBefore(nowMs, 1 + back)) },
  ]);

/**
 * The recent month that a running share of the whole history lacks. Releases 0.6.0 to 0.10.0 left one out of one
 * category, and their shares keep that gap until the issuer's upkeep fills it.
 */
export function skippedMonths(
  shared: readonly CategoryMonth[],
  { timeMs, expiresAtMs }: Pick<Grant, 'timeMs' | 'expiresAtMs'>,
): CategoryMonth[] {
  return [...Map.groupBy(shared, ({ category }) => category)].flatMap(([category, places]) => {
    const months = new Set(places.map(({ period }) => period));
    const lacking = recentMonths([category], timeMs).filter(({ period }) => !months.has(period));
    return lacking.length === 1 && months.has(monthAt(expiresAtMs)) ? lacking : [];
  });
}
