/** Text and JSON files as editors and shells save them. No error quotes a file, because it may hold a secret. */

/** A decoder that throws on bytes that are invalid in its encoding. A byte order mark in `head` overrules `label`. */
export const strictDecoder = (head: Uint8Array, label = 'utf-8'): TextDecoder =>
  new TextDecoder(markedEncoding(head) ?? label, { fatal: true });

/** The encoding that a byte order mark of UTF-16 names. */
export function markedEncoding(head: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  const mark = ((head[0] ?? 0) << 8) | (head[1] ?? 0);
  return mark === 0xfffe ? 'utf-16le' : mark === 0xfeff ? 'utf-16be' : undefined;
}

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which PowerShell 5 writes.
 *
 * @throws SyntaxError for another encoding; its message completes "the file is …"
 */
export function decodeTextFile(bytes: Uint8Array): string {
  try {
    const text = strictDecoder(bytes).decode(bytes);
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  throw new SyntaxError('in another encoding, and must be saved as UTF-8');
}

/** Replaces what it cannot decode, for a file that may hold notes in any encoding, as PEM does. */
export function decodeTextFileLeniently(bytes: Uint8Array): string {
  return new TextDecoder(markedEncoding(bytes)).decode(bytes);
}

/** @throws SyntaxError with the fault's place, if the parser gives one; its message completes "the file is …" */
export function parseJsonFile(file: Uint8Array | string): unknown {
  const text = (typeof file === 'string' ? file : decodeTextFile(file)).replace(/^\uFEFF+/, '');
  const json = text.trim();
  if (json === '') throw new SyntaxError('not JSON: it is empty');
  let offset: string | undefined;
  try {
    return JSON.parse(json);
  } catch (error) {
    offset = /at position (\d+)(?: \(line \d+ column \d+\))?$/.exec(String(error))?.[1];
  }
  if (offset === undefined) throw new SyntaxError('not JSON');
  const lines = text.slice(0, text.indexOf(json) + Number(offset)).split(/\r\n?|\n/);
  throw new SyntaxError(`not JSON: see line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`);
}
