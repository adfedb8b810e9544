/** Text and JSON files as editors and shells save them. No error quotes a file, because it may hold a secret. */

/**
 * Decodes UTF-8, or UTF-16 with a byte order mark, which PowerShell 5 writes.
 *
 * @throws SyntaxError for another encoding; its message completes "the file is …"
 */
export function decodeTextFile(bytes: Uint8Array): string {
  try {
    const text = new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes);
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  throw new SyntaxError('in another encoding, and must be saved as UTF-8');
}

/** Replaces what it cannot decode, for a file that may hold notes in any encoding, as PEM does. */
export function decodeTextFileLeniently(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

/** @throws SyntaxError with the cause and its line; its message completes "the file is …" */
export function parseJsonFile(file: Uint8Array | string): unknown {
  const text = (typeof file === 'string' ? file : decodeTextFile(file)).replace(/^\uFEFF+/, '');
  try {
    return JSON.parse(text.trim());
  } catch {
    throw new SyntaxError(`not JSON: ${describeFault(text)}`);
  }
}

function encodingOf(bytes: Uint8Array): string {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  return mark === 0xfffe ? 'utf-16le' : mark === 0xfeff ? 'utf-16be' : 'utf-8';
}

function describeFault(text: string): string {
  if (text.trim() === '') return 'it is empty';
  // Firefox and Safari word their errors differently, so the search below would blame the first character.
  if (!isJsonPrefix('[')) return 'it has a syntax error';
  if (isJsonPrefix(text)) return 'it ends too early';
  // The parser gives no position for some faults, so search for the longest prefix that it accepts.
  let [good, bad] = [0, text.length];
  while (bad - good > 1) {
    const middle = (good + bad) >>> 1;
    if (isJsonPrefix(text.slice(0, middle))) good = middle;
    else bad = middle;
  }
  const [before, character] = [text.slice(0, good), text.charAt(good)];
  if (before.trimEnd().endsWith(',') && ']},'.includes(character))
    return `remove the comma at ${positionAfter(before.trimEnd().slice(0, -1))}`;
  const openEscape = /\\(?:u[\da-f]{0,3})?$/i.exec(before.replaceAll('\\\\', '  '));
  if (openEscape) return `double the backslash at ${positionAfter(before.slice(0, openEscape.index))}`;
  if (['//', '/*', '#'].some((mark) => text.startsWith(mark, good)))
    return `remove the comment at ${positionAfter(before)}`;
  if ("'‘’“”„".includes(character)) return `use straight double quotes at ${positionAfter(before)}`;
  return `unexpected character at ${positionAfter(before)}`;
}

/** Whether more text could make this JSON, judged by V8's messages. */
function isJsonPrefix(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    const message = error instanceof Error ? error.message : '';
    return (
      message.startsWith('Unexpected end') || Number(/at position (\d+)/.exec(message)?.[1]) >= text.length
    );
  }
}

function positionAfter(text: string): string {
  const lines = text.split(/\r\n?|\n/);
  return `line ${lines.length}, column ${(lines.at(-1)?.length ?? 0) + 1}`;
}
