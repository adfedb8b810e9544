import { createHash, hash } from 'node:crypto';
import { StorageError } from '../storage-error.ts';

/**
 * A journal file is a sequence of groups. A group holds the records that one sync made durable:
 *
 *   offset  bytes
 *        0      4  magic "PHRJ"
 *        4      8  sequence, big-endian, 1 for the first group of a file
 *       12      4  payload length in bytes, big-endian
 *       16      8  SHA-256(sequence, payload), first 8 bytes
 *       24      8  SHA-256(bytes 0..24), first 8 bytes
 *       32      n  payload: records, each a 4-byte big-endian length and its bytes, and padding bytes FF up to the end
 *                  of the page; the first release did not pad
 *
 * Each group therefore starts on its own page, so a sync writes no more pages than it must, and none that
 * holds earlier votes. Preallocated zeros may follow the last group.
 *
 * A group is written only after the previous one is synced. An unreadable group that is followed by a readable
 * one was therefore durable once, and is damage. An unreadable last group may be a write that a crash cut short.
 */
export const GROUP_HEADER_BYTES = 32;
const MAGIC = Buffer.from('PHRJ');
const SUM_BYTES = 8;
/** The page size. The system always writes whole pages, however little has changed. */
export const JOURNAL_PAGE_BYTES = 4096;
/**
 * The padding value, which is not a valid record length. Zeros are not used, because they mark a sector that
 * was never written.
 */
const FILLING = 0xffffffff;
/** Disks write sectors of at least this size atomically. An unwritten one reads as zeros in a new file. */
const SECTOR_BYTES = 512;

export interface JournalScan {
  readonly records: Uint8Array[];
  /** Bytes up to the end of the last whole group; anything after is a torn tail. */
  readonly wholeBytes: number;
  readonly groups: number;
}

/**
 * Encodes one group, to be written at `position` in the file.
 * @param sequence 1 for the first group of a file
 */
export function encodeGroup(sequence: number, records: readonly Uint8Array[], position: number): Uint8Array {
  const bytes = records.reduce((sum, record) => sum + 4 + record.byteLength, GROUP_HEADER_BYTES);
  const end = Math.ceil((position + bytes) / JOURNAL_PAGE_BYTES) * JOURNAL_PAGE_BYTES;
  const group = Buffer.allocUnsafe(end - position).fill(0xff);
  const payloadBytes = group.byteLength - GROUP_HEADER_BYTES;
  let offset = GROUP_HEADER_BYTES;
  for (const record of records) {
    offset = group.writeUInt32BE(record.byteLength, offset);
    group.set(record, offset);
    offset += record.byteLength;
  }
  // The sequence is placed just before the payload for now, so that both can be hashed in one call.
  group.writeBigUInt64BE(BigInt(sequence), GROUP_HEADER_BYTES - 8);
  group.write(sum(group.subarray(GROUP_HEADER_BYTES - 8)), 16, 'latin1');
  group.set(MAGIC, 0);
  group.writeBigUInt64BE(BigInt(sequence), 4);
  group.writeUInt32BE(payloadBytes, 12);
  group.write(sum(group.subarray(0, 24)), 24, 'latin1');
  return group;
}

/**
 * Reads a whole journal file.
 * @throws StorageError `journal-corrupt` with fact `offset` when damage cannot be explained by a crash during the last write
 */
export function scanJournal(file: Buffer): JournalScan {
  const records: Uint8Array[] = [];
  let offset = 0;
  let groups = 0;
  while (offset < file.byteLength) {
    const end = groupEnd(file, offset, groups + 1);
    if (end === undefined) {
      if (!isTorn(withoutPreallocation(file), offset, groups + 1))
        throw new StorageError('journal-corrupt', { facts: { offset } });
      break;
    }
    records.push(...splitRecords(file.subarray(offset + GROUP_HEADER_BYTES, end), offset));
    offset = end;
    groups += 1;
  }
  return { records, wholeBytes: offset, groups };
}

