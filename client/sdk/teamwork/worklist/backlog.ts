/**
 * Divides the backlog into rounds. The backlog is the charts whose history this clinician has yet to search, which on
 * her first day means all of them. Every round begins with what has changed, so new work never waits for the rest.
 */
import { DAY_MS } from '#base';
import type { ChartFacts } from './care-facts.ts';

/** A search that goes back further than this reads history. */
export const RECENT_MS = 21 * DAY_MS;

/** The records of the backlog that a round reads: few while urgent work may be waiting, and otherwise some seconds' worth. */
const [SMALL_ROUND_RECORDS, ROUND_RECORDS] = [768, 6_144];
/** A short chart counts as this many records, for its keys and proofs. */
const SHORT_CHART_RECORDS = 32;

/** Charts with an urgent notice come first, and then the most recently written. */
export const byUrgency = (a: ChartFacts, b: ChartFacts): number =>
  Number(b.notices !== undefined) - Number(a.notices !== undefined) || b.writtenMs - a.writtenMs;

/** Returns the charts that have to wait for a later round, by urgency. A round that is not small takes at least one. */
export function postponedOf<Chart extends { readonly facts: ChartFacts }>(
  backlog: readonly Chart[],
  isSmallRound: boolean,
): Chart[] {
  let left = isSmallRound ? SMALL_ROUND_RECORDS : ROUND_RECORDS;
  const postponed: Chart[] = [];
  for (const chart of backlog.toSorted((a, b) => byUrgency(a.facts, b.facts))) {
    const records = Math.min(chart.facts.size ?? SHORT_CHART_RECORDS, ROUND_RECORDS);
    if (records <= left) left -= records;
    else postponed.push(chart);
  }
  return postponed;
}
