import { CryptoError } from './crypto-error.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();
const SHORT_ASCII = /^[ -~]{1,64}$/;

/** UTF-8 bytes of a text (SCHEME 1). A lone surrogate becomes U+FFFD. Never throws. */
export function utf8(text: string): Uint8Array {
  // A browser's encoder takes microseconds for each call, and most texts here are short ASCII labels.
  if (!SHORT_ASCII.test(text)) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}

/** Concatenates byte arrays: the `|` of SCHEME 1. Never throws. */
export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += part.length;
  const joined = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) {
    joined.set(part, offset);
    offset += part.length;
  }
  return joined;
}

/**
 * Compares bytes in time that depends only on their length, as far as the engine allows (SCHEME 10). Never
 * throws.
 */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  let difference = 0;
  for (let i = 0; i < a.length; i++) difference |= (a[i] ?? 0) ^ (b[i] ?? 0);
  return difference === 0;
}

/**
 * Compares unsigned bytes lexicographically, with a proper prefix first, and returns a negative, zero or
 * positive number. This is the order of equal-length keys in canonical CBOR (RFC 8949, 4.2.1). Never throws.
 */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const difference = (a[i] ?? 0) - (b[i] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Web Crypto needs bytes in a plain ArrayBuffer. Other arrays are copied. */
export function plainBuffer(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  return bytes.buffer instanceof ArrayBuffer ? (bytes as Uint8Array<ArrayBuffer>) : Uint8Array.from(bytes);
}

/** Overwrites the bytes of secrets. Best effort: the engine may have made copies (SCHEME 10). Never throws. */
export function wipe(...secrets: readonly Uint8Array[]): void {
  for (const secret of secrets) secret.fill(0);
}

/**
 * Frees an array's memory without waiting for the garbage collector; `bytes` is empty afterwards. Use it only
 * for an array that nothing else refers to, such as a record body's block (SCHEME 4). It does nothing for a
 * view of a larger buffer, or in an older engine. Never throws.
 */
export function release(bytes: Uint8Array): void {
  const { buffer } = bytes;
  if (!(buffer instanceof ArrayBuffer) || buffer.byteLength !== bytes.length) return;
  if ('transfer' in buffer) buffer.transfer(0);
}

/** The `u32` of SCHEME 1: big-endian, 4 bytes. Throws CryptoError('input-invalid') outside 0..2^32-1. */
export function uint32(value: number): Uint8Array {
  if (!Number.isInteger(value) || value < 0 || value > 0xffff_ffff) {
    throw new CryptoError('input-invalid', 'not an unsigned 32-bit integer');
  }
  return Uint8Array.of(value >>> 24, value >>> 16, value >>> 8, value);
}

/**
 * The `u64` of SCHEME 1: a safe integer as 8 big-endian bytes. Throws CryptoError('input-invalid') for any
 * other value.
 */
export function uint64(value: number): Uint8Array {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new CryptoError('input-invalid', 'not an unsigned safe integer');
  }
  return concatBytes(uint32(Math.floor(value / 2 ** 32)), uint32(value % 2 ** 32));
}

/** Maps character codes to their values in the alphabet, and all others to `NO_VALUE`. */
function valuesOf(alphabet: string): Uint8Array {
  const values = new Uint8Array(128).fill(NO_VALUE);
  for (let i = 0; i < alphabet.length; i++) values[alphabet.charCodeAt(i)] = i;
  return values;
}

const NO_VALUE = 0xff;
const HEX = '0123456789abcdef';
const HEX_LETTERS = encoder.encode(HEX);
const HEX_VALUES = valuesOf(HEX);
/** Reused by every call, because growing a new array takes many times the memory of the resulting string. */
const hexLetters: number[] = [];

/** Encodes bytes as lowercase hex (RFC 4648, 8), two characters per byte. Never throws. */
export function toHex(bytes: Uint8Array): string {
  const half = bytes.length >> 1;
  // Split long inputs, because engines limit the number of arguments.
  if (half > 4096) return toHex(bytes.subarray(0, half)) + toHex(bytes.subarray(half));
  if (hexLetters.length !== 2 * bytes.length) hexLetters.length = 2 * bytes.length;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] ?? 0;
    hexLetters[2 * i] = HEX_LETTERS[byte >> 4] ?? 0;
    hexLetters[2 * i + 1] = HEX_LETTERS[byte & 15] ?? 0;
  }
  // Build the string in one call. A string concatenated character by character must be flattened when it is
  // first compared.
  return String.fromCharCode.apply(undefined, hexLetters);
}

/** Decodes strict lowercase hex (RFC 4648, 8); throws CryptoError('encoding') on anything else. */
export function fromHex(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length >> 1);
  let seen = text.length & 1 ? NO_VALUE : 0;
  for (let i = 0; i < bytes.length; i++) {
    const high = HEX_VALUES[text.charCodeAt(2 * i)] ?? NO_VALUE;
    const low = HEX_VALUES[text.charCodeAt(2 * i + 1)] ?? NO_VALUE;
    seen |= high | low;
    bytes[i] = (high << 4) | low;
  }
  if (seen > 0xf) throw new CryptoError('encoding', 'not lowercase hex');
  return bytes;
}

const BASE64_URL = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_';
const BASE64_URL_LETTERS = encoder.encode(BASE64_URL);
const BASE64_URL_VALUES = valuesOf(BASE64_URL);

/** Bytes as base64url without padding (RFC 4648, 5). Never throws. */
export function toBase64Url(bytes: Uint8Array): string {
  const letters = new Uint8Array(Math.ceil((bytes.length * 4) / 3));
  let at = 0;
  for (let i = 0; i < bytes.length; i += 3) {
    const left = bytes.length - i;
    const group = ((bytes[i] ?? 0) << 16) | ((bytes[i + 1] ?? 0) << 8) | (bytes[i + 2] ?? 0);
    const count = left >= 3 ? 4 : left + 1;
    for (let k = 0; k < count; k++) letters[at++] = BASE64_URL_LETTERS[(group >> (18 - 6 * k)) & 63] ?? 0;
  }
  return decoder.decode(letters);
}

/**
 * Decodes strict base64url (RFC 4648, 5) into bytes: no padding, no other alphabet, and unused bits must be
 * zero. Throws CryptoError('encoding').
 */
export function fromBase64Url(text: string): Uint8Array {
  if (text.length % 4 === 1) throw new CryptoError('encoding', 'not base64url');
  const bytes = new Uint8Array(Math.floor((text.length * 3) / 4));
  let buffer = 0;
  let bits = 0;
  let offset = 0;
  for (let i = 0; i < text.length; i++) {
    const value = BASE64_URL_VALUES[text.charCodeAt(i)] ?? NO_VALUE;
    if (value === NO_VALUE) throw new CryptoError('encoding', 'not base64url');
    buffer = ((buffer << 6) | value) & 0xffffff;
    bits += 6;
    if (bits < 8) continue;
    bits -= 8;
    bytes[offset++] = (buffer >> bits) & 0xff;
  }
  if ((buffer & ((1 << bits) - 1)) !== 0) throw new CryptoError('encoding', 'base64url is not canonical');
  return bytes;
}

/** Bytewise xor of two arrays of equal length. */
export function xorBytes(a: Uint8Array, b: Uint8Array): Uint8Array {
  return a.map((byte, i) => byte ^ (b[i] ?? 0));
}
