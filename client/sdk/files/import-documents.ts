/** Stores the documents of an import, such as PDFs and DICOM discs, as files. */
import { toHex, webBodies } from '#crypto';
import {
  documentReference,
  encodeResource,
  type DocumentDetails,
  type ImportDocument,
} from '#client/clinical';
import type { PhrClient } from '../client.ts';
import { resourceRecord } from '../records/resource-record.ts';
import { throwIfAborted, type CallOptions } from '../transport/call-options.ts';
import { listAttachedFiles } from './attachments.ts';
import { digestParts, FILE_PART_BYTES, fileIdOf } from './manifest.ts';
import type { FileProgress, UploadedFile } from './upload.ts';

export interface DocumentImport {
  readonly patient: Uint8Array;
  readonly documents: readonly ImportDocument[];
  readonly labels?: readonly string[];
  /** Called for each committed record that holds a file's contents, also of a file that stays unfinished. */
  readonly onPart?: (recordId: Uint8Array) => void;
  readonly onProgress?: (document: ImportDocument, progress: FileProgress) => void;
}

export interface ImportedDocument {
  readonly document: ImportDocument;
  /** Absent if the record already has a file with these contents. */
  readonly stored?: UploadedFile & { readonly details: DocumentDetails };
}

/**
 * Uploads each document that the record does not have yet. A file is recognised by its contents, whatever its name or
 * date, so the same call resumes an interrupted import and a copy of the folder adds nothing.
 * @throws ClientError, RecordsError
 */
export async function* importDocuments(
  client: Pick<PhrClient, 'keys' | 'records' | 'files'>,
  { patient, documents, labels = [], onPart, onProgress }: DocumentImport,
  options: CallOptions = {},
): AsyncGenerator<ImportedDocument> {
  if (documents.length === 0) return;
  const query = { patient, categories: ['document'], keywords: 'type:DocumentReference' };
  const { hits } = await client.records.search(query, options);
  const current = hits.filter(({ amendedBy }) => amendedBy === null);
  const known = new Set(
    listAttachedFiles(await client.records.openAll(current, options)).map(({ file }) => file),
  );
  for (const document of documents) {
    const source = await document.open();
    const digests = await digestParts(source, webBodies.sha256, () => throwIfAborted(options));
    const file = toHex(fileIdOf(source.size, FILE_PART_BYTES, digests));
    if (known.has(file)) {
      yield { document };
      continue;
    }
    const details = await document.describe();
    const { day, contentType } = details;
    const uploaded = await client.files.upload(
      {
        patient,
        source,
        mediaType: contentType,
        resumes: file,
        describe: (place) => {
          const reference = documentReference({
            ...details,
            ...place,
            id: crypto.randomUUID(),
            subject: `Patient/${toHex(patient)}`,
            // Only the day is known, which the period says; FHIR wants an instant besides.
            date: `${day}T12:00:00Z`,
            period: { start: day, end: day },
          });
          const author = toHex(client.keys.id);
          return resourceRecord(reference, { bytes: encodeResource(reference), author, labels });
        },
        ...(onPart && { onPart }),
        onProgress: (progress) => onProgress?.(document, progress),
      },
      options,
    );
    known.add(file);
    yield { document, stored: { ...uploaded, details } };
  }
}
