import type { CID } from 'multiformats/cid';
import type { Bodies, ChunkCipher } from '../backend/backend.ts';
import { release } from '../bytes.ts';
import { CryptoError } from '../crypto-error.ts';
import { decode, encode } from '../encoding.ts';
import { linkOf, linkOfDigest, matchesDigest, matchesLink } from '../link.ts';
import { expectLink, expectList } from '../shape.ts';
import {
  blockCount,
  blockLength,
  BODY_BLOCK_BYTES_MAX,
  BODY_BYTES_MAX,
  CHUNK_BYTES,
  CHUNK_TAG_BYTES,
  chunkCount,
  isBodyLength,
  padmeLength,
  SEALED_CHUNK_BYTES,
} from './body-layout.ts';
import { webBodies } from './chunk-cipher.ts';

export interface BodyBlock {
  readonly cid: CID;
  readonly bytes: Uint8Array;
}

export interface SealedBody {
  readonly bodyCid: CID;
  readonly bodyLength: number;
}

/** Marks the end of the plaintext. Zeros follow, up to the Padme length (ISO/IEC 7816-4). */
const PADDING_MARKER = 0x80;
const ZEROS = new Uint8Array(CHUNK_BYTES);

/** How a body is streamed. */
export interface BodyOptions {
  /**
   * If true, memory is reused, so that a body of any size produces no garbage. A sealed block is then valid
   * only until `put` resolves, and an opened piece until the next one is requested. Default: false.
   */
  readonly reuse?: boolean;
}

/** Yields the plaintext, the marker and the padding zeros in pieces of any size, and flags the last piece. */
async function* paddedPieces(source: AsyncIterable<Uint8Array>): AsyncGenerator<[Uint8Array, boolean]> {
  let length = 0;
  for await (const piece of source) {
    length += piece.length;
    if (length >= BODY_BYTES_MAX) throw new CryptoError('too-large', 'record body');
    if (piece.length > 0) yield [piece, false];
  }
  let missing = padmeLength(length + 1) - (length + 1);
  yield [Uint8Array.of(PADDING_MARKER), missing === 0];
  while (missing > 0) {
    const zeros = ZEROS.subarray(0, Math.min(missing, ZEROS.length));
    missing -= zeros.length;
    yield [zeros, missing === 0];
  }
}

/**
 * Regroups pieces of any size into 64 KiB chunks, and flags the last. A chunk is valid only until the next is
 * requested, which is safe because a cipher consumes or copies it during the call.
 */
async function* chunks(source: AsyncIterable<Uint8Array>): AsyncGenerator<[Uint8Array, boolean]> {
  const chunk = new Uint8Array(CHUNK_BYTES);
  let filled = 0;
  for await (const [piece, isLastPiece] of paddedPieces(source)) {
    let taken = 0;
    while (taken < piece.length) {
      const part = piece.subarray(taken, taken + CHUNK_BYTES - filled);
      taken += part.length;
      const isLast = isLastPiece && taken === piece.length;
      if (part.length === CHUNK_BYTES) {
        // A whole chunk needs no copy.
        yield [part, isLast];
        continue;
      }
      chunk.set(part, filled);
      filled += part.length;
      if (filled < CHUNK_BYTES && !isLast) continue;
      yield [chunk.subarray(0, filled), isLast];
      filled = 0;
    }
  }
}

/** Allocates memory for blocks: a new array each time, or with `reuse` two arrays in alternation. */
function blockMemory(reuse: boolean): (isLastChunk: boolean, length: number) => Uint8Array {
  const two: Uint8Array[] = [];
  let turn = 0;
  return (isLastChunk, length) => {
    if (isLastChunk) return new Uint8Array(length);
    if (!reuse) return new Uint8Array(BODY_BLOCK_BYTES_MAX);
    turn = 1 - turn;
    return (two[turn] ??= new Uint8Array(BODY_BLOCK_BYTES_MAX));
  };
}

