import * as dagCbor from '@ipld/dag-cbor';
import { equalBytes } from './bytes.ts';
import { CryptoError } from './crypto-error.ts';
import { CID, isLink } from './link.ts';
import { plainCbor } from './plain-cbor.ts';

/**
 * Encodes a value as canonical DAG-CBOR bytes (SCHEME 1): map keys sorted by length and then by bytes,
 * shortest integers, and CIDs as links. Throws CryptoError('encoding') for a value that cannot be encoded.
 */
export function encode(value: unknown): Uint8Array {
  try {
    return plainCbor.encode(value) ?? dagCbor.encode(value);
  } catch (error) {
    throw new CryptoError('encoding', 'value has no DAG-CBOR form', { cause: error });
  }
}

/**
 * Encodes a value with users' texts as bytes to store (SCHEME 1). A text from a file often begins with U+FEFF, which
 * is removed because `decode` would refuse the whole value. Never use this for a value that somebody else encodes again
 * to check a hash or signature. Throws as `encode` does.
 */
export function encodeUserData(value: unknown): Uint8Array {
  return plainCbor.encode(value) ?? encode(withoutByteOrderMarks(value));
}

function withoutByteOrderMarks(value: unknown): unknown {
  if (typeof value === 'string') return value.replace(/^\uFEFF+/, '');
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(withoutByteOrderMarks);
  if (Object.getPrototypeOf(value) !== Object.prototype || CID.asCID(value) !== null) return value;
  return Object.fromEntries(Object.entries(value).map((entry) => entry.map(withoutByteOrderMarks)));
}

/** The head of tag 42 in canonical CBOR. Bytes that lack it contain no link. */
const LINK_HEAD = [0xd8, 0x2a] as const;

function mayHaveLinks(bytes: Uint8Array): boolean {
  for (let at = bytes.indexOf(LINK_HEAD[0]); at >= 0; at = bytes.indexOf(LINK_HEAD[0], at + 1)) {
    if (bytes[at + 1] === LINK_HEAD[1]) return true;
  }
  return false;
}

/**
 * Whether a value has a link that `linkOf` would not produce. Such links are never followed, so decoding
 * rejects them.
 */
function hasForeignLink(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false;
  const cid = CID.asCID(value);
  if (cid !== null) return !isLink(cid);
  return Object.values(value).some(hasForeignLink);
}

/**
 * Strict decoding (SCHEME 1). It rejects input above `bytesMax` bytes before parsing it, any encoding that
 * `encode` would not produce, and any link not in the form of `linkOf`. Throws CryptoError('encoding').
 */
export function decode(bytes: Uint8Array, bytesMax: number): unknown {
  if (bytes.length > bytesMax) throw new CryptoError('encoding', `more than ${bytesMax} bytes`);
  let value = plainCbor.decode(bytes);
  if (value !== undefined) return value;
  let canonical: Uint8Array;
  let isForeign: boolean;
  try {
    value = dagCbor.decode(bytes);
    canonical = dagCbor.encode(value);
    isForeign = mayHaveLinks(bytes) && hasForeignLink(value);
  } catch (error) {
    throw new CryptoError('encoding', 'not DAG-CBOR', { cause: error });
  }
  if (!equalBytes(canonical, bytes)) throw new CryptoError('encoding', 'not canonical');
  if (isForeign) throw new CryptoError('encoding', 'a link of another form');
  return value;
}
