/**
 * A node's answer to a key request (SCHEME 12): its share applied to every capsule, with one batched proof.
 * Answers must be encrypted in transit, because anybody who has t of them can remove the network's lock.
 */
import { bytesToNumberLE } from '@noble/curves/utils.js';
import type { Backend } from '../backend/backend.ts';
import { openBox, sealBox, BOX_OVERHEAD_BYTES } from '../box.ts';
import { concatBytes, uint32, uint64 } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { decode, encode } from '../encoding.ts';
import { divideScalar, lagrangeAtZero, sharePublic } from '../grant/polynomial.ts';
import { frame, hash, kdf, type Hash } from '../hash.ts';
import type { SealKeyPair } from '../keys/person.ts';
import { scalarToBytes } from '../scalar.ts';
import { prove, verifyProof } from '../schnorr.ts';
import { expectBytes, expectList } from '../shape.ts';
import { signTagged, verifyTagged } from '../signed.ts';

const PROOF_BYTES = 64;
const PLAINTEXT_BYTES_MAX = 8 * 1024;

/** A committed key request, and the shares that answer it. */
export interface UnlockContext {
  readonly chainId: Hash;
  readonly request: Hash;
  readonly requester: Uint8Array;
  readonly keyId: Hash;
  readonly sharesHeight: number;
  /** E of each item. */
  readonly capsules: readonly Uint8Array[];
}

export interface UnlockAnswer {
  /** The node's share index. */
  readonly index: number;
  /** proof | D_1 | D_2 | ... */
  readonly answer: Uint8Array;
}

export interface OpenedUnlockAnswer extends UnlockAnswer {
  /**
   * The signature does not cover the inner keys, so that evidence of an invalid answer need not reveal them.
   */
  readonly signature: Uint8Array;
  /**
   * For each item, the inner key w if it is an emergency service box that the node could read, and otherwise
   * null.
   */
  readonly innerKeys: readonly (Uint8Array | null)[];
}

const contextHash = (
  { chainId, request, requester, keyId, sharesHeight }: UnlockContext,
  index: number,
): Hash => hash(DOMAIN.unlock, chainId, request, requester, keyId, uint64(sharesHeight), uint32(index));

const pointAt = (answer: Uint8Array, item: number): Uint8Array =>
  answer.subarray(PROOF_BYTES + 32 * item, PROOF_BYTES + 32 * (item + 1));

/**
 * Folds all items into one claim. The weights depend on every point, so that two errors cannot cancel out. The prover
 * passes its share, and gets the same claim with half the multiplications (RFC 9497, 2.2.1).
 */
function batch(
  { group }: Backend,
  context: UnlockContext,
  { index, image, share }: { index: number; image: Uint8Array; share?: Uint8Array },
  points: readonly Uint8Array[],
) {
  const { capsules } = context;
  const statement = hash(
    DOMAIN.unlockWeight,
    contextHash(context, index),
    image,
    frame(...capsules),
    frame(...points),
  );
  const weight = (j: number): bigint => bytesToNumberLE(kdf(DOMAIN.unlockWeight, statement, [uint32(j)], 16));
  const fold = (list: readonly Uint8Array[]): Uint8Array =>
    group.sum(list.map((point, j) => ({ coefficient: weight(j), point })));
  const base = fold(capsules);
  return {
    proofContext: { tag: DOMAIN.unlockProof, statement },
    pairs: [{ image }, { base, image: share ? group.multiply(share, base) : fold(points) }],
  };
}

/**
 * Applies a share to every capsule: 64 bytes of proof and 32 for each item (SCHEME 12).
 * Throws CryptoError('point-invalid' | 'scalar-invalid').
 */
export function answerUnlock(
  backend: Backend,
  context: UnlockContext,
  index: number,
  share: Uint8Array,
): UnlockAnswer {
  const points = context.capsules.map((E) => backend.group.multiply(share, E));
  const image = backend.group.multiplyBase(share);
  const { proofContext, pairs } = batch(backend, context, { index, image, share }, points);
  return { index, answer: concatBytes(prove(backend, proofContext, [{ witness: share, pairs }]), ...points) };
}

