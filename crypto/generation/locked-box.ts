/**
 * A key box with two locks: the X-Wing key of a team, a card or the emergency service, and the network key (SCHEME 12). Its
 * capsule is that of TDH2 (Shoup and Gennaro, 1998). Nodes may unlock only a capsule that the ledger has verified.
 */
import type { Backend } from '../backend/backend.ts';
import { concatBytes, equalBytes, fromHex } from '../bytes.ts';
import { DOMAIN, type DomainTag } from '../domain-tags.ts';
import { frame, hashToScalar, kdf } from '../hash.ts';
import { linkOf, type CID } from '../link.ts';
import { prove, verifyProof, type Claim } from '../schnorr.ts';
import { secretOfScope, type OpenGeneration, type Scope } from './generation.ts';
import { boxLabel, type KeyBoxReader } from './key-box.ts';
import { lock, SALT_BYTES, saltOf, unmask, type SecondLock } from './lock.ts';

/** RFC 9380's hash of the empty message under the tag `lock-base`, so nobody knows its logarithm. */
const G2 = fromHex('b8a03fc4492dae3d9456a3eb3c49edcb89e8a825522034030b06b6da26b15924');

/** `E | F | proof`. */
export const LOCK_CAPSULE_BYTES = 128;

export interface LockedBoxReader extends KeyBoxReader {
  readonly scope: Scope;
  /** The element K, 32 bytes. */
  readonly networkKey: Uint8Array;
}

const secondLock =
  (label: Uint8Array, E: Uint8Array, point: Uint8Array): SecondLock =>
  (innerKey, cipherText) =>
    kdf(DOMAIN.lockMask, concatBytes(innerKey, point), [label, cipherText, E], 32);

const proofContext = (label: Uint8Array, link: CID): { tag: DomainTag; statement: Uint8Array } => ({
  tag: DOMAIN.lockProof,
  statement: frame(label, link.bytes),
});
const pairsOf = (E: Uint8Array, F: Uint8Array): Claim['pairs'] => [{ image: E }, { base: G2, image: F }];

function compute(
  { group }: Backend,
  generation: OpenGeneration,
  reader: LockedBoxReader,
  salt: Uint8Array,
): Record<'box' | 'label' | 'r' | 'E', Uint8Array> {
  const [secret, label] = [secretOfScope(generation, reader.scope), boxLabel(generation, reader)];
  const r = hashToScalar(DOMAIN.lockScalar, secret, label, salt);
  const E = group.multiplyBase(r);
  const box = lock(
    { owner: generation.patient, secret, label, seal: reader.seal, salt },
    secondLock(label, E, group.multiply(r, reader.networkKey)),
  );
  return { box, label, r, E };
}

/**
 * Seals the secret of the reader's scope into a box of 1,208 bytes, with a 128-byte capsule for the ledger.
 */
export function sealLockedBox(
  backend: Backend,
  generation: OpenGeneration,
  reader: LockedBoxReader,
): { box: Uint8Array; capsule: Uint8Array } {
  const { box, label, r, E } = compute(backend, generation, reader, backend.random(SALT_BYTES));
  const F = backend.group.multiply(r, G2);
  const proof = prove(backend, proofContext(label, linkOf('raw', box)), [
    { witness: r, pairs: pairsOf(E, F) },
  ]);
  return { box, capsule: concatBytes(E, F, proof) };
}

/**
 * Returns the capsule's E if the proof shows that the sender knew r and bound it to this label and box. Never
 * throws.
 */
export function verifyLockCapsule(
  backend: Backend,
  label: Uint8Array,
  link: CID,
  capsule: Uint8Array,
): Uint8Array | undefined {
  const [E, F] = [capsule.slice(0, 32), capsule.slice(32, 64)];
  const isProven =
    [E, F].every((point) => backend.group.isElement(point)) &&
    verifyProof(backend, proofContext(label, link), [{ pairs: pairsOf(E, F) }], capsule.subarray(64));
  return isProven ? E : undefined;
}

/**
 * Whether the reader and the nodes together can recover the secret from this box. The check needs no secret
 * keys.
 */
export function verifyLockedBox(
  backend: Backend,
  generation: OpenGeneration,
  reader: LockedBoxReader,
  { box, E }: Record<'box' | 'E', Uint8Array>,
): boolean {
  const expected = compute(backend, generation, reader, saltOf(box));
  return equalBytes(box, expected.box) && equalBytes(E, expected.E);
}

/**
 * The box's secret, given its inner key and the nodes' `point = k*E`. The caller must check it against the
 * commitment.
 */
export const openLockedBox = ({
  box,
  label,
  E,
  innerKey,
  point,
}: Record<'box' | 'label' | 'E' | 'innerKey' | 'point', Uint8Array>): Uint8Array =>
  unmask(box, innerKey, secondLock(label, E, point));
