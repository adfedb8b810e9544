/**
 * Stamps let a backup find the changes to the list of erased blocks without reading all of it. They form a
 * tree over the first bytes of the digests, and every change renews the stamps on its path.
 */
import { concatBytes } from '#crypto';
import type { PrivateRow } from '#storage';
import { ERASED } from './block-references.ts';

/** length of a prefix | prefix -> random bytes. */
export const ERASURE_STAMPS = 'erasure-stamps';
export const STAMPED_PREFIX_BYTES_MAX = 2;
const STAMP_BYTES = 8;

/** Adds the stamps that must be written together with these rows. */
export function withErasureStamps(rows: readonly PrivateRow[]): PrivateRow[] {
  const stamped = [...rows];
  let stamp: Uint8Array | undefined;
  for (const [namespace, digest] of rows) {
    if (namespace !== ERASED) continue;
    stamp ??= crypto.getRandomValues(new Uint8Array(STAMP_BYTES));
    for (let length = 0; length <= STAMPED_PREFIX_BYTES_MAX; length += 1)
      stamped.push([ERASURE_STAMPS, concatBytes(Uint8Array.of(length), digest.subarray(0, length)), stamp]);
  }
  return stamped;
}
