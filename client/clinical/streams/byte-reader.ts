import { RecordsError } from '../records-error.ts';

/** Progress through a file: a parser adds to it, and each import item reports it. */
export interface ByteCounter {
  bytesRead: number;
}

/**
 * Reads a whole source into memory. The counter must start at zero.
 *
 * @throws RecordsError `too-large`
 */
export async function readAllBytes(
  source: ByteSource,
  counter: ByteCounter,
  bytesMax: number,
): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  for await (const part of source) {
    counter.bytesRead += part.length;
    if (counter.bytesRead > bytesMax) throw new RecordsError('too-large', { bytesMax });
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
