/**
 * The state of a search for the length of a sequence without gaps. Positions below `low` are used, and those
 * from `high` on are free.
 */
export interface LengthProbe {
  low: number;
  high: number;
  /** The distance to the next probe while no free position is known. */
  stride: number;
}

export const newLengthProbe = (): LengthProbe => ({ low: 0, high: Number.POSITIVE_INFINITY, stride: 1 });

/**
 * The next positions to probe: exponentially spaced until a free one is found, then evenly spaced between the
 * bounds.
 */
export function nextProbePositions(row: LengthProbe, count: number): number[] {
  if (Number.isFinite(row.high)) {
    const width = row.high - row.low;
    const probes = Math.min(count, width);
    return Array.from({ length: probes }, (_, i) => row.low + Math.floor(((i + 1) * width) / (probes + 1)));
  }
  const positions: number[] = [];
  for (let i = 0; i < count; i += 1) {
    positions.push(row.low + row.stride - 1);
    row.stride *= 2;
  }
  return positions;
}

export function recordProbeResults(row: LengthProbe, position: number, isTaken: boolean): void {
  if (isTaken) row.low = Math.max(row.low, position + 1);
  else row.high = Math.min(row.high, position);
}
