import { expand_message_xmd } from '@noble/curves/abstract/hash-to-curve.js';
import { hkdf } from '@noble/hashes/hkdf.js';
import { hmac } from '@noble/hashes/hmac.js';
import { sha256 as nobleSha256, sha512 } from '@noble/hashes/sha2.js';
import { utf8 } from './bytes.ts';
import { digest } from './digest.ts';
import type { DomainTag } from './domain-tags.ts';
import { hmacs } from './hmac-count.ts';
import { nonzeroScalar, reduceWide, scalarToBytes } from './scalar.ts';

/** 32 bytes. */
export type Hash = Uint8Array;

const tags = new Map<DomainTag, Uint8Array>();

function tagBytes(tag: DomainTag): Uint8Array {
  const known = tags.get(tag) ?? utf8(tag);
  tags.set(tag, known);
  return known;
}

/** SHA-256 without a tag, 32 bytes: for content addresses only (SCHEME 1, link). Never throws. */
export function sha256(bytes: Uint8Array): Hash {
  return digest(bytes);
}

/**
 * Injective encoding of a list of parts, each prefixed with its length as 4 big-endian bytes. Different lists
 * never give the same bytes, so `hash(t, 'a', 'bc')` and `hash(t, 'ab', 'c')` are unrelated.
 */
export function frame(...parts: readonly Uint8Array[]): Uint8Array {
  let length = 0;
  for (const part of parts) length += 4 + part.length;
  const bytes = new Uint8Array(length);
  let offset = 0;
  for (const part of parts) offset = putFramed(part, bytes, offset);
  return bytes;
}

function putFramed(part: Uint8Array, bytes: Uint8Array, offset: number): number {
  const size = part.length;
  bytes[offset] = size >>> 24;
  bytes[offset + 1] = size >>> 16;
  bytes[offset + 2] = size >>> 8;
  bytes[offset + 3] = size;
  bytes.set(part, offset + 4);
  return offset + 4 + size;
}

/**
 * A reused buffer for short inputs such as state keys and leaves. Allocating over 64 bytes costs more than
 * hashing them.
 */
const scratch = new Uint8Array(512);

/** Calls `use` with the framed tag and parts, and wipes them afterwards: they may be secret. */
function withFrame(
  tag: DomainTag,
  parts: readonly Uint8Array[],
  use: (bytes: Uint8Array) => Uint8Array,
): Uint8Array {
  const first = tagBytes(tag);
  let length = 4 + first.length;
  for (const part of parts) length += 4 + part.length;
  const bytes = length > scratch.length ? new Uint8Array(length) : scratch.subarray(0, length);
  let offset = putFramed(first, bytes, 0);
  for (const part of parts) offset = putFramed(part, bytes, offset);
  try {
    return use(bytes);
  } finally {
    bytes.fill(0);
  }
}

/** The H of SCHEME 1: SHA-256 over the framed tag and parts. 32 bytes. Never throws. */
export function hash(tag: DomainTag, ...parts: readonly Uint8Array[]): Hash {
  return withFrame(tag, parts, digest);
}

/** The PRF of SCHEME 1: HMAC-SHA-256 (RFC 2104) under `key` over the framed tag and parts. 32 bytes. Never throws. */
export function prf(tag: DomainTag, key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
  hmacs.count += 1;
  return withFrame(tag, parts, (message) => hmac(nobleSha256, key, message));
}

/**
 * The KDF of SCHEME 1: HKDF-SHA-256 (RFC 5869) without salt; `info` is the framed tag and parts. The output
 * has at most 8160 bytes. More throws a plain Error, since lengths are constants in the code.
 */
export function kdf(
  tag: DomainTag,
  secret: Uint8Array,
  parts: readonly Uint8Array[],
  length: number,
): Uint8Array {
  return withFrame(tag, parts, (info) => hkdf(nobleSha256, secret, undefined, info, length));
}

/**
 * The HS of SCHEME 1, which hashes any input to a ristretto255 scalar: RFC 9380 `expand_message_xmd` with
 * SHA-512 and the tag as DST, 64 bytes read little-endian (as RFC 9497 does for this group) and reduced mod
 * l. The result has 32 bytes and is never zero: in that case, of probability 2^-252, it throws
 * CryptoError('scalar-invalid').
 */
export function hashToScalar(tag: DomainTag, ...parts: readonly Uint8Array[]): Uint8Array {
  const wide = expand_message_xmd(frame(...parts), tagBytes(tag), 64, sha512);
  return scalarToBytes(nonzeroScalar(reduceWide(wide)));
}
