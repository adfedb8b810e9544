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
  /** Attached files whose contents are in it. */
  files: number;
  /** Attached files that are too large for one text, or not there any more: in it by name alone. */
  filesLeft: number;
  isComplete: boolean;
}

/** The patient's chart as one FHIR Bundle, with her shares and as many of its files as fit. */
export async function downloadAll(context: WorkerContext, whose?: WriteTarget): Promise<RecordDownload> {
  const access = await requireWriteAccess(context, whose?.patient);
  const exported = await chartOf(access).export({}, access.options);
  const attached = await exported.openFiles();
  const files = inlineOf(attached.found);
  const entries = shareConsents(access, Date.now());
  const parts: BlobPart[] = [];
  for await (const piece of exported.stream({ entries, files })) parts.push(piece as BlobPart);
  const mediaType = 'application/fhir+json';
  const day = new Date().toISOString().slice(0, 10);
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

/** As many as one text takes, the newest first. */
function inlineOf(found: AttachedFiles['found']): AttachedFiles['found'] {
  let bytes = 0;
  return found.filter(({ stored }) => {
    if (bytes + stored.size > INLINE_BYTES_MAX) return false;
    bytes += stored.size;
    return true;
  });
}
