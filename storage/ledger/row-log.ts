import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';

/** A row that is private to this node. A null value removes it. */
export type PrivateRow = readonly [namespace: string, key: Uint8Array, value: Uint8Array | null];

/**
 * The first byte of compressed rows. No namespace is 255 bytes long, so it cannot be mistaken for a length.
 */
const COMPRESSED = 0xff;
/**
 * Minimum size for compression. Shorter input is mostly hashes, and setting up the compressor takes longer
 * than writing it.
 */
const COMPRESSED_BYTES_MIN = 1024;
const FAST = { params: { [constants.ZSTD_c_compressionLevel]: 1 } };

/**
 * Encodes rows, and compresses them if that saves space. Rows that are written together often repeat the same
 * record and person ids.
 */
export function encodeRows(rows: readonly PrivateRow[]): Uint8Array {
  const plain = plainRows(rows);
  if (plain.length < COMPRESSED_BYTES_MIN) return plain;
  const packed = zstdCompressSync(plain, { ...FAST, pledgedSrcSize: plain.length });
  return packed.length + 1 < plain.length ? Buffer.concat([Uint8Array.of(COMPRESSED), packed]) : plain;
}

export function decodeRows(bytes: Uint8Array): PrivateRow[] {
  if (bytes[0] !== COMPRESSED) return rowsIn(bytes);
  const { buffer, byteOffset, length } = zstdDecompressSync(bytes.subarray(1));
  return rowsIn(new Uint8Array(buffer, byteOffset, length));
}

/** Estimates the memory that rows use. */
export const estimateRowBytes = (rows: readonly PrivateRow[]): number =>
  rows.reduce((sum, [, key, value]) => sum + key.length + (value?.length ?? 0), 0);

/**
 * Each row is a u8 length and the namespace, a u16 length and the key, and a u32 length plus one (0 for null)
 * and the value.
 */
function plainRows(rows: readonly PrivateRow[]): Buffer {
  let size = 0;
  for (const [namespace, key, value] of rows)
    size += 7 + nameOf(namespace).length + key.length + (value?.length ?? 0);
  const bytes = Buffer.allocUnsafe(size);
  let at = 0;
  const put = (part: Uint8Array): void => {
    bytes.set(part, at);
    at += part.length;
  };
  for (const [namespace, key, value] of rows) {
    const name = nameOf(namespace);
    at = bytes.writeUInt8(name.length, at);
    put(name);
    at = bytes.writeUInt16BE(key.length, at);
    put(key);
    at = bytes.writeUInt32BE(value === null ? 0 : value.length + 1, at);
    if (value !== null) put(value);
  }
  return bytes;
}

/** A cache of encoded namespaces. It is bounded, because namespaces are constants. */
const names = new Map<string, Uint8Array>();

function nameOf(namespace: string): Uint8Array {
  let name = names.get(namespace);
  if (name === undefined) names.set(namespace, (name = new TextEncoder().encode(namespace)));
  return name;
}

function rowsIn(bytes: Uint8Array): PrivateRow[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const rows: PrivateRow[] = [];
  let at = 0;
  const take = (length: number): Uint8Array => bytes.subarray(at, (at += length));
  while (at < bytes.length) {
    at += 1;
    const namespace = Buffer.from(take(view.getUint8(at - 1))).toString();
    at += 2;
    const key = take(view.getUint16(at - 2));
    at += 4;
    const length = view.getUint32(at - 4);
    rows.push([namespace, key, length === 0 ? null : take(length - 1)]);
  }
  return rows;
}