/** Checks an answer's proof against the key's commitments of 32 bytes each (SCHEME 12). Never throws. */
export function verifyUnlockAnswer(
  backend: Backend,
  context: UnlockContext,
  commitments: readonly Uint8Array[],
  { index, answer }: UnlockAnswer,
): boolean {
  if (answer.length !== PROOF_BYTES + 32 * context.capsules.length) return false;
  try {
    const points = context.capsules.map((_, item) => pointAt(answer, item));
    const image = sharePublic(backend, commitments, index);
    const { proofContext, pairs } = batch(backend, context, { index, image }, points);
    return verifyProof(backend, proofContext, [{ pairs }], answer.subarray(0, PROOF_BYTES));
  } catch {
    return false;
  }
}

/**
 * Combines t answers into r*K of one item, 32 bytes (SCHEME 12). It checks no proof: a false answer gives a wrong point or
 * undefined. Never throws.
 */
export function combineUnlockAnswers(
  { group }: Backend,
  answers: readonly UnlockAnswer[],
  item: number,
): Uint8Array | undefined {
  try {
    const { numerators, denominator } = lagrangeAtZero(answers.map(({ index }) => index));
    const total = group.sum(
      answers.map(({ answer }, i) => ({ coefficient: numerators[i] ?? 0n, point: pointAt(answer, item) })),
    );
    return denominator === 1n ? total : group.multiply(divideScalar(scalarToBytes(1n), denominator), total);
  } catch {
    return undefined;
  }
}

/** Signs an answer and seals it to the requester's key of 1216 bytes (SCHEME 12). Throws CryptoError('key-invalid'). */
export function sealUnlockAnswer(
  backend: Backend,
  context: UnlockContext,
  { index, answer, innerKeys }: Omit<OpenedUnlockAnswer, 'signature'>,
  sender: { readonly id: Uint8Array; readonly secretKey: Uint8Array },
  recipientSeal: Uint8Array,
): Uint8Array {
  const bound = contextHash(context, index);
  const signature = signTagged(backend, DOMAIN.unlockAnswer, frame(bound, answer), sender.secretKey);
  return sealBox(backend, {
    sender,
    recipientSeal,
    context: bound,
    plaintext: encode([answer, signature, innerKeys]),
  });
}

/**
 * Opens a node's sealed answer of at most 8192 bytes (SCHEME 12). The box proves its sender; neither the proof nor the
 * signature for evidence is checked. Undefined for anything but that node's answer to this request. Never throws.
 */
export function openUnlockAnswer(
  backend: Backend,
  context: UnlockContext,
  {
    id,
    index,
    validatorKey,
  }: { readonly id: Uint8Array; readonly index: number; readonly validatorKey: Uint8Array },
  recipient: SealKeyPair,
  box: Uint8Array,
): OpenedUnlockAnswer | undefined {
  const count = context.capsules.length;
  try {
    const plaintext = openBox(backend, {
      senderId: id,
      senderPublicKey: validatorKey,
      recipient,
      context: contextHash(context, index),
      box,
    });
    const [answer, signature, innerKeys] = expectList(decode(plaintext, PLAINTEXT_BYTES_MAX), 3, 3, 'answer');
    return {
      index,
      answer: expectBytes(answer, PROOF_BYTES + 32 * count, 'answer'),
      signature: expectBytes(signature, 64, 'signature'),
      innerKeys: expectList(innerKeys, count, count, 'inner keys').map((key) =>
        key === null ? null : expectBytes(key, 32, 'inner key'),
      ),
    };
  } catch {
    return undefined;
  }
}

/** Whether the node with this validator key of 32 bytes signed the answer (SCHEME 12). Never throws. */
export function isUnlockAnswerSigned(
  backend: Backend,
  context: UnlockContext,
  { index, answer, signature }: Omit<OpenedUnlockAnswer, 'innerKeys'>,
  validatorKey: Uint8Array,
): boolean {
  return verifyTagged(
    backend,
    DOMAIN.unlockAnswer,
    frame(contextHash(context, index), answer),
    signature,
    validatorKey,
  );
}

/** Size of a dealer's box for one holder, which contains a sub-share and z. */
export const NETWORK_SHARE_BOX_BYTES = BOX_OVERHEAD_BYTES + 64;
