/**
 * Zip archives (PKWARE's APPNOTE.TXT), read by their central directory. fflate's streaming reader does not expose the
 * checksums, and finds entries by searching for signatures, which can also occur inside their data.
 */
import { Inflate } from 'fflate';
import { concatBytes, equalBytes } from '#crypto';
import { RecordsError } from '../../records-error.ts';
import { ByteReader, toDataView } from '../streams/byte-reader.ts';
import { Crc32 } from './crc32.ts';
import { ZIP_COMPRESSION_METHODS } from '../detect-format.ts';
import type { ByteSource } from '../import-item.ts';

const FILES_MAX = 100_000;
const [LOCAL, CENTRAL, END, LOCATOR_64] = [0x04034b50, 0x02014b50, 0x06054b50, 0x07064b50];
const [LOCAL_BYTES, CENTRAL_BYTES, END_BYTES, LOCATOR_64_BYTES] = [30, 46, 22, 20];
/** Holds the end records and the longest comment. */
const TAIL_BYTES = 66 * 1024;
/** A field with this value is in the entry's Zip64 extra field (4.5.3). */
const IN_ZIP_64 = 0xff_ff_ff_ff;
const ENCRYPTED = 0x1;

export interface ZipEntry {
  readonly name: string;
  readonly rawName: Uint8Array;
  /** Neither encrypted nor compressed by an unsupported method. */
  readonly isSupported: boolean;
  readonly method: number;
  readonly crc: number;
  readonly size: number;
  readonly packedSize: number;
  /** Of its local header. */
  readonly offset: number;
}

const damaged = (): RecordsError => new RecordsError('file-damaged');

/**
 * Lists an archive in the order of its data, after checking the checksum of each supported entry that `isWanted`.
 * @param open gives the archive from its beginning, each time it is called
 * @throws RecordsError `file-damaged`, `too-large`
 */
export async function verifyZip(
  open: () => ByteSource,
  isWanted: (entry: ZipEntry) => boolean,
): Promise<ZipEntry[]> {
  const entries = await readDirectory(open).catch((error: unknown) => {
    throw error instanceof RangeError ? damaged() : error;
  });
  const reader = new ByteReader(open());
  try {
    for (const entry of entries)
      if (entry.isSupported && isWanted(entry)) for await (const _ of unzip(reader, entry));
      else await skipHeader(reader, entry);
  } finally {
    await reader.close();
  }
  return entries;
}

/** The contents of an entry that lies ahead of the reader. @throws RecordsError `file-damaged`, at the latest at the end */
export async function* unzip(reader: ByteReader, entry: ZipEntry): AsyncGenerator<Uint8Array> {
  await skipHeader(reader, entry);
  const end = reader.position + entry.packedSize;
  const checksum = new Crc32();
  const parts: Uint8Array[] = [];
  const inflater = new Inflate((data) => void parts.push(data));
  let size = 0;
  for await (const slice of reader.slices(entry.packedSize)) {
    try {
      if (entry.method === 0) parts.push(slice);
      else inflater.push(slice, reader.position === end);
    } catch {
      throw damaged();
    }
    for (const part of parts.splice(0)) {
      size += part.length;
      if (size > entry.size) throw damaged();
      checksum.add(part);
      yield part;
    }
  }
  if (!checksum.matches(entry.crc, entry.size)) throw damaged();
}

/** No checksum covers an entry's name and method, so they are compared with their copies in the local header (4.3.7). */
async function skipHeader(reader: ByteReader, { offset, method, rawName }: ZipEntry): Promise<void> {
  await reader.skipTo(offset);
  const header = toDataView(await reader.bytes(LOCAL_BYTES));
  const name = await reader.bytes(header.getUint16(26, true));
  if (
    header.getUint32(0, true) !== LOCAL ||
    header.getUint16(8, true) !== method ||
    !equalBytes(name, rawName)
  )
    throw damaged();
  await reader.skipTo(reader.position + header.getUint16(28, true));
}

async function readDirectory(open: () => ByteSource): Promise<ZipEntry[]> {
  const { offset, size, count } = await locateDirectory(open());
  const reader = new ByteReader(open());
  const entries: ZipEntry[] = [];
  try {
    await reader.skipTo(offset);
    while (reader.position < offset + size) {
      if (entries.length === FILES_MAX) throw new RecordsError('too-large', { filesMax: FILES_MAX });
      entries.push(await readEntry(reader));
    }
    // A wrong length must not hide entries. Some writers let the 16-bit count overflow.
    if ((entries.length - count) % 0x1_00_00 !== 0) throw damaged();
  } finally {
    await reader.close();
  }
  return entries.toSorted((a, b) => a.offset - b.offset);
}

/** Reads the records at the end of the archive (4.3.14 to 4.3.16). */
async function locateDirectory(source: ByteSource): Promise<{ count: number; size: number; offset: number }> {
  let tail: Uint8Array = new Uint8Array(0);
  let length = 0;
  for await (const chunk of source) {
    tail = concatBytes(tail, chunk.subarray(-TAIL_BYTES)).subarray(-TAIL_BYTES);
    length += chunk.length;
  }
  const view = toDataView(tail);
  let end = tail.length - END_BYTES;
  while (view.getUint32(end, true) !== END) end -= 1;
  const locator = end - LOCATOR_64_BYTES;
  if (locator < 0 || view.getUint32(locator, true) !== LOCATOR_64)
    return {
      count: view.getUint16(end + 10, true),
      size: view.getUint32(end + 12, true),
      offset: view.getUint32(end + 16, true),
    };
  const end64 = uint64(view, locator + 8) - (length - tail.length);
  return {
    count: uint64(view, end64 + 32),
    size: uint64(view, end64 + 40),
    offset: uint64(view, end64 + 48),
  };
}

/** One header of the central directory (4.3.12). */
async function readEntry(reader: ByteReader): Promise<ZipEntry> {
  const header = toDataView(await reader.bytes(CENTRAL_BYTES));
  if (header.getUint32(0, true) !== CENTRAL) throw damaged();
  const [flags, method] = [header.getUint16(8, true), header.getUint16(10, true)];
  const rawName = await reader.bytes(header.getUint16(28, true));
  const extra = toDataView(await reader.bytes(header.getUint16(30, true)));
  await reader.skipTo(reader.position + header.getUint16(32, true));
  let wideFields = 0;
  const field = (at: number): number => {
    const value = header.getUint32(at, true);
    return value === IN_ZIP_64 ? uint64(extra, zip64Start(extra) + 8 * wideFields++) : value;
  };
  return {
    // macOS and Info-ZIP write UTF-8 without its flag; Windows PowerShell 5 separates folders with backslashes.
    name: new TextDecoder().decode(rawName).replaceAll('\\', '/'),
    rawName,
    isSupported: (flags & ENCRYPTED) === 0 && ZIP_COMPRESSION_METHODS.includes(method),
    method,
    crc: header.getUint32(16, true),
    // In the order of the Zip64 field.
    size: field(24),
    packedSize: field(20),
    offset: field(42),
  };
}

function zip64Start(extra: DataView): number {
  let at = 0;
  while (extra.getUint16(at, true) !== 1) at += 4 + extra.getUint16(at + 2, true);
  return at + 4;
}

const uint64 = (view: DataView, at: number): number => Number(view.getBigUint64(at, true));
