/**
 * A pack is a CARv1 file (https://ipld.io/specs/transport/car/carv1/): a header, then one section for each block.
 *
 *   section = varint(36 + n) | 01 codec 12 20 | SHA-256 of the block | n bytes
 *
 * We parse packs ourselves because CAR readers trust each length prefix, so that one flipped bit hides every later block.
 */
import { Buffer } from 'node:buffer';
import { hash } from 'node:crypto';
import { createWriter, headerLength } from '@ipld/car/buffer-writer';
import { varint } from 'multiformats';
import { CID } from 'multiformats/cid';
import { create as createDigest } from 'multiformats/hashes/digest';
import { StorageError } from '../storage-error.ts';

/** Maximum block size in bytes, which is the limit in Bitswap and Helia. */
export const BLOCK_BYTES_MAX = 2 * 1024 * 1024;
export const RAW = 0x55;
const DAG_CBOR = 0x71;
const SHA2_256 = 0x12;
const DIGEST_BYTES = 32;
const CID_BYTES = 4 + DIGEST_BYTES;
const PREFIX_BYTES_MAX = 4;
/** The smallest unit that a disk writes atomically. */
const ATOMIC_BYTES = 512;
/**
 * Maximum number of bytes that a scan hashes without finding a valid section. A damaged block may be full of
 * bytes that look like sections, so beyond this limit the scan trusts their length prefixes.
 */
const WASTED_BYTES_MAX = 64 * 1024 * 1024;
const BATCH_BLOCKS_MAX = 1024;
const BATCH_BYTES = 4 * 1024 * 1024;

/** A pack has no root, but some readers demand one. This is the empty identity CID. */
const roots = [CID.parse('bafkqaaa')];
export const PACK_HEADER = createWriter(new ArrayBuffer(headerLength({ roots })), { roots }).close();

export interface PackBlock {
  /** The SHA-256 of the bytes, in hex. */
  readonly key: string;
  readonly codec: number;
  readonly bytes: Uint8Array;
}

export interface Range {
  readonly offset: number;
  readonly length: number;
}

export type Section = PackBlock & Range;

/** @throws StorageError `block-unsupported` */
export function keyOf({ multihash: { code, digest } }: CID): string {
  if (code !== SHA2_256 || digest.length !== DIGEST_BYTES)
    throw new StorageError('block-unsupported', { facts: { hash: code } });
  return Buffer.from(digest).toString('hex');
}

/** Records use two codecs. A block with any other codec is stored as raw. */
export const codecOf = (cid: CID): number => (cid.code === DAG_CBOR ? DAG_CBOR : RAW);

export const cidOf = ({ key, codec }: Omit<PackBlock, 'bytes'>): CID =>
  CID.createV1(codec, createDigest(SHA2_256, new Uint8Array(Buffer.from(key, 'hex'))));

export const sha256Hex = (bytes: Uint8Array): string => hash('sha256', bytes, 'hex');

export const sectionLength = ({ bytes }: PackBlock): number =>
  varint.encodingLength(CID_BYTES + bytes.length) + CID_BYTES + bytes.length;

/** The bytes to append to a pack of `position` bytes. */
export function encodeSections(blocks: readonly PackBlock[], position: number): Uint8Array {
  let at = position === 0 ? PACK_HEADER.length : 0;
  const encoded = Buffer.allocUnsafe(blocks.reduce((sum, block) => sum + sectionLength(block), at));
  if (position === 0) encoded.set(PACK_HEADER);
  for (const { key, codec, bytes } of blocks) {
    varint.encodeTo(CID_BYTES + bytes.length, encoded, at);
    at = encoded.writeUInt32BE(cidPrefix(codec), at + varint.encodingLength(CID_BYTES + bytes.length));
    at += encoded.write(key, at, 'hex');
    encoded.set(bytes, at);
    at += bytes.length;
  }
  return encoded;
}

/** The section that `data` begins with, if it is well-formed and matches its hash. */
export function decodeSection(data: Buffer): Section | undefined {
  const section = parseSection(data, 0, 0);
  return section && isIntact(section) ? section : undefined;
}

const isIntact = ({ key, bytes }: Section): boolean => sha256Hex(bytes) === key;

/**
 * Whether a power cut can explain these broken bytes, which start at `offset` in their file. An append can extend a
 * file without writing all of its sectors, which then read as zeros.
 */
export function isTorn(bytes: Uint8Array, offset: number): boolean {
  for (let at = 0; at < bytes.length;) {
    const end = at + ATOMIC_BYTES - ((offset + at) % ATOMIC_BYTES);
    if (bytes.subarray(at, end).every((byte) => byte === 0)) return true;
    at = end;
  }
  return false;
}

/** The well-formed section at `at`, whose hash is not checked. */
export function parseSection(data: Buffer, at: number, base: number): Section | undefined {
  let [start, size] = [at, 0];
  for (let byte = 0x80; byte >= 0x80; start += 1) {
    byte = data[start] ?? 0;
    if (byte === 0 || start - at === PREFIX_BYTES_MAX) return undefined;
    size |= (byte & 0x7f) << (7 * (start - at));
  }
  if (size < CID_BYTES || size > CID_BYTES + BLOCK_BYTES_MAX || start + size > data.length) return undefined;
  const codec = data[start + 1];
  if ((codec !== RAW && codec !== DAG_CBOR) || data.readUInt32BE(start) !== cidPrefix(codec))
    return undefined;
  const key = data.toString('hex', start + 4, start + CID_BYTES);
  const bytes = new Uint8Array(data.buffer, data.byteOffset + start + CID_BYTES, size - CID_BYTES);
  return { key, codec, bytes, offset: base + at, length: start + size - at };
}

/**
 * Yields every intact section, and reports the ranges between them. After damage it searches byte by byte.
 * @param base the offset of `data` in its pack
 */
export function* scanPack(data: Buffer, base: number, onGap: (gap: Range) => void): Generator<Section> {
  let end = base === 0 && data.subarray(0, PACK_HEADER.length).equals(PACK_HEADER) ? PACK_HEADER.length : 0;
  let wastedBytes = 0;
  for (let at = end; at < data.length; at = Math.max(at + 1, end)) {
    const section = parseSection(data, at, base);
    if (section === undefined) continue;
    if (!isIntact(section)) {
      wastedBytes += section.length;
      if (wastedBytes > WASTED_BYTES_MAX) at += section.length - 1;
      continue;
    }
    if (at > end) onGap({ offset: base + end, length: at - end });
    end = at + section.length;
    yield section;
  }
  if (end < data.length) onGap({ offset: base + end, length: data.length - end });
}

/**
 * Groups blocks into batches that are large enough to justify an fsync, but small enough not to block the
 * event loop.
 */
export function* inBatches<T extends PackBlock>(blocks: Iterable<T>): Generator<T[]> {
  const batch: T[] = [];
  let bytes = 0;
  for (const block of blocks) {
    bytes += block.bytes.length;
    if (batch.push(block) < BATCH_BLOCKS_MAX && bytes < BATCH_BYTES) continue;
    yield batch.splice(0);
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}

const cidPrefix = (codec: number): number => (1 << 24) | (codec << 16) | (SHA2_256 << 8) | DIGEST_BYTES;
