import { openAttached, type AttachedFiles } from '#client/sdk';
import { bundleOf, EntryLinker, exportEntriesOf, INLINE_BYTES_MAX, type ExportFile } from '#client/clinical';
import { findAndOpenRecords } from '../record/find-and-open.ts';
import type { WorkerContext } from '../rpc/context.ts';
import { ownChartAccess } from '../record/chart-access.ts';

export interface RecordDownload {
  name: string;
  mediaType: string;
  file: Blob;
  records: number;
  /** Attached files whose contents are in it. */
  files: number;
  /** Attached files that are too large for one text, or not there any more: in it by name alone. */
  filesLeft: number;
  isComplete: boolean;
}

/**
 * Everything that is in the record, as one FHIR bundle: each resource byte for byte as it was kept, documents and attached
 * files as Binary.
 */
export async function downloadAll(context: WorkerContext): Promise<RecordDownload> {
  const chart = ownChartAccess(context);
  const { client, patient, options } = chart;
  const { records: all, isComplete } = await findAndOpenRecords(chart, {});
  const attached = await openAttached(client.files, { patient, records: all }, options);
  const files = inlineOf(attached.found);
  const parts: BlobPart[] = [];
  const stored = all.flatMap(exportEntriesOf);
  const linker = new EntryLinker();
  for (const entry of stored) linker.note(entry);
  const entries = [...stored.map((entry) => linker.link(entry)), ...linker.placeholders(), ...files];
  for await (const piece of bundleOf(entries, { timeMs: Date.now() })) parts.push(piece as BlobPart);
  const mediaType = 'application/fhir+json';
  const day = new Date().toISOString().slice(0, 10);
  return {
    name: `health-record-${day}.json`,
    mediaType,
    file: new Blob(parts, { type: mediaType }),
    records: all.length,
    files: files.length,
    filesLeft: attached.found.length - files.length + attached.missing,
    isComplete,
  };
}

/** As many as one text takes, the newest first. */
function inlineOf(found: AttachedFiles['found']): ExportFile[] {
  let bytes = 0;
  return found.flatMap(({ url, stored }) => {
    if (bytes + stored.size > INLINE_BYTES_MAX) return [];
    bytes += stored.size;
    return [{ fullUrl: url, contentType: stored.mediaType, pieces: () => stored.pieces() }];
  });
}
