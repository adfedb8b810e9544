import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, uint32, wipe } from '../bytes.ts';
import type { Compartment } from '../compartment.ts';
import { CryptoError } from '../crypto-error.ts';
import { DOMAIN } from '../domain-tags.ts';
import { commit, evaluate, randomPolynomial } from '../grant/polynomial.ts';
import {
  checkHolders,
  lockCommitmentOf,
  openShareBox,
  sealShareBox,
  type CommitmentLists,
  type HeldPart,
  type ShareHolder,
} from '../grant/share-box.ts';
import { frame, hash, hashToScalar, kdf, type Hash } from '../hash.ts';
import type { PersonKeys, SealKeyPair } from '../keys/person.ts';
import { invertScalar, nonzeroScalarFromBytes, reduceScalar, scalarToBytes } from '../scalar.ts';

export const SHARING_NONCE_BYTES = 16;
export const SHARED_BYTES_MAX = 1024;
/** The bytes that `sealed` adds to the secret: a key commitment and an AEAD tag. */
export const SEALED_OVERHEAD_BYTES = 48;
const SHARING_HOLDERS_MAX = 64;
const SHARING_THRESHOLD_MIN = 2;
export const EMERGENCY_BYTES = 64;

/** The shared secret: some bytes, plus an opening scalar for emergency access (none for recovery). */
export interface SharedSecret {
  readonly scalar?: Uint8Array;
  /** 1 to 1024 bytes, or exactly 64 if there is a scalar. */
  readonly bytes: Uint8Array;
}

/**
 * The public part of a sharing on the ledger. It reveals neither the compartment nor anything else about the
 * secret.
 */
export interface PublicSharing {
  readonly id: Hash;
  /**
   * The commitments for r, which opens `sealed` together with z, and then for b = a / m if a scalar is
   * shared.
   */
  readonly commitments: CommitmentLists;
  /** H(sharing id, z). */
  readonly lock: Hash;
}

/**
 * r and z, 32 bytes each, which open a sharing. Every holder knows z, but fewer than t holders learn nothing
 * about r.
 */
export interface Opening {
  readonly r: Uint8Array;
  readonly z: Uint8Array;
}

export interface CreateSharingInit {
  readonly issuer: PersonKeys;
  /** The 32-byte id of the secret's owner. */
  readonly patient: Uint8Array;
  readonly secret: SharedSecret;
  /** At least 2, so that no holder can open it alone. */
  readonly threshold: number;
  /** At most 64 distinct holders. */
  readonly holders: readonly ShareHolder[];
  /** 16 bytes; random when absent. */
  readonly nonce?: Uint8Array;
}

export interface Sharing {
  readonly sharingId: Hash;
  readonly nonce: Uint8Array;
  readonly commitments: CommitmentLists;
  readonly lock: Hash;
  /** The secret's bytes encrypted under r and z, which adds 48 bytes. */
  readonly sealed: Uint8Array;
  readonly boxes: readonly { readonly id: Uint8Array; readonly index: number; readonly box: Uint8Array }[];
}

/**
 * The part of a compartment that is shared for emergency access (SCHEME 7): `a` as a scalar, and kappa and ix
 * as 64 bytes. Never throws.
 */
export function emergencySecret(compartment: Compartment): SharedSecret {
  return { scalar: compartment.a, bytes: concatBytes(compartment.kappa, compartment.ix) };
}

/**
 * The sharing id of SCHEME 7: H(issuer 32, patient 32, nonce 16 bytes), 32 bytes, never the id of a grant. Never
 * throws.
 */
export function sharingIdOf(issuer: Uint8Array, patient: Uint8Array, nonce: Uint8Array): Hash {
  return hash(DOMAIN.sharing, issuer, patient, nonce);
}

function sealingKeys(sharingId: Hash, { r, z }: Opening) {
  const output = kdf(DOMAIN.sharingSealed, concatBytes(r, z), [sharingId], 32 + 24 + 32);
  return { key: output.subarray(0, 32), nonce: output.subarray(32, 56), commitment: output.subarray(56) };
}

/** The 32-byte mask m, by which b is multiplied. Computing it needs both r and z. */
export function maskOf(sharingId: Hash, { r, z }: Opening): Uint8Array {
  return hashToScalar(DOMAIN.sharingMask, sharingId, r, z);
}

/**
 * Decrypts the 1 to 1024 bytes sealed under r and z. Throws CryptoError('share-invalid') if the issuer sealed
 * something else.
 */
export function unseal(sharingId: Hash, opening: Opening, sealed: Uint8Array): Uint8Array {
  const { key, nonce, commitment } = sealingKeys(sharingId, opening);
  const length = sealed.length - SEALED_OVERHEAD_BYTES;
  try {
    if (length < 1 || length > SHARED_BYTES_MAX) throw new CryptoError('share-invalid');
    if (!equalBytes(commitment, sealed.subarray(0, 32))) throw new CryptoError('share-invalid');
    return xchacha20poly1305(key, nonce).decrypt(sealed.subarray(32));
  } catch (cause) {
    throw new CryptoError('share-invalid', 'does not open', { cause });
  }
}

function partContext(
  { id, commitments }: Pick<PublicSharing, 'id' | 'commitments'>,
  holder: Uint8Array,
  index: number,
): Hash {
  const publicParts = commitments.map((list) => frame(...list));
  return hash(DOMAIN.sharingPart, id, holder, uint32(index), frame(...publicParts));
}

