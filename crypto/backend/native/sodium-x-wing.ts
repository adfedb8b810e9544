/**
 * X-Wing (draft-connolly-cfrg-xwing-kem) with libsodium's X25519 (RFC 7748). ML-KEM-768 and the combination are
 * noble's, put together as in its `ml_kem768_x25519`; `combineKEMS` checks the lengths and wipes the secrets.
 */
import { sha3_256, shake256 } from '@noble/hashes/sha3.js';
import { combineKEMS, expandSeedXof } from '@noble/post-quantum/hybrid.js';
import { ml_kem768 } from '@noble/post-quantum/ml-kem.js';
import type { KEM } from '@noble/post-quantum/utils.js';
import sodium from 'sodium-native';
import { concatBytes, utf8 } from '../../bytes.ts';
import type { XWing } from '../backend.ts';
import { systemRandom } from '../random.ts';
import { view } from './buffer-view.ts';

const BYTES = 32;
const LABEL = utf8('\\.//^\\');

/** libsodium's X25519, with the interface of noble's. Keys and secrets have 32 bytes (RFC 7748, 6.1). */
export const sodiumX25519 = { getPublicKey, getSharedSecret };

function getPublicKey(secretKey: Uint8Array): Uint8Array<ArrayBuffer> {
  const publicKey = new Uint8Array(BYTES);
  sodium.crypto_scalarmult_base(view(publicKey), view(secretKey));
  return publicKey;
}

/** Like noble, it ignores the point's top bit, reduces a non-canonical point, and throws for one of low order. */
function getSharedSecret(secretKey: Uint8Array, publicKey: Uint8Array): Uint8Array<ArrayBuffer> {
  const shared = new Uint8Array(BYTES);
  sodium.crypto_scalarmult(view(shared), view(secretKey), view(publicKey));
  return shared;
}

const curve: KEM = {
  lengths: { seed: BYTES, publicKey: BYTES, msg: BYTES, cipherText: BYTES },
  getPublicKey,
  keygen: (seed = systemRandom(BYTES)) => ({
    secretKey: Uint8Array.from(seed),
    publicKey: getPublicKey(seed),
  }),
  encapsulate: (publicKey, seed = systemRandom(BYTES)) => ({
    sharedSecret: getSharedSecret(seed, publicKey),
    cipherText: getPublicKey(seed),
  }),
  decapsulate: (cipherText, secretKey) => getSharedSecret(secretKey, cipherText),
};

/** Hashes both secrets, and the capsule and public key of X25519 alone. */
const combine = (publicKeys: Uint8Array[], capsules: Uint8Array[], secrets: Uint8Array[]) =>
  sha3_256(concatBytes(...secrets, ...capsules.slice(1), ...publicKeys.slice(1), LABEL));

export const sodiumXWing: XWing = combineKEMS(
  BYTES,
  BYTES,
  expandSeedXof(shake256),
  combine,
  ml_kem768,
  curve,
);
