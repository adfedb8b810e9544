import { createOPRF } from '@noble/curves/abstract/oprf.js';
import { ristretto255, ristretto255_hasher } from '@noble/curves/ed25519.js';
import { sha512 } from '@noble/hashes/sha2.js';
import type { Backend } from './backend/backend.ts';
import { utf8 } from './bytes.ts';
import { CryptoError } from './crypto-error.ts';
import { DOMAIN, type DomainTag } from './domain-tags.ts';
import { hash, kdf } from './hash.ts';
import { ROOT_BYTES } from './bounds.ts';

/**
 * Finds one person's registrations at several institutions (SCHEME 9), with the verifiable oblivious PRF of
 * RFC 9497, suite ristretto255-SHA512, mode 0x01. The evaluating institution sees only a random point. The
 * requester can verify that the published key was used, and learns the output for this input only.
 */
const { voprf } = createOPRF({
  name: 'ristretto255-SHA512',
  Point: ristretto255.Point,
  hash: sha512,
  hashToGroup: ristretto255_hasher.hashToCurve,
  hashToScalar: ristretto255_hasher.hashToScalar,
});

export const IDENTITY_PROOF_BYTES = 64;
/** There are two kinds of input: names with the date of birth, and a lifelong identity number. */
export const IDENTITY_INPUTS_MAX = 2;

export interface IdentityKeys {
  /** A 32-byte scalar. Anybody who has it can test guesses against this institution's tags. */
  readonly secretKey: Uint8Array;
  /** A 32-byte group element, which is published once. */
  readonly publicKey: Uint8Array;
}

/** A blinded input. The requester keeps `blind`, and sends `blinded` (32 bytes). */
export interface BlindedIdentity {
  readonly input: Uint8Array;
  readonly blind: Uint8Array;
  readonly blinded: Uint8Array;
}

/** Points multiplied by the institution's key, in request order, and one proof (64 bytes) for all of them. */
export interface IdentityEvaluation {
  readonly evaluated: readonly Uint8Array[];
  readonly proof: Uint8Array;
}

/**
 * Derives an institution's identity key from its node's 32-byte root (SCHEME 9). It is the same after every
 * restart.
 *
 * @throws CryptoError `key-invalid` for a root of another length
 */
export function deriveIdentityKeys(root: Uint8Array): IdentityKeys {
  return oprfKeysOf(root, DOMAIN.nodeIdentity);
}

/**
 * Derives a key pair, 32 bytes each, for one use of the PRF from a 32-byte root (SCHEME 9).
 *
 * @throws CryptoError `key-invalid` for a root of another length
 */
export function oprfKeysOf(root: Uint8Array, tag: DomainTag): IdentityKeys {
  if (root.length !== ROOT_BYTES) throw new CryptoError('key-invalid', 'a root has 32 bytes');
  return voprf.deriveKeyPair(kdf(tag, root, [], 32), utf8(tag));
}

/** The 32-byte PRF input for normalised attributes of one kind (SCHEME 9). Never throws. */
export function identityInput(kind: string, ...attributes: readonly string[]): Uint8Array {
  return hash(DOMAIN.identityInput, utf8(kind), ...attributes.map(utf8));
}

/**
 * Blinds a 32-byte input with a fresh blind (SCHEME 9; RFC 9497, 3.3.2), so that two queries for one person
 * are unlinkable. Throws only if the random generator fails.
 */
export function blindIdentity(backend: Backend, input: Uint8Array): BlindedIdentity {
  const { blind, blinded } = voprf.blind(input, (length = 32) => backend.random(length));
  return { input, blind, blinded };
}

/**
 * Multiplies one or two blinded 32-byte elements by the key, with one proof for all of them (SCHEME 9; RFC
 * 9497, 3.3.2).
 *
 * @throws CryptoError `point-invalid` for a non-canonical element, the identity, or any other number of
 * elements
 */
export function evaluateIdentities(
  backend: Backend,
  { secretKey, publicKey }: IdentityKeys,
  blinded: readonly Uint8Array[],
): IdentityEvaluation {
  const isFit = blinded.length > 0 && blinded.length <= IDENTITY_INPUTS_MAX;
  if (!isFit || !blinded.every((point) => backend.group.isElement(point)))
    throw new CryptoError('point-invalid', 'a blinded identity');
  const random = (length = 32): Uint8Array => backend.random(length);
  return voprf.blindEvaluateBatch(secretKey, publicKey, [...blinded], random);
}

/**
 * The institution's tags for the inputs, 32 bytes each. They do not depend on the requester (SCHEME 9).
 * @throws CryptoError `evaluation-invalid` unless the evaluation was made with the secret key of `publicKey`
 */
export function identityTags(
  items: readonly BlindedIdentity[],
  { evaluated, proof }: IdentityEvaluation,
  publicKey: Uint8Array,
): Uint8Array[] {
  const isFit = items.length > 0 && items.length <= IDENTITY_INPUTS_MAX && evaluated.length === items.length;
  if (!isFit) throw new CryptoError('evaluation-invalid', 'number of evaluations');
  try {
    const all = items.map((item, i) => ({ ...item, evaluated: evaluated[i] ?? new Uint8Array() }));
    return voprf
      .finalizeBatch(all, publicKey, proof)
      .map((output) => hash(DOMAIN.identityTag, publicKey, output));
  } catch (cause) {
    throw new CryptoError('evaluation-invalid', 'evaluation of an identity', { cause });
  }
}

/**
 * The 32-byte tag that the ledger stores for an identity (SCHEME 9): a hash of the home institution's tag and
 * another institution's. No single institution can compute it, not even the home one. Never throws.
 */
export function witnessedTag(home: Uint8Array, witness: Uint8Array): Uint8Array {
  return hash(DOMAIN.identityWitnessed, home, witness);
}
