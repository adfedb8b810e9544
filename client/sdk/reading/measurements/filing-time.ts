/** Bounds on when a record's values were measured, known without opening it. */
import { DAY_MS, HOUR_MS } from '#base';
import { monthAt, PERIOD_ALL } from '#client/clinical';
import type { Hit } from '../../records/search/search.ts';

/** A date without a time begins this much earlier in the easternmost time zone than in UTC. */
export const ZONES_MS = 14 * HOUR_MS;

/** The month `count` months after this one, as `YYYY-MM`. */
export function monthAfter(month: string, count: number): string {
  const start = new Date(month);
  return monthAt(Date.UTC(start.getUTCFullYear(), start.getUTCMonth() + count));
}

/** The latest time of a record's values: the end of its month, or its anchor. An import anchors years at once. */
export function measuredByMs({ compartment: { period }, timeMs }: Hit): number {
  if (period === PERIOD_ALL) return Infinity;
  const monthEndMs = Date.parse(monthAfter(period, 1)) + DAY_MS;
  return period > monthAt(timeMs) ? monthEndMs : Math.min(monthEndMs, timeMs + ZONES_MS);
}

/** The records that can hold a value from after this time, given that a value is measured before it is written. */
export const maybeAfter = (hits: readonly Hit[], timeMs: number): Hit[] =>
  hits.filter((hit) => hit.timeMs > timeMs && measuredByMs(hit) > timeMs);

/** The latest time of any of these records' values. */
export const newestMeasuredMs = (hits: readonly Hit[]): number =>
  hits.reduce((newest, hit) => Math.max(newest, measuredByMs(hit)), -Infinity);

export const newestMeasuredFirst = (hits: readonly Hit[]): Hit[] =>
  hits
    .map((hit) => ({ hit, byMs: measuredByMs(hit) }))
    .toSorted((a, b) => b.byMs - a.byMs || b.hit.height - a.hit.height || b.hit.sequence - a.hit.sequence)
    .map(({ hit }) => hit);
