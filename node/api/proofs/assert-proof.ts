import { ClientError } from '../client-error.ts';

/** Fails a proof with what does not hold. */
export function assertProof(holds: boolean, what: string): asserts holds {
  if (!holds) throw new ClientError('proof-invalid', { what });
}

export function expectProofBytes(value: unknown): Uint8Array {
  assertProof(value instanceof Uint8Array, 'bytes');
  return value;
}

/** The smallest number of transactions for which `index` has the same path as for `count`. */
export function minimalLeafCount(index: number, count: number): number {
  let base = 0;
  let width = count;
  // Going right fixes the width of what lies left; going left leaves only "more than that" of what lies right.
  for (;;) {
    if (width === 1) return base + 1;
    let split = 1;
    while (split * 2 < width) split *= 2;
    if (index - base < split) return base + split + 1;
    base += split;
    width -= split;
  }
}
