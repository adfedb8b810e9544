import { concatBytes, utf8 } from './bytes.ts';
import type { Backend } from './backend/backend.ts';
import { DOMAIN } from './domain-tags.ts';
import { hash, kdf } from './hash.ts';
import {
  blindIdentity,
  identityTags,
  oprfKeysOf,
  type BlindedIdentity,
  type IdentityEvaluation,
  type IdentityKeys,
} from './identity.ts';
import type { AccountSecrets } from './keystore/account.ts';

/**
 * Passphrase hardening by another institution (SCHEME 7). The account is opened by the output of that
 * institution's oblivious PRF (RFC 9497) on a value derived from the passphrase. The institution sees only a
 * random point. An attacker with the node's disk, or with everything ever sent to the node, must query that
 * institution once for each guess.
 */

/**
 * Derives an institution's key for hardening other institutions' accounts from its node's 32-byte root
 * (SCHEME 7). It is the same after every restart.
 *
 * @throws CryptoError `key-invalid` for a root of another length
 */
export const deriveHardeningKeys = (root: Uint8Array): IdentityKeys => oprfKeysOf(root, DOMAIN.nodeHardening);

/**
 * Blinds the value derived from a passphrase with a fresh 32-byte blind (SCHEME 7). Throws only if the random
 * generator fails.
 */
export function blindSecrets(backend: Backend, { lookup }: Pick<AccountSecrets, 'lookup'>): BlindedIdentity {
  return blindIdentity(backend, hash(DOMAIN.accountHardening, utf8('input'), lookup));
}

/**
 * The lookup id and key, 32 bytes each, of the box that one institution's evaluation opens (SCHEME 7).
 *
 * @throws CryptoError `evaluation-invalid` unless the evaluation was made with the secret key of `publicKey`
 */
export function hardenedSecrets(
  blinded: BlindedIdentity,
  evaluation: IdentityEvaluation,
  publicKey: Uint8Array,
): AccountSecrets {
  return secretsOfHardening(finishHardening(blinded, evaluation, publicKey));
}

/** One institution's public key, and its PRF's value for a passphrase: 32 bytes each (SCHEME 7). */
export interface Hardening {
  readonly publicKey: Uint8Array;
  readonly tag: Uint8Array;
}

/**
 * Verifies and unblinds an evaluation, giving a tag of 32 bytes (SCHEME 7).
 * @throws CryptoError `evaluation-invalid` unless it was made with the secret key of `publicKey`
 */
export function finishHardening(
  blinded: BlindedIdentity,
  evaluation: IdentityEvaluation,
  publicKey: Uint8Array,
): Hardening {
  return { publicKey, tag: concatBytes(...identityTags([blinded], evaluation, publicKey)) };
}

/** Id and key, 32 bytes each, of the box that a hardening opens (SCHEME 7). Never throws. */
export function secretsOfHardening({ tag }: Hardening): AccountSecrets {
  const output = kdf(DOMAIN.accountHardening, tag, [utf8('box')], 64);
  return { lookup: output.slice(0, 32), key: output.slice(32) };
}

/**
 * Masks the 32 bytes of a tag with its passphrase, or unmasks them (SCHEME 7). There is deliberately no salt:
 * if two devices stored different masks of one tag, comparing them would confirm a passphrase guess. Never
 * throws.
 */
export function maskHardening(
  { key }: Pick<AccountSecrets, 'key'>,
  { publicKey, tag }: Hardening,
): Hardening {
  const mask = kdf(DOMAIN.accountHardening, key, [utf8('mask'), publicKey], tag.length);
  return { publicKey, tag: mask.map((byte, i) => byte ^ Number(tag[i])) };
}
