import { RecordsError } from '../records-error.ts';

/** Progress through a file. */
export interface ByteCounter {
  bytesRead: number;
}

export const SLICE_BYTES = 16 * 1024;

/** Cuts a source's chunks into small slices, without copying them. */
export async function* readSlices(source: ByteSource): AsyncGenerator<Uint8Array> {
  for await (const chunk of source)
    for (let at = 0; at < chunk.length; at += SLICE_BYTES) yield chunk.subarray(at, at + SLICE_BYTES);
}

/** Reads a whole source into memory. @throws RecordsError `too-large` */
export async function readAllBytes(source: ByteSource, bytesMax: number): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  let length = 0;
  for await (const part of source) {
    length += part.length;
    if (length > bytesMax) throw new RecordsError('too-large', { bytesMax });
    parts.push(new Uint8Array(part));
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

/** The bytes of a file in chunks of any size: a browser's `File.stream()`, a Node stream or an array. */
export type ByteSource = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
