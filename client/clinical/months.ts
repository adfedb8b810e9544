/** The period of what has no month: it is in no date range, so no grant for dates reaches it by accident. */
export const PERIOD_ALL = 'all';

/** Every month from `first` to `last`, both included. @throws RangeError on a bad or backward range, or above 1,200. */
export function monthsBetween(first: string, last: string): string[] {
  const index = (month: string): number => {
    const match = /^(\d{4})-(0[1-9]|1[0-2])$/.exec(month);
    if (!match) throw new RangeError('month must be YYYY-MM');
    return Number(match[1]) * 12 + Number(match[2]) - 1;
  };
  const from = index(first);
  const count = index(last) - from + 1;
  if (count < 1 || count > 1200) throw new RangeError('months must run forward and be at most 1,200');
  return Array.from({ length: count }, (_, i) => {
    const month = from + i;
    return `${String(Math.floor(month / 12)).padStart(4, '0')}-${String((month % 12) + 1).padStart(2, '0')}`;
  });
}
