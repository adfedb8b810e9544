import { calendarDay } from '#base';
import { shareConsents, type AttachedFiles } from '#client/sdk';
import { INLINE_BYTES_MAX } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';

export interface RecordDownload {
  name: string;
  mediaType: string;
  file: Blob;
  records: number;
  /** The number of attached files whose contents are included. */
  files: number;
  /**
   * The number of attached files that are included only by name, because they are too large or no longer
   * available.
   */
  filesLeft: number;
  isComplete: boolean;
}

/** The patient's chart as one FHIR Bundle, with the shares and as many files as fit, or else as a patient summary. */
export async function downloadAll(
  context: WorkerContext,
  whose?: WriteTarget & { isSummary?: boolean },
): Promise<RecordDownload> {
  const access = await requireWriteAccess(context, whose?.patient);
  const exported = await chartOf(access).export({}, access.options);
  const mediaType = 'application/fhir+json';
  const day = calendarDay(Date.now());
  if (whose?.isSummary) {
    const { bytes, complete: isComplete } = await exported.summary();
    const file = new Blob([bytes as BlobPart], { type: mediaType });
    return {
      name: `patient-summary-${day}.json`,
      mediaType,
      file,
      records: exported.count,
      files: 0,
      filesLeft: 0,
      isComplete,
    };
  }
  const attached = await exported.openFiles();
  const files = inlineOf(attached.found);
  const entries = shareConsents(access, Date.now());
  const parts: BlobPart[] = [];
  for await (const piece of exported.stream({ entries, files })) parts.push(piece as BlobPart);
  return {
    name: `health-record-${day}.json`,
    mediaType,
    file: new Blob(parts, { type: mediaType }),
    records: exported.count,
    files: files.length,
    filesLeft: attached.found.length - files.length + attached.missing,
    isComplete: exported.complete,
  };
}

/** As many files as fit into one JSON text, newest first. */
function inlineOf(found: AttachedFiles['found']): AttachedFiles['found'] {
  let bytes = 0;
  return found.filter(({ stored }) => {
    if (bytes + stored.size > INLINE_BYTES_MAX) return false;
    bytes += stored.size;
    return true;
  });
}
