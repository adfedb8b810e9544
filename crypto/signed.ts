import type { Backend } from './backend/backend.ts';
import type { DomainTag } from './domain-tags.ts';
import { hash } from './hash.ts';

/**
 * The Sig of SCHEME 1, 64 bytes: Ed25519 over `hash(tag, message)`. A signature for one purpose is invalid
 * for any other. Throws CryptoError('key-invalid') unless the key has 32 bytes.
 */
export function signTagged(
  backend: Backend,
  tag: DomainTag,
  message: Uint8Array,
  secretKey: Uint8Array,
): Uint8Array {
  return backend.signatures.sign(hash(tag, message), secretKey);
}

/** Strictly verifies a 64-byte signature from `signTagged` under a 32-byte key (SCHEME 1). Never throws. */
export function verifyTagged(
  backend: Backend,
  tag: DomainTag,
  message: Uint8Array,
  signature: Uint8Array,
  publicKey: Uint8Array,
): boolean {
  return backend.signatures.verify(signature, hash(tag, message), publicKey);
}
