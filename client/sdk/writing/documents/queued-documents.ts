/** Recognises the documents among the records of an upload. */
import { equalBytes } from '#crypto';
import { isHl7Original, toR4, type Resource } from '#client/clinical';
import { parseQueued } from '../../records/marks/own-mark.ts';
import type { QueuedRecord } from '../../records/store/seal-and-upload.ts';

const DOCUMENT_KEYWORD = /^type:(?:documentreference|composition|list|binary)$/i;

export function documentOf(record: QueuedRecord): Resource | undefined {
  const { keywords, nonce, amends } = record;
  // The repair that refiles a document goes on to update its extracts.
  const isRefiled = record.category !== 'emergency' && nonce && amends && equalBytes(nonce, amends.recordId);
  if (isRefiled || !keywords.some((keyword) => DOCUMENT_KEYWORD.test(keyword))) return undefined;
  const resource = toR4(parseQueued(record));
  return resource && !isHl7Original(resource) ? resource : undefined;
}
