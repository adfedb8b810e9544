/** Decides which attachments and which parts of a resource's source are safe to display. */

import { attachedLetter, fileText, readCda, textOf, type JsonObject, type Letter } from '#client/clinical';

export interface AttachmentView {
  /** A type from our allowlist, or else one that browsers only download. */
  mediaType: string;
  /** The type that its sender named. It only chooses the name of the download. */
  sentType: string;
  title: string;
  /** The file as it was sent. */
  bytes: Uint8Array;
  /** The content of a text file. */
  text?: string;
  letter?: Letter;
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

/** A resource as indented text, without its untrusted narratives and long base64 values. */
export function resourceSourceText(resource: JsonObject): string {
  const replace = (member: string, value: unknown): unknown => {
    if (member === 'div') return undefined;
    const isLong = member === 'data' && typeof value === 'string' && value.length > DATA_SHOWN_MAX;
    return isLong ? `${value.slice(0, 40)}…` : value;
  };
  return JSON.stringify(resource, replace, 2);
}

export function fileView(contentType: string, bytes: Uint8Array, title: string): AttachmentView {
  const sentType = contentType.replace(/;.*/s, '').trim().toLowerCase();
  return {
    mediaType: SHOWN_TYPES.has(sentType) ? sentType : 'application/octet-stream',
    sentType,
    title,
    bytes,
    ...(/^text\/(?:plain|markdown|csv)$/.test(sentType) && { text: fileText(contentType, bytes) }),
  };
}

/** Decodes an attachment or a Binary, after the file that it wraps if it is a CDA document. Empty if it is not base64. */
export function decodeAttachment(file: JsonObject, title: string): AttachmentView[] {
  const letter = attachedLetter(file);
  const wrapped = letter && readCda(file)?.file;
  return [
    ...(wrapped ? decodeFile(wrapped, title) : []),
    ...decodeFile(file, title).map((view) => ({ ...view, ...(letter && { letter }) })),
  ];
}

function decodeFile({ contentType, data }: JsonObject, title: string): AttachmentView[] {
  try {
    const bytes = Uint8Array.from(atob(textOf(data) ?? ''), (char) => char.codePointAt(0) ?? 0);
    return bytes.length === 0 ? [] : [fileView(textOf(contentType) ?? '', bytes, title)];
  } catch {
    return [];
  }
}
