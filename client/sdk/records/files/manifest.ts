import {
  CryptoError,
  decode,
  DOMAIN,
  encodeUserData,
  equalBytes,
  expectBytes,
  expectInteger,
  expectList,
  expectMap,
  expectText,
  hash,
  prf,
  toHex,
  uint32,
  uint64,
  type Compartment,
} from '#crypto';
import { ClientError } from '#node/api';
import { CONTENT_BYTES_MAX } from '../store/content.ts';

/**
 * File bytes per part. With its overhead a part is 15 MiB, which needs no Padmé padding and fills exactly 16
 * blocks.
 */
export const FILE_PART_BYTES = 15 * 1024 * 1024 - 8 * 1024;
/** The size of the largest file: one byte less than 2 GiB, which is FHIR's limit. */
export const FILE_BYTES_MAX = 2 ** 31 - 1;
export const MEDIA_TYPE_LENGTH_MAX = 128;
const PARTS_MAX = 4096;
const MANIFEST_BYTES_MAX = PARTS_MAX * 96;

export const FILE_MANIFEST_TYPE = 'application/vnd.phr-mesh.file';
export const FILE_PART_TYPE = 'application/vnd.phr-mesh.file-part';

/** Bytes that can be read more than once, such as a Blob or a local file. */
export interface FileSource {
  readonly size: number;
  /** Exactly the bytes from `start` up to `end`. */
  read(start: number, end: number): Promise<Uint8Array>;
}

/** Wraps a Blob or a File for `files.upload`. */
export const blobSource = (blob: Blob): FileSource => ({
  size: blob.size,
  read: async (start, end) => {
    try {
      return new Uint8Array(await blob.slice(start, end).arrayBuffer());
    } catch (cause) {
      // A browser refuses to read a file that was changed or removed after it was chosen.
      throw new ClientError('file-changed', {}, { cause });
    }
  },
});

/** A file's manifest: the records that hold its parts, in order, and the SHA-256 of each part. */
export interface FileManifest {
  readonly mediaType: string;
  readonly size: number;
  readonly partBytes: number;
  readonly parts: readonly { readonly record: Uint8Array; readonly digest: Uint8Array }[];
}

/** The 32-byte id of a file's contents: H(file, u64 size, u32 part bytes, SHA-256 of every part). */
export function fileIdOf(size: number, partBytes: number, digests: readonly Uint8Array[]): Uint8Array {
  return hash(DOMAIN.file, uint64(size), uint32(partBytes), ...digests);
}

/**
 * Computes the SHA-256 of every part, which identifies the file before it is sealed.
 * @throws ClientError `file-changed`
 */
export async function digestParts(
  source: FileSource,
  sha256: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>,
  beforePart: () => void,
): Promise<Uint8Array[]> {
  const digests: Uint8Array[] = [];
  for (let start = 0; start < source.size; start += FILE_PART_BYTES) {
    beforePart();
    const end = Math.min(source.size, start + FILE_PART_BYTES);
    const bytes = await source.read(start, end);
    if (bytes.length !== end - start) throw new ClientError('file-changed');
    digests.push(await sha256(bytes));
  }
  return digests;
}

/** Reserved part numbers for the two records of a file that are not parts. */
export const MANIFEST_INDEX = 0xffff_ffff;
export const REFERENCE_INDEX = 0xffff_fffe;
/** The maximum number of nonces tried for a part. The next one is tried when a nonce's record was erased. */
export const PART_ATTEMPTS_MAX = 16;

/**
 * The nonce of a part: PRF(ix, file id, u32 part number, u32 attempt). Anybody with the patient's seeds
 * derives the same nonce for the same file on any device. A writer can therefore find the parts that it has
 * already anchored, and an unfinished upload needs no stored state. `attempt` is increased if the earlier
 * record was erased.
 */
export function partNonceOf(
  { ix }: Pick<Compartment, 'ix'>,
  file: Uint8Array,
  partNumber: number,
  attempt: number,
): Uint8Array {
  return prf(DOMAIN.filePart, ix, file, uint32(partNumber), uint32(attempt));
}

const URL_PREFIX = 'urn:phr-mesh:file:';

/** The URL by which a resource refers to one of its patient's files. */
export const fileUrlOf = (file: Uint8Array): string => URL_PREFIX + toHex(file);

/** The hex id of the file that a URL refers to, or undefined if it is not a file URL. */
export function fileInUrl(url: string): string | undefined {
  const file = url.startsWith(URL_PREFIX) ? url.slice(URL_PREFIX.length) : '';
  return /^[0-9a-f]{64}$/.test(file) ? file : undefined;
}

export const partKeyword = (file: Uint8Array): string => `file:${toHex(file)}`;
/** Marks the Binary of a small upload. Its tag outlasts an erasure, so that an import can leave the file out. */
export const inlineKeyword = (file: string): string => `file-inline:${file}`;
export const manifestKeyword = (file: Uint8Array): string => `file-manifest:${toHex(file)}`;

export const encodeManifest = (manifest: FileManifest): Uint8Array =>
  encodeUserData({ version: 1, ...manifest });

/** @throws ClientError `record-invalid` if the manifest is malformed or belongs to another file */
export function decodeManifest(bytes: Uint8Array, file: Uint8Array): FileManifest {
  try {
    const map = expectMap(
      decode(bytes, MANIFEST_BYTES_MAX),
      ['version', 'mediaType', 'size', 'partBytes', 'parts'],
      'manifest',
    );
    expectInteger(map.version, 1, 1, 'version');
    const size = expectInteger(map.size, 1, FILE_BYTES_MAX, 'size');
    const partBytes = expectInteger(map.partBytes, 1, CONTENT_BYTES_MAX, 'partBytes');
    const count = Math.ceil(size / partBytes);
    if (count > PARTS_MAX) throw new CryptoError('encoding', 'parts');
    const parts = expectList(map.parts, count, count, 'parts').map((value) => {
      const part = expectMap(value, ['record', 'digest'], 'part');
      return {
        record: expectBytes(part.record, 32, 'record'),
        digest: expectBytes(part.digest, 32, 'digest'),
      };
    });
    const digests = parts.map(({ digest }) => digest);
    if (!equalBytes(fileIdOf(size, partBytes, digests), file))
      throw new CryptoError('encoding', 'another file');
    return {
      mediaType: expectText(map.mediaType, MEDIA_TYPE_LENGTH_MAX, 'mediaType'),
      size,
      partBytes,
      parts,
    };
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'manifest of a file' }, { cause });
  }
}
