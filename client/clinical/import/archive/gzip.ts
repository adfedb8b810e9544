import { Gunzip } from 'fflate';
import { concatBytes } from '#crypto';
import { RecordsError } from '../../records-error.ts';
import { readSlices, toDataView } from '../streams/byte-reader.ts';
import { Crc32 } from './crc32.ts';
import type { ByteSource } from '../import-item.ts';

/** CRC-32 and length. */
const TRAILER_BYTES = 8;
/** fflate reports the end of a member after the next member's header, so that much is kept of earlier slices. */
const HEADER_BYTES_MAX = 4096;

/**
 * The contents of a gzip file (RFC 1952) with any number of members. A checksum follows its data, so nothing is verified
 * until the generator ends.
 * @throws RecordsError `file-damaged`
 */
export async function* gunzip(source: ByteSource): AsyncGenerator<Uint8Array> {
  const parts: Uint8Array[] = [];
  let checksum = new Crc32();
  let recent: Uint8Array = new Uint8Array(0);
  let position = 0;
  const endMember = (end: number): void => {
    const trailer = toDataView(recent);
    const at = recent.length - (position - end) - TRAILER_BYTES;
    if (!checksum.matches(trailer.getUint32(at, true), trailer.getUint32(at + 4, true)))
      throw new RecordsError('file-damaged');
    checksum = new Crc32();
  };
  const inflater = new Gunzip((data) => {
    checksum.add(data);
    parts.push(data);
  });
  inflater.onmember = endMember;
  const push = (slice: Uint8Array, isLast: boolean): Uint8Array[] => {
    recent = concatBytes(recent.subarray(-HEADER_BYTES_MAX - TRAILER_BYTES), slice);
    position += slice.length;
    try {
      inflater.push(slice, isLast);
      if (isLast) endMember(position);
    } catch {
      throw new RecordsError('file-damaged');
    }
    return parts.splice(0);
  };
  for await (const slice of readSlices(source)) yield* push(slice, false);
  yield* push(new Uint8Array(0), true);
}
