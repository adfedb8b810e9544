/** Counters of a source that did not come, first and last of each run, lowest first. */
export type CounterGaps = readonly (readonly [number, number])[];

/** How far a source has counted: everything up to `last` was taken, but for the gaps. */
export interface SourceCounters {
  readonly last: number;
  readonly gaps: CounterGaps;
}

/** Runs that are remembered of a source; of more the lowest are given up. */
const GAPS_MAX = 64;

/**
 * With the counters of one more message. What a broker dropped during an outage comes later than what followed it, and is
 * taken then; nothing is taken twice.
 * @param numbers rising @returns undefined when one of them was taken before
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
