/** The range and the worst flag of many readings. Both can be applied again to their own results. */
import type { ResultFlag } from '../../codes/result-flag.ts';

export interface Extreme {
  readonly value: number;
  /** Set if the true value lies below or above `value`. */
  readonly bound?: '<' | '>';
}

/** The lowest and the highest value; undefined if there is none. "Below 2.2" is lower than 2.2. */
export function extremesOf(values: readonly Extreme[]): readonly [low: Extreme, high: Extreme] | undefined {
  const [first] = values;
  if (first === undefined) return undefined;
  let [low, high] = [first, first];
  for (const one of values) {
    if (one.value < low.value || (one.value === low.value && one.bound === '<')) low = one;
    if (one.value > high.value || (one.value === high.value && one.bound === '>')) high = one;
  }
  return [extremeOf(low), extremeOf(high)];
}

const extremeOf = ({ value, bound }: Extreme): Extreme => ({ value, ...(bound && { bound }) });

/** The flags of the urgent readings or, if none is urgent, of all. */
export function worstFlags(all: readonly (readonly ResultFlag[])[]): ResultFlag[] {
  const urgent = all.filter((flags) => flags.includes('critical'));
  return [...new Set((urgent.length > 0 ? urgent : all).flat())];
}
