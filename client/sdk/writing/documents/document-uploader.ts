/** Lets a shared chart's documents take their extracts along. The code for that is loaded only for such an upload. */
import { equalBytes } from '#crypto';
import { listCountKey, readCount } from '#consensus/ledger';
import { isHl7Original, mayHaveSections, toR4, type Resource } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import { parseQueued } from '../../records/marks/own-mark.ts';
import type { QueuedRecord, UploadedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import type { DocumentWriter } from './upload-with-extracts.ts';

const DOCUMENT_KEYWORD = /^type:(?:documentreference|composition|list|binary)$/i;

/** Uploads records that are already filed and marked. */
export async function uploadDocuments(
  writer: DocumentWriter,
  init: UploadInit,
  options: CallOptions,
): Promise<UploadedRecord[]> {
  const { connection, uploader } = writer;
  const { patient, records, keys } = init;
  // A treating colleague has no keys with which to read the other documents.
  if (keys !== undefined || !records.some((record) => documentOf(record)))
    return await uploader.upload(init, options);
  const { get } = await connection.state.read([listCountKey('grants-of', patient)], options);
  if (readCount(get, 'grants-of', patient) === 0) return await uploader.upload(init, options);
  const { uploadWithExtracts } = await import('./upload-with-extracts.ts').catch(throwUnreachable);
  return await uploadWithExtracts(writer, init, options);
}

/** Whether a record can have extracts, or outdate some. A plain letter can only need a notice. */
export function mayChangeExtracts(record: QueuedRecord): boolean {
  const resource = documentOf(record);
  // A correction or an import may replace a document that had sections.
  return (
    resource !== undefined && ((record.amends ?? record.origin) !== undefined || mayHaveSections(resource))
  );
}

function documentOf(record: QueuedRecord): Resource | undefined {
  const { keywords, nonce, amends } = record;
  // The repair that refiles a document goes on to update its extracts.
  const isRefiled = nonce && amends && equalBytes(nonce, amends.recordId);
  if (isRefiled || !keywords.some((keyword) => DOCUMENT_KEYWORD.test(keyword))) return undefined;
  const resource = toR4(parseQueued(record));
  return resource && !isHl7Original(resource) ? resource : undefined;
}
