import type { ShareRow } from '../../worker/sharing/share-calls.ts';

/** A share with the shorter ones that it repeats, shortest first. They run on until their own ends. */
export type Lengthened<T> = T & { earlier: T[] };

/** Gives a running share and its extensions one row, which has their first start and their last end. */
export function foldLengthened<T extends ShareRow>(rows: readonly T[]): Lengthened<T>[] {
  const groups = Map.groupBy(rows, (row) => (row.state === 'running' ? (row.lengthens ?? row.id) : row));
  return [...groups.values()].flatMap((same) => {
    const earlier = same.toSorted((a, b) => a.expiresAtMs - b.expiresAtMs);
    const last = earlier.pop();
    return last ? { ...last, earlier, createdMs: Math.min(...same.map(({ createdMs }) => createdMs)) } : [];
  });
}
