import { textOf } from '../resource.ts';

/**
 * Decodes an attached text file with the character set of its media type. The default is UTF-8, falling back
 * to the Windows encoding, because a garbled `µg` could be read as g or mg.
 */
export function attachedText(contentType: unknown, data: unknown): string {
  const type = textOf(contentType) ?? '';
  const base64 = textOf(data)?.replaceAll(/\s/g, '') ?? '';
  if (!/^text\/(plain|markdown|csv|html|xml)|^application\/(xhtml|xml)/i.test(type) || base64 === '')
    return '';
  const charset = /charset\s*=\s*"?([\w-]+)/i.exec(type)?.[1];
  try {
    const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
    return decoded(bytes, charset);
  } catch {
    // Invalid base64 or an unknown character set. The file itself is still available.
    return '';
  }
}

function decoded(bytes: Uint8Array, charset: string | undefined): string {
  if (charset !== undefined) return new TextDecoder(charset).decode(bytes);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    return new TextDecoder('windows-1252').decode(bytes);
  }
}
