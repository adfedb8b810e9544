/**
 * Creates the network key (SCHEME 12), by a re-sharing in which every dealer shares a random scalar. The last
 * dealer can bias the key without learning it, so the public key must never be used as a source of
 * randomness.
 */
import type { Backend } from '../backend/backend.ts';
import { concatBytes, uint32, wipe } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { lockCommitmentOf } from '../grant/share-box.ts';
import { frame, hash, hashToScalar, kdf, type Hash } from '../hash.ts';
import { deriveSealKeys, type SealKeyPair } from '../keys/person.ts';
import { prove, verifyProof } from '../schnorr.ts';
import {
  dealSubShares,
  type DealSubSharesInit,
  type SubDealing,
  type SubDealingContext,
} from '../sharing/sub-dealing.ts';

interface NewKeyClaim extends SubDealingContext {
  readonly dealer: Uint8Array;
  readonly commitments: readonly Uint8Array[];
  /** The hash of the dealer's z. */
  readonly lock: Hash;
}

/** The id of a network key, 32 bytes (SCHEME 12). Throws CryptoError('input-invalid') unless the number fits 32 bits. */
export function networkKeyIdOf(chainId: Hash, number: number): Hash {
  return hash(DOMAIN.networkKey, chainId, uint32(number));
}

const proofContext = ({ owner, epoch, dealer, commitments, lock }: NewKeyClaim) => ({
  tag: DOMAIN.networkDeal,
  statement: frame(owner, uint32(epoch), dealer, frame(...commitments), lock),
});

/**
 * Deals a random scalar and 32 random bytes, with a proof of 64 bytes that the dealer knows the scalar (SCHEME 12).
 * Throws CryptoError('input-invalid' | 'key-invalid').
 */
export function dealNewKey(
  backend: Backend,
  init: Omit<DealSubSharesInit, 'shares' | 'lock'>,
): SubDealing & { readonly lock: Hash; readonly proof: Uint8Array } {
  const { owner, epoch, dealer } = init;
  // Mix in the dealer's secret key, as a hedge against a weak random number generator.
  const seed = kdf(
    DOMAIN.networkSecret,
    concatBytes(backend.random(32), dealer.secretKey),
    [owner, uint32(epoch)],
    64,
  );
  const witness = hashToScalar(DOMAIN.networkScalar, seed.subarray(0, 32));
  const z = seed.subarray(32);
  const dealt = dealSubShares(backend, { ...init, shares: [witness], lock: z });
  const lock = lockCommitmentOf(owner, z);
  const context = proofContext({
    owner,
    epoch,
    dealer: dealer.id,
    commitments: dealt.commitments.flat(),
    lock,
  });
  const proof = prove(backend, context, [
    { witness, pairs: [{ image: backend.group.multiplyBase(witness) }] },
  ]);
  wipe(seed, witness);
  return { ...dealt, lock, proof };
}

/**
 * Checks a dealer's commitments and proof of 64 bytes (SCHEME 12). Without the proof, the last dealer could
 * cancel the other deals and choose the key. Never throws.
 */
export function verifyNewKeyDeal(backend: Backend, claim: NewKeyClaim, proof: Uint8Array): boolean {
  const [image] = claim.commitments;
  return (
    image !== undefined &&
    claim.commitments.every((point) => backend.group.isElement(point)) &&
    verifyProof(backend, proofContext(claim), [{ pairs: [{ image }] }], proof)
  );
}

/** A new key's z (32 bytes) and its hash, from the dealers' z in the ledger's order (SCHEME 12). Never throws. */
export function joinNetworkSeeds(
  keyId: Hash,
  seeds: readonly Uint8Array[],
): { readonly seed: Uint8Array; readonly lock: Hash } {
  const seed = kdf(DOMAIN.networkSeal, concatBytes(...seeds), [keyId], 32);
  return { seed, lock: lockCommitmentOf(keyId, seed) };
}

/** The emergency service's X-Wing keys, from a network key's z of 32 bytes (SCHEME 12). Never throws for that length. */
export function emergencyServiceKeys(seed: Uint8Array): SealKeyPair {
  return deriveSealKeys(seed);
}
