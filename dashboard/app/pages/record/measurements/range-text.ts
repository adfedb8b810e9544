import { numberText } from '../../../i18n/format.ts';

/** `4–5.6`, or the one side that a range has; infinite is the side that it has not. */
export function rangeText([low, high]: readonly [number, number]): string {
  if (low === -Infinity) return `≤ ${numberText(high)}`;
  return high === Infinity ? `≥ ${numberText(low)}` : `${numberText(low)}–${numberText(high)}`;
}
