/**
 * Symmetric encryption that hides the exact length: XChaCha20-Poly1305 with a key commitment, under a key derived with a
 * fresh salt. The format is `salt | commitment | AEAD(u32 length | content | zeros)`.
 */
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import type { Backend } from './backend/backend.ts';
import { concatBytes, equalBytes, uint32 } from './bytes.ts';
import type { DomainTag } from './domain-tags.ts';
import { kdf } from './hash.ts';

const SALT_BYTES = 32;
const COMMITMENT_BYTES = 32;
const HEAD_BYTES = SALT_BYTES + COMMITMENT_BYTES;
const LENGTH_BYTES = 4;

/** The inputs of the key derivation, apart from the salt. */
export interface PaddedBoxKey {
  readonly tag: DomainTag;
  readonly secret: Uint8Array;
  readonly context: readonly Uint8Array[];
}

function deriveKeys(
  { tag, secret, context }: PaddedBoxKey,
  salt: Uint8Array,
): Record<'key' | 'nonce' | 'commitment', Uint8Array> {
  const output = kdf(tag, secret, [...context, salt], 32 + 24 + COMMITMENT_BYTES);
  return { key: output.subarray(0, 32), nonce: output.subarray(32, 56), commitment: output.subarray(56) };
}

/** Seals `content` into a multiple of `stepBytes`, plus 80 bytes. */
export function sealPadded(
  backend: Backend,
  boxKey: PaddedBoxKey,
  content: Uint8Array,
  stepBytes: number,
): Uint8Array {
  const padded = new Uint8Array(Math.ceil((LENGTH_BYTES + content.length) / stepBytes) * stepBytes);
  padded.set(uint32(content.length));
  padded.set(content, LENGTH_BYTES);
  const salt = backend.random(SALT_BYTES);
  const { key, nonce, commitment } = deriveKeys(boxKey, salt);
  return concatBytes(salt, commitment, xchacha20poly1305(key, nonce).encrypt(padded));
}

/** Opens a box. Returns undefined if the key is wrong or the box is damaged. Never throws. */
export function openPadded(boxKey: PaddedBoxKey, box: Uint8Array): Uint8Array | undefined {
  const { key, nonce, commitment } = deriveKeys(boxKey, box.subarray(0, SALT_BYTES));
  if (!equalBytes(commitment, box.subarray(SALT_BYTES, HEAD_BYTES))) return undefined;
  try {
    const padded = xchacha20poly1305(key, nonce).decrypt(box.subarray(HEAD_BYTES));
    const length = new DataView(padded.buffer, padded.byteOffset).getUint32(0);
    return padded.slice(LENGTH_BYTES, LENGTH_BYTES + length);
  } catch {
    return undefined;
  }
}
