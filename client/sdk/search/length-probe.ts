/** A row of which everything below `low` is taken, and everything from `high` on is free: it has no gaps. */
export interface LengthProbe {
  low: number;
  high: number;
  /** Distance of the next probe while no free place is known. */
  stride: number;
}

export const newLengthProbe = (): LengthProbe => ({ low: 0, high: Number.POSITIVE_INFINITY, stride: 1 });

/** Where to look next: ever further apart while no free place is known, then evenly between what is known. */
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
