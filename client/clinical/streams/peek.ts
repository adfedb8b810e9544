import { joinBytes, type ByteSource } from './byte-reader.ts';

/** Bytes read from the start of a file; enough to get past the DOCTYPE of a phone's export. */
export const PEEK_BYTES = 64 * 1024;

export interface Peeked {
  readonly head: Uint8Array;
  readonly isWhole: boolean;
  readonly source: AsyncGenerator<Uint8Array>;
}

/** Returns the start of a source, and a stream of the whole source. */
export async function peek(source: ByteSource): Promise<Peeked> {
  const iterator =
    Symbol.asyncIterator in source ? source[Symbol.asyncIterator]() : source[Symbol.iterator]();
  const parts: Uint8Array[] = [];
  let length = 0;
  let isWhole = false;
  while (length < PEEK_BYTES && !isWhole) {
    const next = await iterator.next();
    isWhole = next.done === true;
    if (next.done === true) break;
    parts.push(new Uint8Array(next.value));
    length += next.value.length;
  }
  const head = joinBytes(parts);
  const all = async function* (): AsyncGenerator<Uint8Array> {
    try {
      yield head;
      if (isWhole) return;
      for (let next = await iterator.next(); next.done !== true; next = await iterator.next())
        yield next.value;
    } finally {
      await iterator.return?.();
    }
  };
  return { head: head.subarray(0, PEEK_BYTES), isWhole, source: all() };
}

/** The start of a file, and a way to read all of it. */
export interface PeekedFile extends Omit<Peeked, 'source'> {
  readonly open: () => ByteSource;
}

/** Reads the start of a file and closes it. A small file is not opened again. */
export async function peekFile(open: () => ByteSource): Promise<PeekedFile> {
  const { source, head, isWhole } = await peek(open());
  // Start the generator before closing it, or its `finally` block would not run.
  await source.next();
  await source.return(undefined);
  return { head, isWhole, open: isWhole ? () => [head] : open };
}
