import { joinBytes, type ByteCounter, type ByteSource } from './byte-reader.ts';
import { withoutBom } from '../json-bytes.ts';

const NEWLINE = 0x0a;

/** One line without its terminator. `bytes` is null if the line exceeded the limit and was discarded. */
export interface ByteLine {
  readonly line: number;
  readonly bytes: Uint8Array | null;
}

/** Reads lines in bounded memory. Lines end in LF or CRLF, and may begin with the byte order mark of a joined file. */
export async function* readByteLines(
  source: ByteSource,
  counter: ByteCounter,
  bytesMax: number,
): AsyncGenerator<ByteLine> {
  let parts: Uint8Array[] = [];
  let held = 0;
  let line = 1;
  const finish = (): ByteLine => {
    const done: ByteLine = { line, bytes: held > bytesMax ? null : join(parts) };
    parts = [];
    held = 0;
    line += 1;
    return done;
  };
  for await (const chunk of source) {
    counter.bytesRead += chunk.length;
    let from = 0;
    for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, from)) {
      held += at - from;
      if (held <= bytesMax) parts.push(chunk.subarray(from, at));
      yield finish();
      from = at + 1;
    }
    held += chunk.length - from;
    // Bytes over the limit are counted but not kept.
    if (held > bytesMax) parts = [];
    else if (from < chunk.length) parts.push(new Uint8Array(chunk.subarray(from)));
  }
  if (held > 0) yield finish();
}

function join(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = withoutBom(joinBytes(parts));
  return bytes.at(-1) === 0x0d ? bytes.subarray(0, -1) : bytes;
}
