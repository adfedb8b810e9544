/** A key box gives a generation's secret to one person (SCHEME 11). Every other reader can check it. */
import type { Backend } from '../backend/backend.ts';
import { equalBytes, uint32 } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { hash } from '../hash.ts';
import type { SealKeyPair } from '../keys/person.ts';
import { fitsCommitment, type Generation, type OpenGeneration, type Scope } from './generation.ts';
import { lock, openWithAnyKey, SALT_BYTES, saltOf } from './lock.ts';

/** A reader's id (32 bytes) and registered X-Wing public key. */
export interface KeyBoxReader {
  readonly id: Uint8Array;
  readonly seal: Uint8Array;
}

/** The 32-byte label L that binds a box to its context. Only a box with two locks has a network key. */
export function boxLabel(
  { chainId, patient, serial, starter, commitments }: Generation,
  {
    id,
    seal,
    scope = 'full',
    networkKey,
  }: KeyBoxReader & { readonly scope?: Scope; readonly networkKey?: Uint8Array },
): Uint8Array {
  const keys = networkKey ? [seal, networkKey] : [seal];
  return hash(DOMAIN.lockLabel, chainId, patient, uint32(serial), starter, commitments[scope], id, ...keys);
}

const computeBox = (generation: OpenGeneration, reader: KeyBoxReader, salt: Uint8Array): Uint8Array =>
  lock({
    owner: generation.patient,
    secret: generation.secret,
    label: boxLabel(generation, reader),
    seal: reader.seal,
    salt,
  });

/** Seals the generation's secret into 1,208 bytes. */
export const sealKeyBox = (backend: Backend, generation: OpenGeneration, reader: KeyBoxReader): Uint8Array =>
  computeBox(generation, reader, backend.random(SALT_BYTES));

/**
 * Whether this box gives the reader the generation's secret. The check does not need the reader's secret key.
 */
export const verifyKeyBox = (generation: OpenGeneration, reader: KeyBoxReader, box: Uint8Array): boolean =>
  equalBytes(box, computeBox(generation, reader, saltOf(box)));

/**
 * Opens the committed secret with the reader's current key or a former one. Returns undefined for any other
 * box. Never throws.
 */
export const openKeyBox = (
  generation: Generation,
  { id, seal }: { readonly id: Uint8Array; readonly seal: SealKeyPair },
  box: Uint8Array,
): Promise<Uint8Array | undefined> =>
  openWithAnyKey(
    seal,
    box,
    (publicKey) => boxLabel(generation, { id, seal: publicKey }),
    (secret) => fitsCommitment(generation, 'full', secret),
  );
