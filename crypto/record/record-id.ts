import { DOMAIN } from '../domain-tags.ts';
import { hash, type Hash } from '../hash.ts';

export const RECORD_NONCE_BYTES = 32;

/**
 * The record id of SCHEME 4: H(patient 32, writer 32, nonce 32 bytes), 32 bytes. Never throws.
 *
 * The id is bound to the writer and the patient, so another writer who copies a pending nonce gets a
 * different id.
 */
export function recordIdOf(patient: Uint8Array, writer: Uint8Array, nonce: Uint8Array): Hash {
  return hash(DOMAIN.recordId, patient, writer, nonce);
}
