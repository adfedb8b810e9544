/**
 * A key box gives a generation's secret to one reader (SCHEME 11). Its randomness comes from the secret and a public salt, so
 * everybody who has the secret can check everybody else's box. That is safe only for a random secret: never seal anything
 * guessable in this way.
 */
import { ml_kem768_x25519 as xWing } from '@noble/post-quantum/hybrid.js';
import type { Backend } from '../backend/backend.ts';
import { openedCapsule } from '../backend/platform-capsule.ts';
import { concatBytes, equalBytes, uint32, xorBytes } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { hash, kdf } from '../hash.ts';
import type { SealKeyPair } from '../keys/person.ts';
import { fitsCommitment, type Generation, type OpenGeneration } from './generation.ts';

const SALT_BYTES = 16;
const MASKED_OFFSET = SALT_BYTES + 1120;
const KEY_BOX_BYTES = MASKED_OFFSET + 32;

/** A reader's id (32 bytes) and registered X-Wing public key. */
export interface KeyBoxReader {
  readonly id: Uint8Array;
  readonly seal: Uint8Array;
}

const labelOf = (
  { chainId, patient, serial, starter, commitments }: Generation,
  { id, seal }: KeyBoxReader,
): Uint8Array =>
  hash(DOMAIN.lockLabel, chainId, patient, uint32(serial), starter, commitments.full, id, seal);

const maskOf = (shared: Uint8Array, label: Uint8Array, cipherText: Uint8Array): Uint8Array =>
  kdf(DOMAIN.lockInner, shared, [label, cipherText], 32);

function computeBox(generation: OpenGeneration, reader: KeyBoxReader, salt: Uint8Array): Uint8Array {
  const label = labelOf(generation, reader);
  const coins = kdf(DOMAIN.lockCoins, generation.secret, [label, salt], 64);
  const { cipherText, sharedSecret } = xWing.encapsulate(reader.seal, coins);
  return concatBytes(salt, cipherText, xorBytes(generation.secret, maskOf(sharedSecret, label, cipherText)));
}

/** Seals the generation's secret into 1,168 bytes. */
export const sealKeyBox = (backend: Backend, generation: OpenGeneration, reader: KeyBoxReader): Uint8Array =>
  computeBox(generation, reader, backend.random(SALT_BYTES));

/** Whether the reader will find the generation's secret in this box. It needs no secret key of the reader. */
export const verifyKeyBox = (generation: OpenGeneration, reader: KeyBoxReader, box: Uint8Array): boolean =>
  equalBytes(box, computeBox(generation, reader, box.subarray(0, SALT_BYTES)));

/** The committed secret, opened with the reader's present or a former key; undefined for any other box. Never throws. */
export async function openKeyBox(
  generation: Generation,
  { id, seal }: { readonly id: Uint8Array; readonly seal: SealKeyPair },
  box: Uint8Array,
): Promise<Uint8Array | undefined> {
  if (box.length !== KEY_BOX_BYTES) return undefined;
  const cipherText = box.subarray(SALT_BYTES, MASKED_OFFSET);
  for (const keys of [seal, ...(seal.former ?? [])]) {
    const shared = await decapsulate(cipherText, keys);
    if (shared === undefined) continue;
    const label = labelOf(generation, { id, seal: keys.publicKey });
    const secret = xorBytes(box.subarray(MASKED_OFFSET), maskOf(shared, label, cipherText));
    if (fitsCommitment(generation, 'full', secret)) return secret;
  }
  return undefined;
}

async function decapsulate(cipherText: Uint8Array, keys: SealKeyPair): Promise<Uint8Array | undefined> {
  try {
    return (await openedCapsule(cipherText, keys)) ?? xWing.decapsulate(cipherText, keys.secretKey);
  } catch {
    // X25519 refuses a point of low order.
    return undefined;
  }
}
