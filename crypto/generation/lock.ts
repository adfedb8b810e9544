/**
 * The common format of key boxes: 32 secret bytes encrypted under an X-Wing key, as `mark | salt | ciphertext
 * | masked secret` (SCHEME 11). The encryption randomness is derived from the secret and the public salt, so
 * everybody who has the secret can verify a box. That is safe only for a random secret: never use this format
 * for anything guessable.
 */
import { openedCapsule } from '../backend/platform-capsule.ts';
import { concatBytes, xorBytes } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { kdf } from '../hash.ts';
import type { SealKeyPair } from '../keys/person.ts';
import { xWing } from '../x-wing.ts';
import { OWNER_MARK_BYTES, ownerMark } from './owner-mark.ts';

export const SALT_BYTES = 16;
const CIPHERTEXT_OFFSET = OWNER_MARK_BYTES + SALT_BYTES;
const MASKED_OFFSET = CIPHERTEXT_OFFSET + 1120;
export const BOX_BYTES = MASKED_OFFSET + 32;

/** Derives the mask from the inner key w. With only one lock, w itself is the mask. */
export type SecondLock = (innerKey: Uint8Array, cipherText: Uint8Array) => Uint8Array;
const NO_SECOND_LOCK: SecondLock = (innerKey) => innerKey;

export const saltOf = (box: Uint8Array): Uint8Array => box.subarray(OWNER_MARK_BYTES, CIPHERTEXT_OFFSET);
const cipherTextOf = (box: Uint8Array): Uint8Array => box.subarray(CIPHERTEXT_OFFSET, MASKED_OFFSET);

const innerKeyOf = (shared: Uint8Array, label: Uint8Array, cipherText: Uint8Array): Uint8Array =>
  kdf(DOMAIN.lockInner, shared, [label, cipherText], 32);

/** Creates the 1,208-byte box. `seal` must be a valid X-Wing public key. */
export function lock(
  { owner, secret, label, seal, salt }: Record<'owner' | 'secret' | 'label' | 'seal' | 'salt', Uint8Array>,
  secondLock = NO_SECOND_LOCK,
): Uint8Array {
  const { cipherText, sharedSecret } = xWing.encapsulate(
    seal,
    kdf(DOMAIN.lockCoins, secret, [label, salt], 64),
  );
  const mask = secondLock(innerKeyOf(sharedSecret, label, cipherText), cipherText);
  return concatBytes(ownerMark(owner), salt, cipherText, xorBytes(secret, mask));
}

/** The inner key w of a box, 32 bytes; undefined for a malformed box. Never throws. */
export async function openInnerLock(
  keys: SealKeyPair,
  label: Uint8Array,
  box: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (box.length !== BOX_BYTES) return undefined;
  const cipherText = cipherTextOf(box);
  const shared = await openedCapsule(cipherText, keys);
  return shared
    ? innerKeyOf(shared, label, cipherText)
    : (innerKeyFromSeed(keys.secretKey, label, box) ?? undefined);
}

/**
 * Like `openInnerLock`, but from an X-Wing seed alone; returns null for a malformed box. Nodes release this w
 * for the emergency service's boxes. Unlike the shared secret, it is bound to the label, so it is useless for
 * a box that was copied from another patient.
 */
export function innerKeyFromSeed(seed: Uint8Array, label: Uint8Array, box: Uint8Array): Uint8Array | null {
  if (box.length !== BOX_BYTES) return null;
  const cipherText = cipherTextOf(box);
  try {
    return innerKeyOf(xWing.decapsulate(cipherText, seed), label, cipherText);
  } catch {
    // X25519 refuses a point of low order.
    return null;
  }
}

/** The box's contents, if the keys are right. The caller must check it against a commitment. */
export const unmask = (box: Uint8Array, innerKey: Uint8Array, secondLock = NO_SECOND_LOCK): Uint8Array =>
  xorBytes(box.subarray(MASKED_OFFSET), secondLock(innerKey, cipherTextOf(box)));

/**
 * Opens a single-lock box with a person's current key or a former one, and returns the secret that `fits`
 * accepts.
 */
export async function openWithAnyKey(
  seal: SealKeyPair,
  box: Uint8Array,
  labelFor: (publicKey: Uint8Array) => Uint8Array,
  fits: (secret: Uint8Array) => boolean,
): Promise<Uint8Array | undefined> {
  for (const keys of [seal, ...(seal.former ?? [])]) {
    const innerKey = await openInnerLock(keys, labelFor(keys.publicKey), box);
    const secret = innerKey && unmask(box, innerKey);
    if (secret && fits(secret)) return secret;
  }
  return undefined;
}
