import { calendarDay } from '#base';
import { shareConsents, type AttachedFiles } from '#client/sdk';
import { CATEGORIES, INLINE_BYTES_MAX, PERIOD_ALL } from '#client/clinical';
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
  whose?: WriteTarget & { isSummary?: boolean; months?: readonly string[] | undefined },
): Promise<RecordDownload> {
  const access = await requireWriteAccess(context, whose?.patient);
  const months = whose?.isSummary ? undefined : whose?.months;
  // A period's entries refer to undated ones, such as the Patient. The emergency summary is undated too, but quotes all years.
  const categories = CATEGORIES.filter((name) => name !== 'emergency');
  const exported = await chartOf(access).export(
    months ? { categories, months: [...months, PERIOD_ALL] } : {},
    access.options,
  );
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
  const shares = months ? {} : { entries: shareConsents(access, Date.now()) };
  const parts: BlobPart[] = [];
  for await (const piece of exported.stream({ ...shares, files })) parts.push(piece as BlobPart);
  return {
    name: `health-record-${months ? `${months[0]}-to-${months.at(-1)}` : day}.json`,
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
