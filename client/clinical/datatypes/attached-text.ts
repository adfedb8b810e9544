import { textOf } from '../resource.ts';

const BYTE_ORDER_MARKS = { 'utf-8': 'ï»¿', 'utf-16le': 'ÿþ', 'utf-16be': 'þÿ' };

/** Decodes an attached text file; '' for any other file. */
export function attachedText(contentType: unknown, data: unknown): string {
  const type = textOf(contentType) ?? '';
  const base64 = textOf(data)?.replaceAll(/\s/g, '') ?? '';
  if (!/^text\/(plain|markdown|csv|html|xml)|^application\/(xhtml|xml)/i.test(type) || base64 === '')
    return '';
  try {
    return fileText(
      type,
      Uint8Array.from(atob(base64), (char) => char.charCodeAt(0)),
    );
  } catch {
    // Invalid base64.
    return '';
  }
}

/**
 * Decodes a text with the first character set that fits: that of its byte order mark or media type, UTF-8, or
 * the one that the file declares. The last resort is the Windows encoding, because a garbled
 * `µg` could be read as g or mg.
 */
export function fileText(contentType: string, bytes: Uint8Array): string {
  const windows = new TextDecoder('windows-1252');
  const start = windows.decode(bytes.subarray(0, 1024));
  const named = (text: string): string | undefined =>
    /(?:charset|encoding)\s*=\s*["']?([\w-]+)/i.exec(text)?.[1];
  const marked = Object.entries(BYTE_ORDER_MARKS).find(([, mark]) => start.startsWith(mark))?.[0];
  for (const [charset, fatal] of [
    [marked ?? named(contentType), false],
    ['utf-8', true],
    [named(start), true],
  ] as const) {
    try {
      if (charset === undefined || /ascii$/i.test(charset)) continue;
      const decoder = new TextDecoder(charset, { fatal });
      // A declaration that is legible in single bytes is not in UTF-16.
      if (fatal && decoder.encoding.startsWith('utf-16')) continue;
      const text = decoder.decode(bytes);
      // A label of UTF-8 is wrong if it decodes nothing beyond ASCII.
      if (fatal || !/^utf-?8$/i.test(charset) || marked !== undefined || /[\u0080-\uFFFC]/.test(text))
        return text;
    } catch {
      // The character set is unknown, or is not this file's.
    }
  }
  return windows.decode(bytes);
}
