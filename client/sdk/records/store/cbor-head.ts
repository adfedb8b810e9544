import { encode } from '#crypto';

/**
 * Encodes the head of an array or map. In canonical CBOR it is the length as an integer, with another major
 * type (RFC 8949, 3).
 */
export function encodeCborHead(major: number, length: number): Uint8Array {
  return encode(length).map((byte, i) => (i === 0 ? byte | (major << 5) : byte));
}
