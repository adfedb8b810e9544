import type { CID } from 'multiformats/cid';
import { concatBytes, uint64, utf8 } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { hash, hashToScalar, kdf, prf, type Hash } from '../hash.ts';

/** The only suite: ristretto255, SHA-256/512, Ed25519, AES-256-GCM, tags `phr-mesh/v1/`. Signed, never negotiated. */
export const SUITE = 'phr-mesh/v1';

export const SIGMA_BYTES = 32;
export const SLOT_HINT_BYTES = 4;

/** The context to which a record's keys are bound. */
export interface RecordIdentity {
  readonly chainId: Hash;
  readonly recordId: Uint8Array;
  readonly patient: Uint8Array;
  readonly sequence: number;
  readonly previous: CID | null;
  readonly writer: Uint8Array;
}

/** ctx0 of SCHEME 4: a hash of everything that identifies the record. */
export function recordContext(record: RecordIdentity): Hash {
  return hash(
    DOMAIN.recordContext,
    utf8(SUITE),
    record.chainId,
    record.recordId,
    record.patient,
    uint64(record.sequence),
    record.previous === null ? new Uint8Array(0) : record.previous.bytes,
    record.writer,
  );
}

/** ctx_s = H(ctx0, A_s). */
export function slotContext(context: Hash, A: Uint8Array): Hash {
  return hash(DOMAIN.slotContext, context, A);
}

/**
 * r_s, the capsule's scalar. It is derived from sigma, so that a reader can check how the capsule was made.
 */
export function capsuleScalar(slot: Hash, sigma: Uint8Array): Uint8Array {
  return hashToScalar(DOMAIN.fo, slot, sigma);
}

/**
 * The 32-byte mask that hides sigma in a slot. It is derived from both locks: Y (proxies) and kappa (grant).
 */
export function slotMask(Y: Uint8Array, kappaLane: Uint8Array, slot: Hash, E: Uint8Array): Uint8Array {
  return kdf(DOMAIN.slotLock, concatBytes(Y, kappaLane), [slot, E], SIGMA_BYTES);
}

/** The body key and the commitment to it. */
export function bodyKey(sigma: Uint8Array, context: Hash): { dek: Uint8Array; commitment: Uint8Array } {
  const output = kdf(DOMAIN.recordKey, sigma, [context], 64);
  return { dek: output.slice(0, 32), commitment: output.slice(32) };
}

/** A 4-byte hint by which a reader of the compartment finds its slot. It looks random to everybody else. */
export function slotHint(ixLane: Uint8Array, E: Uint8Array): Uint8Array {
  return prf(DOMAIN.slotHint, ixLane, E).slice(0, SLOT_HINT_BYTES);
}
