import { sha3_256, shake256 } from '@noble/hashes/sha3.js';
import { ml_kem768 } from '@noble/post-quantum/ml-kem.js';
import { concatBytes, fromHex, utf8, wipe } from '../bytes.ts';
import type { SealKeyPair } from '../keys/person.ts';

const LATTICE_BYTES = 1088;
const CURVE_BYTES = 32;
/** The PKCS #8 prefix of a 32-byte X25519 private key (RFC 8410, 7). */
const PRIVATE_KEY_HEAD = fromHex('302e020100300506032b656e04220420');
const LABEL = utf8('\\.//^\\');

interface ExpandedKeys {
  readonly onCurve: Promise<CryptoKey | undefined>;
  readonly lattice: Uint8Array;
  users: number;
}

/** Expanding the secret into these keys is a third of the work, so concurrent decapsulations share them. */
const inUse = new Map<Uint8Array, ExpandedKeys>();

async function imported(privateKey: Uint8Array<ArrayBuffer>): Promise<CryptoKey | undefined> {
  try {
    return await crypto.subtle.importKey('pkcs8', privateKey, 'X25519', false, ['deriveBits']);
  } catch {
    return undefined;
  }
}

function expand(secretKey: Uint8Array): ExpandedKeys {
  const seeds = shake256(secretKey, { dkLen: 64 + CURVE_BYTES });
  const privateKey = Uint8Array.of(...PRIVATE_KEY_HEAD, ...seeds.subarray(64));
  const onCurve = imported(privateKey);
  const { secretKey: lattice } = ml_kem768.keygen(seeds.subarray(0, 64));
  // Web Crypto copied the key during the call, so it can be wiped now.
  wipe(seeds, privateKey);
  return { onCurve, lattice, users: 0 };
}

/**
 * Decapsulates a 1,120-byte X-Wing capsule into the 32-byte shared secret that `unsealBox` takes (SCHEME 2).
 * It uses Web Crypto for X25519, which is most of the work in JavaScript. Never throws: it returns undefined
 * if the platform lacks X25519 or rejects the capsule.
 */
export async function openedCapsule(
  capsule: Uint8Array,
  { publicKey, secretKey }: SealKeyPair,
): Promise<Uint8Array | undefined> {
  const keys = inUse.get(secretKey) ?? expand(secretKey);
  inUse.set(secretKey, keys);
  keys.users += 1;
  const ephemeral = Uint8Array.from(capsule.subarray(LATTICE_BYTES));
  try {
    const own = await keys.onCurve;
    if (own === undefined) return undefined;
    const other = await crypto.subtle.importKey('raw', ephemeral, 'X25519', false, []);
    const onCurve = await crypto.subtle.deriveBits({ name: 'X25519', public: other }, own, 8 * CURVE_BYTES);
    const parts = [
      ml_kem768.decapsulate(capsule.subarray(0, LATTICE_BYTES), keys.lattice),
      new Uint8Array(onCurve),
    ];
    const secret = sha3_256(concatBytes(...parts, ephemeral, publicKey.subarray(-CURVE_BYTES), LABEL));
    wipe(...parts);
    return secret;
  } catch {
    return undefined;
  } finally {
    keys.users -= 1;
    if (keys.users === 0) {
      inUse.delete(secretKey);
      wipe(keys.lattice);
    }
  }
}
