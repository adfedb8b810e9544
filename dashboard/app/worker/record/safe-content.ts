/** Decides which attachments and which parts of a resource's source are safe to display. */

import type { JsonObject } from '#client/clinical';

/** An attachment of a record, with a type from our allowlist. */
export interface AttachmentView {
  mediaType: string;
  title: string;
  bytes: Uint8Array;
}

/** Types that can be displayed without running anything, so no HTML, SVG or XML. */
const SHOWN_TYPES = new Set([
  'application/pdf',
  'image/png',
  'image/jpeg',
  'image/gif',
  'image/webp',
  'text/plain',
]);
/** Longer base64 values are omitted as unreadable. */
const DATA_SHOWN_MAX = 200;

export const isDisplayableType = (mediaType: string): boolean => SHOWN_TYPES.has(mediaType);

/** A resource as indented text, without its untrusted narratives and long base64 values. */
export function resourceSourceText(resource: JsonObject): string {
  const replace = (member: string, value: unknown): unknown => {
    if (member === 'div') return undefined;
    const isLong = member === 'data' && typeof value === 'string' && value.length > DATA_SHOWN_MAX;
    return isLong ? `${value.slice(0, 40)}…` : value;
  };
  return JSON.stringify(resource, replace, 2);
}

/**
 * Decodes a base64 attachment, converting text to UTF-8. Null if its type is not allowed or it is not base64.
 */
export function decodeAttachment(
  contentType: string | undefined,
  base64: string,
  title: string,
): AttachmentView | null {
  const [type = '', ...parameters] = (contentType ?? '').split(';').map((part) => part.trim().toLowerCase());
  if (!isDisplayableType(type)) return null;
  try {
    const bytes = Uint8Array.from(atob(base64), (char) => char.codePointAt(0) ?? 0);
    const charset = parameters
      .find((one) => one.startsWith('charset='))
      ?.slice(8)
      .replaceAll('"', '');
    return { mediaType: type, title, bytes: type === 'text/plain' ? inUtf8(bytes, charset) : bytes };
  } catch {
    return null;
  }
}

function inUtf8(bytes: Uint8Array, charset = 'utf-8'): Uint8Array {
  try {
    return new TextEncoder().encode(new TextDecoder(charset).decode(bytes));
  } catch {
    // The character set is not supported, so return the bytes unchanged.
    return bytes;
  }
}
