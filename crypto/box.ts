import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import type { Backend } from './backend/backend.ts';
import { concatBytes, equalBytes, wipe } from './bytes.ts';
import { CryptoError } from './crypto-error.ts';
import { DOMAIN } from './domain-tags.ts';
import { frame, hash, kdf } from './hash.ts';
import { isSealPublicKey } from './keys/key-shape.ts';
import type { SealKeyPair } from './keys/person.ts';
import { signTagged } from './signed.ts';
import { xWing } from './x-wing.ts';

const BOX_VERSION = 1;
const KEM_BYTES = 1120;
const COMMITMENT_BYTES = 32;
const SIGNATURE_BYTES = 64;
const AEAD_TAG_BYTES = 16;

/** The bytes that a box adds to its plaintext: version, capsule, key commitment, signature and AEAD tag. */
export const BOX_OVERHEAD_BYTES = 1 + KEM_BYTES + COMMITMENT_BYTES + SIGNATURE_BYTES + AEAD_TAG_BYTES;

/** The limit is 16 MiB, since boxes carry keys and terms rather than documents. */
export const BOX_PLAINTEXT_BYTES_MAX = 16 * 1024 * 1024;

export interface SealBoxInit {
  readonly sender: { readonly id: Uint8Array; readonly secretKey: Uint8Array };
  /** X-Wing public key, 1216 bytes. */
  readonly recipientSeal: Uint8Array;
  /** The context to which the box is bound. The box does not open in any other context. */
  readonly context: Uint8Array;
  readonly plaintext: Uint8Array;
}

export interface OpenBoxInit {
  readonly senderPublicKey: Uint8Array;
  readonly senderId: Uint8Array;
  readonly recipient: SealKeyPair;
  readonly context: Uint8Array;
  readonly box: Uint8Array;
}

export interface UnsealBoxInit extends Omit<OpenBoxInit, 'senderPublicKey'> {
  /** The capsule's 32-byte shared secret, if Web Crypto has already computed it. */
  readonly shared?: Uint8Array | undefined;
}

export interface UnsealedBox {
  readonly plaintext: Uint8Array;
  readonly signature: Uint8Array;
  readonly message: Uint8Array;
}

/** Derives a box's nonce, key and commitment. The key is used only once, so a derived nonce is safe. */
function boxKeys(shared: Uint8Array, parts: readonly Uint8Array[]) {
  const output = kdf(DOMAIN.box, shared, parts, 32 + 24 + COMMITMENT_BYTES);
  return { key: output.subarray(0, 32), nonce: output.subarray(32, 56), commitment: output.subarray(56) };
}

/**
 * Seals up to 16 MiB to an X-Wing key of 1216 bytes (ML-KEM-768 and X25519), XChaCha20-Poly1305 with a key commitment
 * (SCHEME 2). The sender's signature is inside, over context, both parties, capsule and plaintext: only the recipient
 * learns who sent it. The box is 1233 bytes longer than the plaintext. Throws CryptoError('key-invalid' |
 * 'too-large').
 */
export function sealBox(backend: Backend, init: SealBoxInit): Uint8Array {
  const { sender, recipientSeal, context, plaintext } = init;
  if (plaintext.length > BOX_PLAINTEXT_BYTES_MAX) throw new CryptoError('too-large', 'box plaintext');
  if (!isSealPublicKey(recipientSeal)) throw new CryptoError('key-invalid', 'not an X-Wing public key');
  const { cipherText, sharedSecret } = xWing.encapsulate(recipientSeal, backend.random(64));
  const parties = [context, sender.id, recipientSeal, cipherText];
  const signature = signTagged(backend, DOMAIN.boxSignature, frame(...parties, plaintext), sender.secretKey);
  const { key, nonce, commitment } = boxKeys(sharedSecret, parties);
  const sealed = xchacha20poly1305(key, nonce).encrypt(concatBytes(signature, plaintext));
  const box = concatBytes(Uint8Array.of(BOX_VERSION), cipherText, commitment, sealed);
  wipe(sharedSecret, key);
  return box;
}

/**
 * Opens a box of at least 1233 bytes and returns its plaintext (SCHEME 2). Throws CryptoError('open-failed')
 * for any failure.
 */
export function openBox(backend: Backend, init: OpenBoxInit): Uint8Array {
  const { plaintext, signature, message } = unsealBox(init);
  if (!backend.signatures.verify(signature, message, init.senderPublicKey))
    throw new CryptoError('open-failed');
  return plaintext;
}

/**
 * Decrypts a box of at least 1233 bytes without verifying its sender, for callers that verify signatures in
 * bulk (SCHEME 2). It also returns the 64-byte signature and the 32-byte hash that it signs. Never use the
 * plaintext before that signature is verified. Throws CryptoError('open-failed').
 */
export function unsealBox(init: UnsealBoxInit): UnsealedBox {
  const former = (init.recipient.former ?? []).map((recipient) => ({
    ...init,
    recipient,
    shared: undefined,
  }));
  for (const attempt of [init, ...former]) {
    try {
      return unsealOrThrow(attempt);
    } catch {
      // The box is damaged, or sealed to another key.
    }
  }
  throw new CryptoError('open-failed');
}

/** The X-Wing capsule of 1,120 bytes in a box, for `openedCapsule` of `#crypto/words` (SCHEME 2). Never throws. */
export const capsuleIn = (box: Uint8Array): Uint8Array => box.subarray(1, 1 + KEM_BYTES);

function unsealOrThrow(init: UnsealBoxInit): UnsealedBox {
  const { box, recipient, context, senderId } = init;
  if (box.length < BOX_OVERHEAD_BYTES || box.length > BOX_OVERHEAD_BYTES + BOX_PLAINTEXT_BYTES_MAX) {
    throw new RangeError('length');
  }
  if (box[0] !== BOX_VERSION) throw new RangeError('version');
  const capsule = capsuleIn(box);
  const claimed = box.subarray(1 + KEM_BYTES, 1 + KEM_BYTES + COMMITMENT_BYTES);
  const sealed = box.subarray(1 + KEM_BYTES + COMMITMENT_BYTES);
  const parties = [context, senderId, recipient.publicKey, capsule];
  const shared = init.shared ?? xWing.decapsulate(capsule, recipient.secretKey);
  const { key, nonce, commitment } = boxKeys(shared, parties);
  if (!equalBytes(commitment, claimed)) throw new RangeError('commitment');
  const opened = xchacha20poly1305(key, nonce).decrypt(sealed);
  const signature = opened.slice(0, SIGNATURE_BYTES);
  const plaintext = opened.slice(SIGNATURE_BYTES);
  wipe(key, opened);
  return { plaintext, signature, message: hash(DOMAIN.boxSignature, frame(...parties, plaintext)) };
}
