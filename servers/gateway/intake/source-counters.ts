/** The ranges of a source's counters that have not arrived, each as first and last, in ascending order. */
export type CounterGaps = readonly (readonly [number, number])[];

/** A source's progress: every counter up to `last` has been accepted, except those in `gaps`. */
export interface SourceCounters {
  readonly last: number;
  readonly gaps: CounterGaps;
}

/** The maximum number of gaps remembered for a source. Beyond that the lowest are dropped. */
const GAPS_MAX = 64;

/**
 * Adds the counters of one message. Readings that a broker dropped during an outage can arrive after later
 * ones, and are still accepted. No counter is accepted twice.
 *
 * @param numbers the counters in ascending order
 * @returns undefined if one of them was accepted before
 */
export function advanceCounters(
  { last, gaps }: SourceCounters,
  numbers: readonly number[],
): SourceCounters | undefined {
  let newest = last;
  const open = gaps.map(([first, end]): [number, number] => [first, end]);
  for (const n of numbers) {
    if (n > newest) {
      if (n > newest + 1) open.push([newest + 1, n - 1]);
      newest = n;
      continue;
    }
    const at = open.findIndex(([first, end]) => n >= first && n <= end);
    const [first, end] = open[at] ?? [0, 0];
    if (at < 0) return undefined;
    const rest: [number, number][] = [
      [first, n - 1],
      [n + 1, end],
    ];
    open.splice(at, 1, ...rest.filter(([from, to]) => from <= to));
  }
  return { last: newest, gaps: open.slice(-GAPS_MAX) };
}
