import { Buffer } from 'node:buffer';
import sodium from 'sodium-native';
import { equalBytes } from '../../bytes.ts';
import { CryptoError } from '../../crypto-error.ts';
import type { Signatures } from '../backend.ts';
import { hasStrictEncoding } from '../ed25519-strict.ts';
import { view } from './buffer-view.ts';
import { nodeSha256 } from './node-digest.ts';

/** libsodium keeps seed and public key together as its 64-byte secret key; callers hold the 32-byte seed only. */
function expand(seed: Uint8Array): { publicKey: Buffer; expanded: Buffer } {
  if (seed.length !== 32) throw new CryptoError('key-invalid', 'a signing seed has 32 bytes');
  const publicKey = Buffer.alloc(32);
  const expanded = Buffer.alloc(64);
  sodium.crypto_sign_seed_keypair(publicKey, expanded, view(seed));
  return { publicKey, expanded };
}

/**
 * Caches the public key of each seed that has signed, because deriving it takes as long as signing. It holds
 * no secrets.
 */
const publicKeys = new WeakMap<
  Uint8Array,
  { readonly seedHash: Uint8Array; readonly publicKey: Uint8Array }
>();

/**
 * Compares the seed each time, since its array may have been overwritten. Signing with a wrong public key
 * leaks the secret key.
 */
function publicKeyOf(seed: Uint8Array): Uint8Array {
  const seedHash = nodeSha256(seed);
  const known = publicKeys.get(seed);
  if (known !== undefined && equalBytes(known.seedHash, seedHash)) return known.publicKey;
  const { publicKey, expanded } = expand(seed);
  expanded.fill(0);
  publicKeys.set(seed, { seedHash, publicKey });
  return publicKey;
}

/**
 * Reused buffers for the binding. A small typed array has no backing store until one is requested, which
 * costs more than a copy.
 */
const given = {
  signature: Buffer.alloc(64),
  hash: Buffer.alloc(32),
  publicKey: Buffer.alloc(32),
  expanded: Buffer.alloc(64),
};

function messageOf(message: Uint8Array): Buffer {
  if (message.length !== given.hash.length) return view(message);
  given.hash.set(message);
  return given.hash;
}

/** Ed25519 of libsodium's native build. */
export const sodiumSignatures: Signatures = {
  keyPair: (seed) => ({
    publicKey: new Uint8Array(expand(seed).publicKey),
    secretKey: Uint8Array.from(seed),
  }),
  sign(message, secretKey) {
    const { signature, expanded } = given;
    expanded.set(publicKeyOf(secretKey), 32);
    expanded.set(secretKey);
    sodium.crypto_sign_detached(signature, messageOf(message), expanded);
    expanded.fill(0);
    return new Uint8Array(signature);
  },
  verify(signature, message, publicKey) {
    if (!hasStrictEncoding(signature, publicKey)) return false;
    given.signature.set(signature);
    given.publicKey.set(publicKey);
    return sodium.crypto_sign_verify_detached(given.signature, messageOf(message), given.publicKey);
  },
};
