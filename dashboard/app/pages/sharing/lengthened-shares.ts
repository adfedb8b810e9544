import type { ShareRow } from '../../worker/sharing/share-calls.ts';

/** A share with its other terms, shortest first. Each runs on until its own end. */
export type Lengthened<T> = T & { earlier: T[] };

type Term = Pick<ShareRow, 'id' | 'lengthens' | 'state' | 'createdMs' | 'expiresAtMs'>;

const isRunning = ({ state }: Term): number => Number(state === 'running');

/** Gives a share and its extensions one row, with their first start. It is the longest term that runs, if any does. */
export function foldLengthened<T extends Term>(rows: readonly T[]): Lengthened<T>[] {
  return [...Map.groupBy(rows, (row) => row.lengthens ?? row.id).values()].flatMap((same) => {
    const earlier = same.toSorted((a, b) => isRunning(a) - isRunning(b) || a.expiresAtMs - b.expiresAtMs);
    const last = earlier.pop();
    return last ? { ...last, earlier, createdMs: Math.min(...same.map(({ createdMs }) => createdMs)) } : [];
  });
}

/** The unread replies under all terms of a share; undefined if it has no replies. */
export function unreadOf(
  share: { id: string; earlier: readonly { id: string }[] },
  unread: Readonly<Record<string, number>>,
): number | undefined {
  const counts = [share, ...share.earlier].flatMap(({ id }) => unread[id] ?? []);
  return counts.length === 0 ? undefined : counts.reduce((sum, count) => sum + count);
}
