/** Lets a shared chart's documents take their extracts along. The code for that is loaded only for such an upload. */
import { listCountKey, readCount } from '#consensus/ledger';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { UploadedRecord, UploadInit } from '../../records/store/seal-and-upload.ts';
import { documentOf } from './queued-documents.ts';
import type { DocumentWriter } from './upload-with-extracts.ts';

/** Uploads records that are already filed and marked. */
export async function uploadDocuments(
  writer: DocumentWriter,
  init: UploadInit,
  options: CallOptions = {},
): Promise<UploadedRecord[]> {
  const { connection, uploader } = writer;
  const { patient, records } = init;
  if (!records.some((record) => documentOf(record))) return await uploader.upload(init, options);
  const { get } = await connection.state.read([listCountKey('grants-of', patient)], options);
  if (readCount(get, 'grants-of', patient) === 0) return await uploader.upload(init, options);
  const { uploadWithExtracts } = await import('./upload-with-extracts.ts').catch(throwUnreachable);
  return await uploadWithExtracts(writer, init, options);
}
