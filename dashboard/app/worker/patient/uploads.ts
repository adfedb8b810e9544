import { calendarDay, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { canBeInline, discardDocumentFile, type FileProgress } from '#client/sdk';
import type { TextCoverage } from '#client/clinical';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf, ownChartAccess } from '../record/chart-access.ts';
import { requireWriteAccess, type WriteTarget } from '../record/resolve-access.ts';
import type { WriteResult } from '../record/write-records.ts';

/**
 * How long an upload waits for the node. After that it stops, keeping its stored parts, and the user can
 * resume it.
 */
const RETRY_TIMEOUT_MS = 15 * MINUTE_MS;

export interface DocumentInput extends WriteTarget {
  /** An id chosen by the page, for use with `setUploadPaused`. It is also the submission key. */
  upload: string;
  file: File;
  title: string;
  date: string;
  /** The hex id of the file whose upload is resumed. A different file is refused. */
  resumes?: string;
}

export interface UploadResult extends WriteResult {
  /** For a PDF: how much of its text is searchable. */
  text?: TextCoverage;
}

/** The paused uploads, by the id that the page gave them. */
const paused = new Map<string, PromiseWithResolvers<void>>();

/** Pauses or resumes an upload. Parts already in transit still arrive. */
export function setUploadPaused(
  _context: WorkerContext,
  { upload, isPaused }: { upload: string; isPaused: boolean },
): void {
  if (isPaused) {
    if (!paused.has(upload)) paused.set(upload, Promise.withResolvers<void>());
    return;
  }
  paused.get(upload)?.resolve();
  paused.delete(upload);
}

/** The form asks only for a day, and gives it as noon UTC. */
const dayOf = (date: string): string => date.slice(0, 10);

/** Stores a document. Sending the same file again resumes its upload. */
export async function uploadDocument(
  context: WorkerContext,
  { patient, upload, file, title, date, resumes }: DocumentInput,
): Promise<UploadResult> {
  const access = await requireWriteAccess(context, patient);
  const { signal } = context;
  // A pause must not delay stopping or locking.
  const unpause = (): void => setUploadPaused(context, { upload, isPaused: false });
  signal.addEventListener('abort', unpause, { once: true });
  try {
    const added = await chartOf(access).addDocument(file, {
      // The form fills in both from the file.
      ...(title !== file.name && { title }),
      ...(dayOf(date) !== calendarDay(file.lastModified) && { date: dayOf(date) }),
      defaults: { title, date: dayOf(date) },
      key: upload,
      ...(resumes !== undefined && { resumes }),
      gate: async () => await paused.get(upload)?.promise,
      onProgress: (progress) => context.progress(stepOf(progress)),
      signal,
      // Retry only multipart uploads, because only they can show that they are waiting for the node.
      ...(!canBeInline(file.type, file.size) && { patienceMs: RETRY_TIMEOUT_MS }),
    });
    const { recordId, height, text } = added;
    return { id: toHex(recordId), height, ...(text && { text }) };
  } finally {
    signal.removeEventListener('abort', unpause);
    unpause();
  }
}

/** Erases the stored parts of an unfinished upload. The height is null if there were none. */
export async function eraseUnfinishedUpload(
  context: WorkerContext,
  { file, date }: { file: string; date: string },
): Promise<{ parts: number; height: number | null }> {
  const { client, patient, options } = ownChartAccess(context);
  return await discardDocumentFile(client, { patient, file, date: dayOf(date) }, options);
}

const stepOf = ({ phase, file, stored, size, holders, institutions }: FileProgress) => ({
  what: `file-${phase}`,
  done: stored,
  total: size,
  ...(file === null ? {} : { file }),
  ...(holders === null ? {} : { holders, institutions }),
});
