import type { ByteSource } from '../import-item.ts';
import { joinBytes, type ByteCounter } from './byte-reader.ts';

/** What is decoded at a time. Always cut at the same places, so that the result does not depend on the pieces that come. */
const BLOCK_BYTES = 64 * 1024;

/** The bytes of a source in blocks of one size, the last one shorter. */
export async function* readFixedBlocks(
  source: ByteSource,
  counter: ByteCounter,
  size = BLOCK_BYTES,
): AsyncGenerator<Uint8Array> {
  let block = new Uint8Array(size);
  let held = 0;
  for await (const chunk of source) {
    for (let at = 0; at < chunk.length;) {
      const part = chunk.subarray(at, at + size - held);
      block.set(part, held);
      held += part.length;
      at += part.length;
      counter.bytesRead += part.length;
      if (held < size) continue;
      yield block;
      block = new Uint8Array(size);
      held = 0;
    }
  }
  if (held > 0) yield block.subarray(0, held);
}

/** By its mark, or by the empty halves of its plain letters, which no other text has. */
export function detectUtf16(head: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if (head[0] === 0xff && head[1] === 0xfe) return 'utf-16le';
  if (head[0] === 0xfe && head[1] === 0xff) return 'utf-16be';
  const sample = head.subarray(0, 256);
  const empty = (odd: number): number =>
    sample.reduce((sum, byte, i) => sum + (byte === 0 && i % 2 === odd ? 1 : 0), 0);
  const [even, odd] = [empty(0), empty(1)];
  if (odd > sample.length / 4 && even === 0) return 'utf-16le';
  return even > sample.length / 4 && odd === 0 ? 'utf-16be' : undefined;
}

/** Where the last character of a block of UTF-8 begins, if its other bytes come with the next block. */
function endOfWhole(bytes: Uint8Array): number {
  for (let i = bytes.length - 1; i >= Math.max(0, bytes.length - 4); i -= 1) {
    const byte = bytes[i] ?? 0;
    if (byte < 0x80) return bytes.length;
    if (byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
    return bytes.length - i < length ? i : bytes.length;
  }
  return bytes.length;
}

/** In these Excel writes "CSV", by the language of Windows. The first is that of most. */
const BY_LANGUAGE = [
  'windows-1252',
  'windows-1250',
  'windows-1251',
  'windows-1254',
  'windows-1256',
  'shift_jis',
  'gbk',
  'euc-kr',
];

/** What XML says of itself at its head, if the platform knows it; what is UTF-8 nevertheless never asks. */
function declaredIn(head: Uint8Array): string | undefined {
  const start = new TextDecoder('windows-1252').decode(head.subarray(0, 200));
  const [, label = ''] = /^\s*<\?xml[^>]*\bencoding\s*=\s*["']([^"']+)/.exec(start) ?? [];
  try {
    const { encoding } = new TextDecoder(label);
    return encoding.startsWith('utf') ? undefined : encoding;
  } catch {
    return undefined;
  }
}

/** The encoding under which most of a text is known. */
const guessEncoding = (bytes: Uint8Array, knownIn: (text: string) => number): string =>
  BY_LANGUAGE.map((encoding) => ({
    encoding,
    score: knownIn(new TextDecoder(encoding).decode(bytes)),
  })).toSorted((a, b) => b.score - a.score)[0]?.encoding ?? 'windows-1252';

/**
 * Text in whatever encoding programs save it: UTF-8 and UTF-16, by mark or by content, and those of Windows, from the first
 * block on that is no UTF-8.
 * @param knownIn how much of a text is known, where its words tell the language
 */
export async function* decodeTextStream(
  source: ByteSource,
  counter: ByteCounter,
  knownIn: (text: string) => number = () => 0,
): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined;
  let rest: Uint8Array = new Uint8Array(0);
  let isFirst = true;
  let declared: string | undefined;
  for await (const block of readFixedBlocks(source, counter)) {
    if (isFirst) {
      const encoding = detectUtf16(block);
      if (encoding !== undefined) decoder = new TextDecoder(encoding);
      declared = declaredIn(block);
    }
    isFirst = false;
    if (decoder) {
      yield decoder.decode(block, { stream: true });
      continue;
    }
    const bytes = joinBytes([rest, block]);
    const end = endOfWhole(bytes);
    rest = bytes.slice(end);
    try {
      yield stripBom(
        new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes.subarray(0, end)),
      );
    } catch {
      decoder = new TextDecoder(declared ?? guessEncoding(bytes, knownIn));
      rest = new Uint8Array(0);
      yield decoder.decode(bytes, { stream: true });
    }
  }
  if (decoder) yield decoder.decode();
  else if (rest.length > 0) yield new TextDecoder(declared ?? 'windows-1252').decode(rest);
}

/** A mark at the head of the file; files that were joined have it in the middle as well. */
const stripBom = (text: string): string => text.replaceAll('\uFEFF', '');
