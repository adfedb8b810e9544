import { ml_kem768_x25519 } from '@noble/post-quantum/hybrid.js';
import type { XWing } from './backend/backend.ts';

/** The X-Wing behind every box of the scheme (SCHEME 2): noble's, unless `useXWing` has replaced it. */
export let xWing: XWing = ml_kem768_x25519;

/** Installs another X-Wing, with the same sizes (SCHEME 2), for the whole process. Never throws. */
export function useXWing(implementation: XWing): void {
  xWing = implementation;
}
