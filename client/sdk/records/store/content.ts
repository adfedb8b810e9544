import {
  concatBytes,
  CryptoError,
  decode,
  encode,
  encodeUserData,
  expectInteger,
  expectList,
  expectMap,
  expectText,
} from '#crypto';
import type { Origin } from '#client/clinical';
import { ClientError } from '#node/api';
import { appendOrigin, splitOrigin } from './stored-origin.ts';
import { encodeCborHead } from './cbor-head.ts';

/** The decrypted body of a record. */
export interface RecordContent {
  /** Media type of `resource`. */
  readonly mediaType: string;
  /** Exactly the bytes that the writer was given, except that a prescription by staff and the copy of an undone merge are tagged when they are opened. */
  readonly resource: Uint8Array;
  /**
   * The keywords, each with its position in the writer's lane, so that a reader can detect a gap (SCHEME 6).
   */
  readonly keywords: readonly { readonly keyword: string; readonly n: number }[];
  /** The source of an imported resource. Records of earlier releases have none. */
  readonly origin?: Origin;
  /** The stored `origin.copy`, before it is verified. @internal */
  readonly claim?: unknown;
}

/** A reader holds a whole record in memory, so larger files are stored in parts; see `Files`. */
export const CONTENT_BYTES_MAX = 64 * 1024 * 1024;
const KEYWORDS_MAX = 64;
/** The size limit for everything except the resource. */
const FRAME_BYTES_MAX = 64 * 1024;
/**
 * Minimum size at which a resource is returned as a view of the content. A smaller one is copied into its own
 * buffer.
 */
const VIEW_BYTES_MIN = 1024 * 1024;
const EMPTY_BYTES = 0x40;
const BYTE_STRING = 2;

/**
 * Encodes a record's content canonically, in pieces, so that the resource itself is not copied.
 *
 * @throws ClientError `input-invalid` above CONTENT_BYTES_MAX.
 */
export function encodeContentPieces({ mediaType, resource, keywords, origin }: RecordContent): Uint8Array[] {
  const entries = origin === undefined ? keywords : appendOrigin(keywords, origin, KEYWORDS_MAX);
  const skeleton = encodeUserData({
    version: 1,
    mediaType,
    resource: new Uint8Array(0),
    keywords: entries.map(({ keyword, n }) => [keyword, n]),
  });
  // Keys are sorted by length and then by bytes, so only the media type follows the resource.
  const behind = skeleton.length - encode('mediaType').length - encodeUserData(mediaType).length;
  const pieces = [
    skeleton.subarray(0, behind - 1),
    encodeCborHead(BYTE_STRING, resource.length),
    resource,
    skeleton.subarray(behind),
  ];
  if (pieces.reduce((sum, { length }) => sum + length, 0) > CONTENT_BYTES_MAX)
    throw new ClientError('input-invalid', { what: 'resource too large' });
  return pieces;
}

/** @throws ClientError `record-invalid` if the decrypted bytes are not a valid content */
export function decodeContent(bytes: Uint8Array): RecordContent {
  try {
    if (bytes.length > CONTENT_BYTES_MAX) throw new CryptoError('encoding', 'content');
    const { head, start, end } = locateResource(bytes);
    // Decode the framing strictly, and skip the resource, which may have many megabytes.
    const skeleton = concatBytes(bytes.subarray(0, head), Uint8Array.of(EMPTY_BYTES), bytes.subarray(end));
    const map = expectMap(
      decode(skeleton, FRAME_BYTES_MAX),
      ['version', 'mediaType', 'resource', 'keywords'],
      'content',
    );
    expectInteger(map.version, 1, 1, 'version');
    return {
      mediaType: expectText(map.mediaType, 128, 'mediaType'),
      resource: end - start < VIEW_BYTES_MIN ? bytes.slice(start, end) : bytes.subarray(start, end),
      ...splitOrigin(
        expectList(map.keywords, 0, KEYWORDS_MAX, 'keywords').map((value) => {
          const [keyword, n] = expectList(value, 2, 2, 'keyword');
          return {
            keyword: expectText(keyword, 256, 'keyword'),
            n: expectInteger(n, 0, Number.MAX_SAFE_INTEGER, 'n'),
          };
        }),
      ),
    };
  } catch (cause) {
    throw new ClientError('record-invalid', { what: 'content' }, { cause });
  }
}

/** Finds the offsets of the resource's CBOR head, start and end. @throws CryptoError `encoding` */
function locateResource(bytes: Uint8Array): { head: number; start: number; end: number } {
  const reader = new CborHeadReader(bytes);
  reader.next(5);
  reader.skip(reader.next(3));
  reader.next(0);
  reader.skip(reader.next(3));
  for (let left = reader.next(4); left > 0; left -= 1) {
    reader.next(4);
    reader.skip(reader.next(3));
    reader.next(0);
  }
  reader.skip(reader.next(3));
  const head = reader.at;
  const length = reader.next(BYTE_STRING);
  const start = reader.at;
  const canonical = encodeCborHead(BYTE_STRING, length).length;
  if (start - head !== canonical || start + length > bytes.length)
    throw new CryptoError('encoding', 'resource');
  return { head, start, end: start + length };
}

/**
 * Walks the heads of CBOR items. The strict decoder checks later that they are correct and in their shortest
 * form.
 */
class CborHeadReader {
  readonly #view: DataView;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  skip(length: number): void {
    this.at += length;
  }

  /**
   * Returns the argument of the next head, which must have this major type. Throws beyond the end of the
   * input.
   */
  next(major: number): number {
    const view = this.#view;
    if (this.at >= Math.min(view.byteLength, FRAME_BYTES_MAX)) throw new CryptoError('encoding', 'content');
    const first = view.getUint8(this.at);
    const size = [1, 2, 4, 8][(first & 31) - 24] ?? 0;
    if (first >> 5 !== major || (first & 31) > 27 || this.at + 1 + size > view.byteLength)
      throw new CryptoError('encoding', 'content');
    const at = this.at + 1;
    this.at = at + size;
    if (size === 0) return first & 31;
    if (size === 1) return view.getUint8(at);
    if (size === 2) return view.getUint16(at);
    return size === 4 ? view.getUint32(at) : Number(view.getBigUint64(at));
  }
}
