/** Recognises imported documents by their contents. */
import { toHex, webBodies } from '#crypto';
import type { ImportDocument } from '#client/clinical';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import { listAttachedFiles, type AttachedFile } from '../../records/files/attachments.ts';
import { digestParts, FILE_PART_BYTES, fileIdOf, type FileSource } from '../../records/files/manifest.ts';
import type { LastImport } from './journal.ts';

/** The hex id under which these contents are stored. */
export async function identifyFile(source: FileSource, options: CallOptions): Promise<string> {
  const digests = await digestParts(source, webBodies.sha256, () => throwIfAborted(options));
  return toHex(fileIdOf(source.size, FILE_PART_BYTES, digests));
}

/** The stored files of an import, apart from these documents. */
export async function findOtherDocuments(
  records: ChartRecords,
  { record }: LastImport,
  documents: readonly ImportDocument[],
  options: CallOptions,
): Promise<AttachedFile[]> {
  const known = new Set<string>();
  for (const document of documents) {
    const parts = (await document.earlierParts?.()) ?? [];
    for (const form of [document, ...parts.map(({ earlier }) => earlier)])
      known.add(await identifyFile(await form.open(), options));
  }
  const { hits } = await records.find({ categories: ['document'] }, options);
  const imported = hits.filter(({ recordId }) => record.has(toHex(recordId)));
  return listAttachedFiles(await records.open(imported, options)).filter(({ file }) => !known.has(file));
}
