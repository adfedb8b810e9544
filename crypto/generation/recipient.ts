/**
 * The recipient of a disclosure, encrypted for anybody who can read the patient's demographics (SCHEME 11).
 */
import type { Backend } from '../backend/backend.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { openPadded, sealPadded, type PaddedBoxKey } from '../padded-box.ts';

const PADDED_BYTES = 320;
/** All boxes have the same size, so that the length does not identify the recipient. */
export const RECIPIENT_BOX_BYTES = PADDED_BYTES + 80;

interface RecipientKey {
  /** The 32-byte seed of the category `demographics`. */
  readonly seed: Uint8Array;
  /**
   * The id of the account that reports the disclosure. The box is bound to it, so no other account can reuse
   * the box.
   */
  readonly sender: Uint8Array;
}

const keyOf = ({ seed, sender }: RecipientKey): PaddedBoxKey => ({
  tag: DOMAIN.disclosureRecipient,
  secret: seed,
  context: [sender],
});

/** Seals at most 316 bytes into a 400-byte box (SCHEME 11). @throws CryptoError `too-large` */
export function sealRecipient(backend: Backend, key: RecipientKey, content: Uint8Array): Uint8Array {
  const box = sealPadded(backend, keyOf(key), content, PADDED_BYTES);
  if (box.length > RECIPIENT_BOX_BYTES) throw new CryptoError('too-large', 'recipient');
  return box;
}

/**
 * Opens a box of 400 bytes (SCHEME 11). Returns undefined if the key is wrong or the box is damaged. Never
 * throws.
 */
export function openRecipient(key: RecipientKey, box: Uint8Array): Uint8Array | undefined {
  return openPadded(keyOf(key), box);
}
