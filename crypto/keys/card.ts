/**
 * A patient's card (SCHEME 12). Its keys use their own domain tags, so a card can never sign a transaction or
 * a session.
 */
import type { Backend, SignatureKeyPair } from '../backend/backend.ts';
import { isAcceptablePublicKey } from '../backend/ed25519-strict.ts';
import { concatBytes, equalBytes } from '../bytes.ts';
import { DOMAIN } from '../domain-tags.ts';
import { hash, kdf } from '../hash.ts';
import { decodeCrockford, encodeCrockford } from '../keystore/crockford.ts';
import { isSealPublicKey } from './key-shape.ts';
import { deriveSealKeys, type SealKeyPair } from './person.ts';

const PREFIX = 'PHR1';
const TYPED_PREFIX = /^PHR[1IL]/i;
const CHAIN_BYTES = 4;
const PAYLOAD_BYTES = CHAIN_BYTES + 32 + 32;
const CHECKSUM_BYTES = 2;

/** Ed25519 (32 bytes) and X-Wing (1,216 bytes). */
export type CardPublicKeys = Readonly<Record<'sign' | 'seal', Uint8Array>>;

export interface CardKeys {
  readonly id: Uint8Array;
  readonly sign: SignatureKeyPair;
  readonly seal: SealKeyPair;
  readonly publicKeys: CardPublicKeys;
}

export const cardIdOf = ({ sign, seal }: CardPublicKeys): Uint8Array => hash(DOMAIN.card, sign, seal);

/** Whether both keys can be used. Never throws. */
export const areCardKeys = ({ sign, seal }: CardPublicKeys): boolean =>
  isAcceptablePublicKey(sign) && isSealPublicKey(seal);

/** A card's keys from its root of 32 bytes. */
export function deriveCardKeys(backend: Backend, root: Uint8Array): CardKeys {
  const sign = backend.signatures.keyPair(kdf(DOMAIN.cardSign, root, [], 32));
  const seal = deriveSealKeys(kdf(DOMAIN.cardSeal, root, [], 32));
  const publicKeys = { sign: sign.publicKey, seal: seal.publicKey };
  return { id: cardIdOf(publicKeys), sign, seal, publicKeys };
}

const checksum = (payload: Uint8Array): Uint8Array =>
  hash(DOMAIN.cardCode, payload).subarray(0, CHECKSUM_BYTES);

/** The text of the QR code: 116 capital letters and digits, because scanners mistype punctuation on many keyboard layouts. */
export function encodeCard(chainId: Uint8Array, patient: Uint8Array, root: Uint8Array): string {
  const payload = concatBytes(chainId.subarray(0, CHAIN_BYTES), patient, root);
  return PREFIX + encodeCrockford(concatBytes(payload, checksum(payload)));
}

/** Reads a scanned or typed card, in any case and with spaces or hyphens anywhere. Never throws. */
export function decodeCard(
  chainId: Uint8Array,
  text: string,
): { patient: Uint8Array; root: Uint8Array } | 'unreadable' | 'other-network' {
  const letters = text.replace(/[\s-]/g, '');
  const bytes = decodeCrockford(letters.slice(PREFIX.length), PAYLOAD_BYTES + CHECKSUM_BYTES);
  if (bytes === undefined || !TYPED_PREFIX.test(letters)) return 'unreadable';
  if (!equalBytes(checksum(bytes.subarray(0, PAYLOAD_BYTES)), bytes.subarray(PAYLOAD_BYTES)))
    return 'unreadable';
  if (!equalBytes(bytes.subarray(0, CHAIN_BYTES), chainId.subarray(0, CHAIN_BYTES))) return 'other-network';
  return {
    patient: bytes.slice(CHAIN_BYTES, CHAIN_BYTES + 32),
    root: bytes.slice(CHAIN_BYTES + 32, PAYLOAD_BYTES),
  };
}
