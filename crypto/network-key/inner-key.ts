import { ml_kem768_x25519 as xWing } from '@noble/post-quantum/hybrid.js';
import { DOMAIN } from '../domain-tags.ts';
import { kdf } from '../hash.ts';

const SALT_BYTES = 16;
const MASKED_OFFSET = SALT_BYTES + 1120;

/**
 * The w (32 bytes) of a box for the emergency service, from the network key's z (SCHEME 12). Unlike the shared secret, w is
 * bound to the label, so it is useless to somebody who copied another patient's box. Null for a malformed box. Never throws.
 */
export function emergencyInnerKey(seed: Uint8Array, label: Uint8Array, box: Uint8Array): Uint8Array | null {
  if (box.length !== MASKED_OFFSET + 32) return null;
  const cipherText = box.subarray(SALT_BYTES, MASKED_OFFSET);
  try {
    return kdf(DOMAIN.lockInner, xWing.decapsulate(cipherText, seed), [label, cipherText], 32);
  } catch {
    // X25519 refuses a point of low order.
    return null;
  }
}
