/** Documents whose contents are a file of several parts. */
import { toHex } from '#crypto';
import { categoryOf, documentReference, encodeResource, eventMonthOf } from '#client/clinical';
import { ClientError } from '#node/api';
import type { RecordsClient } from '../records-client.ts';
import { resourceRecord } from '../store/resource-record.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { referenceFields, type DocumentDescription } from './documents.ts';
import type { FileUpload, UploadedFile } from './upload.ts';

/** Stores a document as a file in parts. Repeating the call resumes it. */
export async function uploadDocumentFile(
  { keys, files }: Pick<RecordsClient, 'keys' | 'files'>,
  description: DocumentDescription,
  upload: Omit<FileUpload, 'patient' | 'mediaType' | 'describe'>,
  options: CallOptions,
): Promise<UploadedFile> {
  const { patient, contentType: mediaType, labels = [] } = description;
  const describe: FileUpload['describe'] = (place) => {
    const reference = documentReference({ ...referenceFields(description), ...place });
    return resourceRecord(reference, { bytes: encodeResource(reference), author: toHex(keys.id), labels });
  };
  return await files.upload({ ...upload, patient, mediaType, describe }, options);
}

/**
 * Erases the parts of an unfinished upload, given the file's id in hex and the document's date. If another attempt has
 * finished the file, the parts belong to that document and are kept.
 */
export async function discardDocumentFile(
  { files }: Pick<RecordsClient, 'files'>,
  { patient, file, date }: Pick<DocumentDescription, 'patient' | 'date'> & { readonly file: string },
  options: CallOptions,
): Promise<{ parts: number; height: number | null }> {
  const fields = referenceFields({ patient, date, title: '', contentType: '' });
  const reference = documentReference({ ...fields, url: '', size: 0 });
  const place = {
    patient,
    file,
    category: categoryOf(reference),
    month: eventMonthOf(reference, Date.now()),
  };
  try {
    await files.open(place, options);
    return { parts: 0, height: null };
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'not-found') throw error;
  }
  return await files.discard(place, options);
}
