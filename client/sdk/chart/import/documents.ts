/** Recognises imported documents by their contents. */
import { fromHex, toHex, utf8, webBodies } from '#crypto';
import {
  at,
  binaryContents,
  objectsOf,
  PERIOD_ALL,
  type ImportDocument,
  type StoredForm,
} from '#client/clinical';
import { throwIfAborted, type CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { CopyFinder } from '../../reading/entries/copy-finder.ts';
import { listAttachedFiles, type AttachedFile } from '../../records/files/attachments.ts';
import {
  digestParts,
  FILE_PART_BYTES,
  fileIdOf,
  inlineKeyword,
  manifestKeyword,
  type FileSource,
} from '../../records/files/manifest.ts';
import type { RecordsClient } from '../../records/records-client.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import type { LastImport } from './journal.ts';

/** Names the empty record that the erasure of a file leaves, if the file had come inside a FHIR resource. */
export const fileMarkerOf = (file: string): StoredForm => ({
  resource: utf8(inlineKeyword(file)),
  category: 'document',
  month: PERIOD_ALL,
  isMarker: true,
});

export async function hasFileMarker(
  { records }: Pick<RecordsClient, 'records'>,
  { patient, file }: { readonly patient: Uint8Array; readonly file: string },
  options: CallOptions,
): Promise<boolean> {
  const marker = fileMarkerOf(file);
  const probe = { ...marker, keywords: [], originals: [marker] };
  return (await records.withoutAnchored({ patient, records: [probe] }, options)).anchored > 0;
}

/** The hex id under which these contents are stored. */
export async function identifyFile(source: FileSource, options: CallOptions): Promise<string> {
  const digests = await digestParts(source, webBodies.sha256, () => throwIfAborted(options));
  return toHex(fileIdOf(source.size, FILE_PART_BYTES, digests));
}

/**
 * The hex ids of a stored document's contents. A small upload is kept in a Binary, which is opened only if it has one
 * of these sizes.
 */
export async function identifyStored(
  finder: CopyFinder,
  record: OpenedRecord,
  sizes: ReadonlySet<unknown>,
  options: CallOptions,
): Promise<string[]> {
  const files = listAttachedFiles([record]).map(({ file }) => file);
  const [first] = files;
  // An undo erases a file's contents, but leaves a corrected version of its entry.
  if (first !== undefined && record.hit.previous !== null) {
    const manifests = await finder.find({ keywords: [manifestKeyword(fromHex(first))] });
    if (manifests.length === 0) return [];
  }
  const contents = objectsOf(parseRecordResource(record)?.['content']);
  if (files.length > 0 || !contents.some((one) => sizes.has(at(one, 'attachment', 'size')))) return files;
  const ids = new Set((await finder.files([record])).map(({ id }) => toHex(id)));
  const binaries = ids.size === 0 ? [] : await finder.find({ keywords: ['type:Binary'], isByPeople: true });
  const hits = binaries.filter((hit) => ids.has(toHex(hit.recordId)) && !isReplaced(hit));
  for (const binary of await finder.open(hits, { isCached: false })) {
    const source = binaryContents(parseRecordResource(binary));
    if (source) files.push(await identifyFile(source, options));
  }
  return files;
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
  return listAttachedFiles(await records.openReadable(imported, options)).filter(
    ({ file }) => !known.has(file),
  );
}