/**
 * Seals a body as a stream. Each block goes to `put` once it is full and the previous one has been accepted,
 * so at most two blocks are in memory. A single block is the body itself (raw); several become a dag-cbor
 * list of raw links. Each piece of the source is consumed before the next is requested. Throws
 * CryptoError('too-large') above 1 GiB, and whatever `put` throws.
 */
export async function sealBody(
  dek: Uint8Array,
  source: AsyncIterable<Uint8Array>,
  put: (block: BodyBlock) => Promise<void>,
  bodies: Bodies = webBodies,
  { reuse = false }: BodyOptions = {},
): Promise<SealedBody> {
  const cipher = await bodies.chunkCipher(dek);
  const memory = blockMemory(reuse);
  const leaves: CID[] = [];
  let block: Uint8Array = new Uint8Array(0);
  let [filled, bodyLength, index] = [0, 0, 0];
  // The chunks of a block are sealed concurrently, because Web Crypto works on other threads.
  let sealing: Promise<unknown>[] = [];
  // One block is hashed and passed to `put` while the next one is sealed.
  let handing: Promise<void> = Promise.resolve();
  const hand = async (
    full: Uint8Array,
    length: number,
    sealed: readonly Promise<unknown>[],
  ): Promise<void> => {
    await Promise.all(sealed);
    // Copy a short last block, so that a caller who keeps it does not retain the unused memory too.
    const bytes = reuse ? full.subarray(0, length) : length === full.length ? full : full.slice(0, length);
    const cid = linkOfDigest('raw', await bodies.sha256(bytes));
    leaves.push(cid);
    await put({ cid, bytes });
  };
  try {
    for await (const [chunk, isLast] of chunks(source)) {
      const length = chunk.length + CHUNK_TAG_BYTES;
      if (filled === 0) block = memory(isLast, length);
      const target = block.subarray(filled, filled + length);
      const sealed = cipher.seal(chunk, index++, isLast, target);
      if (sealed instanceof Promise) sealing.push(sealed);
      filled += length;
      if (filled < BODY_BLOCK_BYTES_MAX && !isLast) continue;
      bodyLength += filled;
      if (bodyLength > BODY_BYTES_MAX) throw new CryptoError('too-large', 'record body');
      await handing;
      handing = hand(block, filled, sealing);
      handing.catch(() => undefined);
      sealing = [];
      filled = 0;
    }
    await handing;
  } finally {
    // After any failure, wait for the pending work to end before the error reaches the caller.
    await Promise.allSettled([...sealing, handing]);
  }
  const [only, second] = leaves;
  if (only !== undefined && second === undefined) return { bodyCid: only, bodyLength };
  const bytes = encode(leaves);
  const cid = linkOf('dag-cbor', bytes);
  await put({ cid, bytes });
  return { bodyCid: cid, bodyLength };
}

/**
 * The raw blocks of a body, in order (SCHEME 4): the root itself if it is raw, or else the root block's
 * links. Each block has at most 983,280 bytes. A holder stores the root and these blocks. Throws
 * CryptoError('encoding').
 */
export function bodyLeaves(bodyCid: CID, root: Uint8Array, bodyLength: number): readonly CID[] {
  if (!isBodyLength(bodyLength)) throw new CryptoError('encoding', 'body length');
  const count = blockCount(bodyLength);
  if (!matchesLink(bodyCid, root)) throw new CryptoError('encoding', 'body root');
  if (count === 1) return [expectLink(bodyCid, 'body', 'raw')];
  expectLink(bodyCid, 'body', 'dag-cbor');
  return expectList(decode(root, 64 * (count + 1)), count, count, 'body').map((cid) =>
    expectLink(cid, 'body block', 'raw'),
  );
}

type FetchBlock = (cid: CID) => Promise<Uint8Array>;

