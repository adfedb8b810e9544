/**
 * SHA-256, HMAC and HKDF in fixed working memory. Sealing a record takes some fifty short hashes, and a general library
 * spends more on allocating their states than on hashing. Every function wipes the memory before it returns.
 */
import { abytes } from '@noble/hashes/utils.js';
import { concatBytes, wipe } from './bytes.ts';
import { compressWords, scheduleWords, SHA256_INITIAL } from './sha256-words.ts';

const BLOCK_BYTES = 64;
const DIGEST_BYTES = 32;
const HKDF_BYTES_MAX = 255 * DIGEST_BYTES;
const INNER_PAD = 0x36363636;
const OUTER_PAD = 0x5c5c5c5c;
const EMPTY = new Uint8Array(0);

/** Exported so that a test can see that it is wiped. */
export const workingMemory = new Int32Array(8 + 64);
const state = workingMemory.subarray(0, 8);
/** The current block in the first 16 words, followed by the rest of its message schedule. */
const words = workingMemory.subarray(8);

/** SHA-256 (FIPS 180-4), 32 bytes. Never throws. */
export function portableSha256(bytes: Uint8Array): Uint8Array {
  state.set(SHA256_INITIAL);
  return finish(bytes, 0);
}

/** HMAC-SHA-256 (RFC 2104), 32 bytes. Never throws. */
export function hmacSha256(key: Uint8Array, message: Uint8Array): Uint8Array {
  const short = abytes(key).length > BLOCK_BYTES ? portableSha256(key) : key;
  const inner = keyedHash(short, INNER_PAD, message);
  const mac = keyedHash(short, OUTER_PAD, inner);
  wipe(inner, short === key ? EMPTY : short);
  return mac;
}

/** HKDF-SHA-256 (RFC 5869). Throws RangeError for more than 8,160 bytes. */
export function hkdfSha256(
  secret: Uint8Array,
  info: Uint8Array,
  length: number,
  salt: Uint8Array = EMPTY,
): Uint8Array {
  if (length > HKDF_BYTES_MAX) throw new RangeError('HKDF output is too long');
  const output = new Uint8Array(length);
  const key = hmacSha256(salt, secret);
  let block: Uint8Array = EMPTY;
  for (let at = 0; at < length; at += DIGEST_BYTES) {
    const message = concatBytes(block, info, Uint8Array.of(at / DIGEST_BYTES + 1));
    wipe(block);
    block = hmacSha256(key, message);
    wipe(message);
    output.set(length - at < DIGEST_BYTES ? block.subarray(0, length - at) : block, at);
  }
  wipe(key, block);
  return output;
}

function keyedHash(key: Uint8Array, pad: number, message: Uint8Array): Uint8Array {
  state.set(SHA256_INITIAL);
  load(key, 0);
  for (let i = 0; i < 16; i++) words[i] = (words[i] as number) ^ pad;
  compress();
  return finish(message, BLOCK_BYTES);
}

/** Hashes the end of a message whose first `hashedBytes` are in the state already, with the padding of FIPS 180-4, 5.1.1. */
function finish(bytes: Uint8Array, hashedBytes: number): Uint8Array {
  const rest = abytes(bytes).length % BLOCK_BYTES;
  for (let at = 0; at < bytes.length - rest; at += BLOCK_BYTES) {
    load(bytes, at);
    compress();
  }
  load(bytes, bytes.length - rest);
  putByte(rest, 0x80);
  if (rest >= BLOCK_BYTES - 8) {
    compress();
    load(EMPTY, 0);
  }
  const bits = (hashedBytes + bytes.length) * 8;
  words[14] = bits / 2 ** 32;
  words[15] = bits;
  compress();
  const digest = new Uint8Array(DIGEST_BYTES);
  for (let i = 0; i < DIGEST_BYTES; i++) digest[i] = (state[i >> 2] as number) >>> (24 - 8 * (i & 3));
  workingMemory.fill(0);
  return digest;
}

/** Reads one block as big-endian words, with zeros past the end of `bytes`. */
function load(bytes: Uint8Array, from: number): void {
  const length = Math.min(BLOCK_BYTES, bytes.length - from);
  let i = 0;
  for (let at = from; i < length >> 2; i++, at += 4)
    words[i] =
      ((bytes[at] as number) << 24) |
      ((bytes[at + 1] as number) << 16) |
      ((bytes[at + 2] as number) << 8) |
      (bytes[at + 3] as number);
  for (; i < 16; i++) words[i] = 0;
  for (let at = length & ~3; at < length; at++) putByte(at, bytes[from + at] as number);
}

function putByte(at: number, byte: number): void {
  words[at >> 2] = (words[at >> 2] as number) | (byte << (24 - 8 * (at & 3)));
}

function compress(): void {
  scheduleWords(words, words);
  compressWords(state, words);
}