/** Requires 2 <= t <= n <= 64, with n distinct holders. Throws CryptoError('input-invalid'). */
export function checkSharingHolders(threshold: number, holders: readonly ShareHolder[]): void {
  checkHolders(holders);
  const isThreshold = Number.isInteger(threshold) && threshold >= SHARING_THRESHOLD_MIN;
  if (!isThreshold || threshold > holders.length || holders.length > SHARING_HOLDERS_MAX)
    throw new CryptoError('input-invalid', 'threshold or holders');
}

/**
 * Requires one or two lists of the same length, which must be at least 2. Throws
 * CryptoError('share-invalid').
 */
export function checkSharingLists(lists: CommitmentLists): void {
  const [first = []] = lists;
  const isSound = first.length >= SHARING_THRESHOLD_MIN && lists.length <= 2;
  if (!isSound || lists.some(({ length }) => length !== first.length))
    throw new CryptoError('share-invalid', 'commitments');
}

function checkSecret({ scalar, bytes: { length } }: SharedSecret): void {
  const isLength =
    scalar === undefined ? length >= 1 && length <= SHARED_BYTES_MAX : length === EMERGENCY_BYTES;
  if (!isLength) throw new CryptoError('input-invalid', 'secret length');
}

/**
 * Shares a secret t-of-n among institutions (SCHEME 7). Its bytes are encrypted under a random scalar r and
 * 32 bytes z. r is shared like a grant's rekeys, with Feldman commitments. z goes unshared into every
 * holder's box, so that computing discrete logarithms is not enough to open it. A scalar a is shared as b = a
 * / m, with m derived from r and z, so that no commitment equals A. All commitments can be public, and
 * holders re-share r and b as they do a grant's rekeys. Throws CryptoError('input-invalid' | 'key-invalid' |
 * 'scalar-invalid').
 */
export function createSharing(backend: Backend, init: CreateSharingInit): Sharing {
  const { issuer, patient, secret, threshold, holders } = init;
  const nonce = init.nonce ?? backend.random(SHARING_NONCE_BYTES);
  checkSharingHolders(threshold, holders);
  checkSecret(secret);
  if (nonce.length !== SHARING_NONCE_BYTES || patient.length !== 32)
    throw new CryptoError('input-invalid', 'nonce or patient');
  const id = sharingIdOf(issuer.id, patient, nonce);
  const { scalar = new Uint8Array(0), bytes } = secret;
  const isEmergency = secret.scalar !== undefined;
  const a = isEmergency ? nonzeroScalarFromBytes(scalar) : 0n;
  // Hedged: r and z also depend on the secret, in case the generator is weak.
  const random = backend.random(32);
  const source = concatBytes(random, scalar, bytes);
  const opening = {
    r: hashToScalar(DOMAIN.sharingOpening, random, id, scalar, bytes),
    z: kdf(DOMAIN.sharingLock, source, [id], 32),
  };
  const mask = maskOf(id, opening);
  const constants = [nonzeroScalarFromBytes(opening.r)];
  if (isEmergency) constants.push(reduceScalar(a * invertScalar(nonzeroScalarFromBytes(mask))));
  const indices = holders.map(({ index }) => index);
  const polynomials = constants.map((constant) => randomPolynomial(backend, constant, threshold, indices));
  const commitments = polynomials.map((polynomial) => commit(backend, polynomial));
  const { key, nonce: sealNonce, commitment } = sealingKeys(id, opening);
  const sealed = concatBytes(commitment, xchacha20poly1305(key, sealNonce).encrypt(bytes));
  const lock = lockCommitmentOf(id, opening.z);
  wipe(opening.r, mask, key, source);
  const boxes = holders.map(({ id: holder, index, seal }) => {
    const shares = polynomials.map((polynomial) => scalarToBytes(evaluate(polynomial, index)));
    const box = sealShareBox(backend, {
      sender: { id: issuer.id, secretKey: issuer.sign.secretKey },
      recipientSeal: seal,
      context: partContext({ id, commitments }, holder, index),
      part: { shares, lock: opening.z },
    });
    wipe(...shares);
    return { id: holder, index, box };
  });
  wipe(opening.z);
  return { sharingId: id, nonce, commitments, lock, sealed, boxes };
}

export interface OpenPartInit {
  readonly holder: { readonly id: Uint8Array; readonly seal: SealKeyPair };
  readonly index: number;
  readonly issuer: { readonly id: Uint8Array; readonly signPublicKey: Uint8Array };
  readonly sharing: PublicSharing;
  readonly box: Uint8Array;
}

/**
 * Opens a holder's part: its share of r, for an emergency its share of b, and z, 32 bytes each. It checks
 * them against the ledger's commitments (SCHEME 7). Throws CryptoError('share-invalid') for any fault.
 */
export function openPart(backend: Backend, init: OpenPartInit): HeldPart {
  const { holder, index, issuer, sharing, box } = init;
  checkSharingLists(sharing.commitments);
  return openShareBox(backend, {
    sender: issuer,
    recipient: holder.seal,
    context: partContext(sharing, holder.id, index),
    index,
    count: sharing.commitments.length,
    commitments: sharing.commitments,
    lock: { owner: sharing.id, commitment: sharing.lock },
    box,
  });
}
