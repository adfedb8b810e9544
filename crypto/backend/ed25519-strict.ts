import { ed25519 } from '@noble/curves/ed25519.js';
import { toHex } from '../bytes.ts';
import { GROUP_ORDER } from '../scalar.ts';
import { bytesToNumberLE } from '@noble/curves/utils.js';

const FIELD_PRIME = 2n ** 255n - 19n;

/** y-coordinates of the eight points of small order (sign bit cleared); `ED25519_TORSION_SUBGROUP` of noble agrees. */
const SMALL_ORDER_Y = new Set([
  '0100000000000000000000000000000000000000000000000000000000000000',
  'ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f',
  '0000000000000000000000000000000000000000000000000000000000000000',
  '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
  'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
]);

/**
 * The last two bytes, sign bit cleared, of every rejected encoding; values above the field prime end with
 * ff7f. Few valid points end this way, so it is a fast pre-check.
 */
const DOUBTFUL_ENDS = new Set([...SMALL_ORDER_Y].map((y) => Number.parseInt(y.slice(-4), 16)));

/**
 * Whether y is canonical (below the field prime) and does not belong to a point of small order. The sign bit
 * is ignored.
 */
function isAcceptablePoint(bytes: Uint8Array): boolean {
  const end = (bytes[31] ?? 0) & 0x7f;
  if (!DOUBTFUL_ENDS.has(((bytes[30] ?? 0) << 8) | end)) return true;
  const y = Uint8Array.from(bytes);
  y[31] = end;
  return bytesToNumberLE(y) < FIELD_PRIME && !SMALL_ORDER_Y.has(toHex(y));
}

/**
 * The checks on the encodings alone. Both backends share them, so that two nodes, or a node and a browser,
 * never disagree: a 64-byte signature, a 32-byte key, S < l, and A and R canonical and not of small order.
 * The remaining check is the cofactorless equation of RFC 8032, 5.1.7: [S]B = R + [k]A.
 */
export function hasStrictEncoding(signature: Uint8Array, publicKey: Uint8Array): boolean {
  if (signature.length !== 64 || publicKey.length !== 32) return false;
  // The order is a little above 2^252.
  if ((signature[63] ?? 0) >= 0x10 && bytesToNumberLE(signature.subarray(32)) >= GROUP_ORDER) return false;
  return isAcceptablePoint(publicKey) && isAcceptablePoint(signature.subarray(0, 32));
}

/**
 * Whether a 32-byte public key is a strictly encoded point, without which `verify` accepts nothing (SCHEME
 * 1). Never throws.
 */
export function isAcceptablePublicKey(publicKey: Uint8Array): boolean {
  if (publicKey.length !== 32 || !isAcceptablePoint(publicKey)) return false;
  try {
    ed25519.Point.fromBytes(publicKey, false);
    return true;
  } catch {
    return false;
  }
}
