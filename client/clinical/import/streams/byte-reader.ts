import { concatBytes } from '#crypto';
import { RecordsError } from '../../records-error.ts';
import type { ByteSource } from '../import-item.ts';

/** Most that is decompressed at a time: a slice can grow a thousandfold. */
export const SLICE_BYTES = 16 * 1024;

/** A source in slices that are safe to decompress. */
export async function* readSlices(source: ByteSource): AsyncGenerator<Uint8Array, void> {
  for await (const chunk of source)
    for (let at = 0; at < chunk.length; at += SLICE_BYTES) yield chunk.subarray(at, at + SLICE_BYTES);
}

/** For little-endian fields. Reading beyond the end throws a RangeError. */
export const toDataView = (bytes: Uint8Array): DataView =>
  new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Reads ranges of a stream, front to back. A range that is behind it or beyond the end is `file-damaged`. */
export class ByteReader {
  readonly #slices: AsyncGenerator<Uint8Array, void>;
  #slice: Uint8Array = new Uint8Array(0);
  #position = 0;

  constructor(source: ByteSource) {
    this.#slices = readSlices(source);
  }

  get position(): number {
    return this.#position;
  }

  async *slices(length: number): AsyncGenerator<Uint8Array> {
    if (length < 0) throw new RecordsError('file-damaged');
    for (const end = this.#position + length; this.#position < end;) {
      if (this.#slice.length === 0) {
        const next = await this.#slices.next();
        if (next.done === true) throw new RecordsError('file-damaged');
        this.#slice = next.value;
      }
      const taken = this.#slice.subarray(0, end - this.#position);
      this.#slice = this.#slice.subarray(taken.length);
      this.#position += taken.length;
      yield taken;
    }
  }

  async bytes(length: number): Promise<Uint8Array> {
    let bytes: Uint8Array = new Uint8Array(0);
    for await (const slice of this.slices(length)) bytes = concatBytes(bytes, slice);
    return bytes;
  }

  async skipTo(position: number): Promise<void> {
    for await (const _ of this.slices(position - this.#position));
  }

  async close(): Promise<void> {
    await this.#slices.return();
  }
}

/** Progress through a file: a parser adds to it, and each import item reports it. */
export interface ByteCounter {
  bytesRead: number;
}

/** A whole source in memory. The counter must start at zero. @throws RecordsError `too-large` */
export async function readAllBytes(
  source: ByteSource,
  counter: ByteCounter,
  bytesMax: number,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for await (const part of source) {
    counter.bytesRead += part.length;
    if (counter.bytesRead > bytesMax) throw new RecordsError('too-large', { bytesMax });
    parts.push(part.slice());
  }
  return joinBytes(parts);
}

/** Like `concatBytes`, for lists that may be too long to pass as arguments. */
export function joinBytes(parts: readonly Uint8Array[]): Uint8Array {
  const joined = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let at = 0;
  for (const part of parts) {
    joined.set(part, at);
    at += part.length;
  }
  return joined;
}
