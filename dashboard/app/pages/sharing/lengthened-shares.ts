import type { ShareRow } from '../../worker/sharing/share-calls.ts';

type Row = ShareRow & { patient?: string };

/** A share with the shorter ones that it repeats, oldest first. They run on until their own ends. */
export type Lengthened<T> = T & { earlier: T[] };

/** Gives a lengthened share one row, which has its first start and its last end. */
export function foldLengthened<T extends Row>(rows: readonly T[]): Lengthened<T>[] {
  return rows
    .filter((row) => !rows.some((other) => outlasts(other, row)))
    .map((row) => {
      const earlier = rows
        .filter((other) => outlasts(row, other))
        .toSorted((a, b) => a.createdMs - b.createdMs);
      return { ...row, earlier, createdMs: earlier[0]?.createdMs ?? row.createdMs };
    });
}

/** Whether the first share was given later, ends later, and otherwise has all the terms of the second. */
const outlasts = (later: Row, earlier: Row): boolean =>
  later.mayLengthen &&
  earlier.mayLengthen &&
  later.createdMs >= earlier.createdMs &&
  later.expiresAtMs > earlier.expiresAtMs &&
  (['patient', 'issuer', 'delegate', 'purpose', 'mayTreat', 'includesNew', 'isWholeHistory'] as const).every(
    (term) => later[term] === earlier[term],
  ) &&
  later.categories.toSorted().join() === earlier.categories.toSorted().join() &&
  // A share of the whole history has the empty months around the time when it was given.
  (later.isWholeHistory || hasMonthsOf(later, earlier));

const hasMonthsOf = ({ scope }: Row, other: Row): boolean =>
  other.scope.every(({ categories, months }) =>
    categories.every((category) => {
      const own = scope.find((one) => one.categories.includes(category))?.months ?? [];
      return months.every((month) => own.includes(month));
    }),
  );