/** The end offset of the complete, undamaged group at `offset`, or undefined if there is none. */
function groupEnd(file: Buffer, offset: number, sequence: number): number | undefined {
  if (headerSequence(file, offset) !== sequence) return undefined;
  const end = offset + GROUP_HEADER_BYTES + file.readUInt32BE(offset + 12);
  if (end > file.byteLength) return undefined;
  const expected = payloadSum(
    file.subarray(offset + 4, offset + 12),
    file.subarray(offset + GROUP_HEADER_BYTES, end),
  );
  return expected.equals(file.subarray(offset + 16, offset + 24)) ? end : undefined;
}

/** The sequence in the group header at `offset`; undefined unless the header's checksum is valid. */
function headerSequence(file: Buffer, offset: number): number | undefined {
  if (offset + GROUP_HEADER_BYTES > file.byteLength) return undefined;
  if (!file.subarray(offset, offset + 4).equals(MAGIC)) return undefined;
  if (sum(file.subarray(offset, offset + 24)) !== file.toString('latin1', offset + 24, offset + 32))
    return undefined;
  return Number(file.readBigUInt64BE(offset + 4));
}

/**
 * Whether the unreadable bytes from `offset` on can be a torn last write: bytes are missing at the end, or a
 * sector was never written. A full-length group without a zero sector was damaged later. Truncating it could
 * make the node forget a vote, so it does not count as torn.
 */
function isTorn(file: Buffer, offset: number, sequence: number): boolean {
  if (isFollowed(file, offset, sequence)) return false;
  if (offset + GROUP_HEADER_BYTES > file.byteLength) return true;
  if (headerSequence(file, offset) === sequence) {
    const end = offset + GROUP_HEADER_BYTES + file.readUInt32BE(offset + 12);
    if (end > file.byteLength) return true;
    // A group is one write, so nothing can follow a torn one.
    if (end < file.byteLength) return false;
  }
  return hasZeroSector(file, offset);
}

/**
 * Strips the preallocated zeros after the last written sector, so that they are not mistaken for a torn
 * write.
 */
function withoutPreallocation(file: Buffer): Buffer {
  const written = file.findLastIndex((byte) => byte !== 0) + 1;
  return file.subarray(0, Math.ceil(written / SECTOR_BYTES) * SECTOR_BYTES);
}

function isFollowed(file: Buffer, offset: number, sequence: number): boolean {
  for (let at = file.indexOf(MAGIC, offset + 1); at !== -1; at = file.indexOf(MAGIC, at + 1)) {
    const found = headerSequence(file, at);
    if (found !== undefined && found > sequence) return true;
  }
  return false;
}

function hasZeroSector(file: Buffer, offset: number): boolean {
  for (let at = offset; at < file.byteLength;) {
    const end = Math.min(file.byteLength, (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES);
    if (file.subarray(at, end).every((byte) => byte === 0)) return true;
    at = end;
  }
  return false;
}

function splitRecords(payload: Buffer, groupOffset: number): Uint8Array[] {
  const records: Uint8Array[] = [];
  let offset = 0;
  // If fewer than four bytes remain, they are padding.
  while (offset + 4 <= payload.byteLength && payload.readUInt32BE(offset) !== FILLING) {
    const start = offset + 4;
    const end = start + payload.readUInt32BE(offset);
    if (end > payload.byteLength)
      throw new StorageError('journal-corrupt', { facts: { offset: groupOffset } });
    records.push(new Uint8Array(payload.subarray(start, end)));
    offset = end;
  }
  return records;
}

function payloadSum(sequence: Uint8Array, payload: Uint8Array): Buffer {
  return createHash('sha256').update(sequence).update(payload).digest().subarray(0, SUM_BYTES);
}

/** The checksum as a Latin-1 string. */
function sum(bytes: Uint8Array): string {
  return hash('sha256', bytes, 'binary').slice(0, SUM_BYTES);
}