async function* sealedBlocks(
  bodyCid: CID,
  bodyLength: number,
  fetch: FetchBlock,
  bodies: Bodies,
): AsyncGenerator<Uint8Array> {
  const root = await fetch(bodyCid);
  const isOne = isBodyLength(bodyLength) && blockCount(bodyLength) === 1;
  const leaves = isOne ? [expectLink(bodyCid, 'body', 'raw')] : bodyLeaves(bodyCid, root, bodyLength);
  for (const [index, cid] of leaves.entries()) {
    const block = isOne ? root : await fetch(cid);
    const matches = matchesDigest(cid, await bodies.sha256(block));
    if (!matches || block.length !== blockLength(bodyLength, index)) throw new CryptoError('open-failed');
    yield block;
  }
}

/**
 * Opens the chunks of a block. `first` is the index of its first chunk, and `last` that of the body's last
 * chunk.
 */
function* openChunks(
  cipher: ChunkCipher,
  block: Uint8Array,
  first: number,
  last: number,
): Generator<Uint8Array | Promise<Uint8Array>> {
  for (let offset = 0, index = first; offset < block.length; offset += SEALED_CHUNK_BYTES, index++) {
    yield cipher.open(block.subarray(offset, offset + SEALED_CHUNK_BYTES), index, index === last);
  }
}

/**
 * Yields all chunks in order. A synchronous cipher opens each on demand. An asynchronous one opens a whole
 * block concurrently, and starts on the next block while this one's chunks are consumed.
 */
async function* openedChunks(
  cipher: ChunkCipher,
  blocks: AsyncIterable<Uint8Array>,
  last: number,
): AsyncGenerator<Uint8Array> {
  let index = 0;
  let opening: Promise<readonly Uint8Array[]> = Promise.resolve([]);
  for await (const block of blocks) {
    const outside: Promise<Uint8Array>[] = [];
    for (const chunk of openChunks(cipher, block, index, last)) {
      index++;
      if (chunk instanceof Promise) outside.push(chunk);
      else yield chunk;
    }
    const ready = opening;
    opening = Promise.all(outside);
    // Avoids an unhandled rejection if the consumer stops before this block is done.
    opening.catch(() => undefined);
    yield* await ready;
  }
  yield* await opening;
}

/**
 * Opens a body chunk by chunk. Every yielded piece is authenticated at its position, and the stream ends only
 * after the authenticated last chunk. Errors from `fetch` are passed on; the caller reports all others as
 * 'open-failed'. Padding is never yielded: zeros are counted instead of buffered. The cipher consumes each
 * block before the next is fetched.
 */
export async function* openBody(
  dek: Uint8Array,
  body: SealedBody,
  fetch: FetchBlock,
  bodies: Bodies = webBodies,
  { reuse = false }: BodyOptions = {},
): AsyncGenerator<Uint8Array> {
  const cipher = await bodies.chunkCipher(dek);
  const last = chunkCount(body.bodyLength) - 1;
  const unpad = createUnpadder();
  const blocks = sealedBlocks(body.bodyCid, body.bodyLength, fetch, bodies);
  for await (const chunk of openedChunks(cipher, blocks, last)) {
    yield* unpad.push(chunk);
    if (reuse) release(chunk);
  }
  unpad.end();
}

/** Strips the padding. It holds back a possible marker and the zeros after it, as a flag and a count. */
function createUnpadder() {
  let marked = false;
  let zeros = 0;
  let total = 0;
  return {
    *push(chunk: Uint8Array): Generator<Uint8Array> {
      total += chunk.length;
      let end = chunk.length;
      while (end > 0 && chunk[end - 1] === 0) end--;
      if (end === 0) {
        zeros += chunk.length;
        return;
      }
      if (marked) yield Uint8Array.of(PADDING_MARKER);
      while (zeros > 0) {
        const held = ZEROS.slice(0, Math.min(zeros, ZEROS.length));
        zeros -= held.length;
        yield held;
      }
      marked = chunk[end - 1] === PADDING_MARKER;
      if (marked) yield chunk.subarray(0, end - 1);
      else yield chunk.subarray(0, end);
      zeros = chunk.length - end;
    },
    /** Throws unless the stream ended with a marker and the correct number of zeros for its length. */
    end(): void {
      if (!marked || padmeLength(total - zeros) !== total) throw new CryptoError('open-failed');
    },
  };
}
