import { MINUTE_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { listAttachedFiles, type OpenedRecord, type StoredFile } from '#client/sdk';
import type { WorkerContext } from '../rpc/context.ts';
import { chartOf } from './chart-access.ts';
import { requireReadAccess, type ChartRef } from './resolve-access.ts';
import { shareTarget } from '../sharing/share-reader.ts';

const RETRY_TIMEOUT_MS = 5 * MINUTE_MS;

/** A file that a record refers to, and the patient or grant through which it is opened. */
export interface FileView {
  /** The file's hex id. */
  file: string;
  title: string;
  mediaType: string;
  bytes: number;
  category: string;
  month: string;
  patient: string;
  /** Empty if the user's own keys open the file. */
  grant: string;
}

/** The files that a document or a report points to. */
export const referencedFiles = (record: OpenedRecord, grant = ''): FileView[] =>
  listAttachedFiles([record]).map(({ file, title, contentType: mediaType, size: bytes, category, month }) => {
    const patient = toHex(record.hit.patient);
    return { file, title: title.trim(), mediaType, bytes, category, month, patient, grant };
  });

export interface SaveFileInput extends FileView {
  /** The chart that shows the file. A preview opens it only if the share does. */
  chartRef?: ChartRef;
  /**
   * The file that the user chose. Without one the bytes are returned as a Blob, which the browser may keep on
   * disk.
   */
  target?: FileSystemFileHandle | undefined;
}

/**
 * Opens a file part by part, verifying each part before it is written. A target gets the whole file or
 * nothing.
 */
export async function saveStoredFile(context: WorkerContext, input: SaveFileInput): Promise<Blob | null> {
  const { client } = context.signedIn();
  const options = { signal: context.signal, patienceMs: RETRY_TIMEOUT_MS };
  const { file, category, month, patient, grant, target, chartRef } = input;
  const chart = chartRef?.preview
    ? chartOf(await requireReadAccess(context, chartRef))
    : client.chart(grant === '' ? { patient: fromHex(patient) } : shareTarget(grant));
  const stored = await chart.openFile({ file, category, month }, options);
  const onPiece = (done: number): void => context.progress({ what: 'file-opened', done, total: stored.size });
  return target === undefined ? await blobOf(stored, onPiece) : await write(stored, target, onPiece);
}

async function blobOf(stored: StoredFile, onPiece: (done: number) => void): Promise<Blob> {
  const parts: Blob[] = [];
  let done = 0;
  for await (const piece of stored.pieces()) {
    // Wrap each part in a Blob at once, so that its bytes leave this worker's memory.
    parts.push(new Blob([piece as BlobPart]));
    done += piece.length;
    onPiece(done);
  }
  // Ignore the media type given by the writer, so that the browser downloads the file instead of displaying
  // it.
  return new Blob(parts, { type: 'application/octet-stream' });
}

async function write(
  stored: StoredFile,
  target: FileSystemFileHandle,
  onPiece: (done: number) => void,
): Promise<null> {
  const writable = await target.createWritable();
  try {
    let done = 0;
    for await (const piece of stored.pieces()) {
      await writable.write(piece as FileSystemWriteChunkType);
      done += piece.length;
      onPiece(done);
    }
    await writable.close();
  } catch (error) {
    await writable.abort().catch(() => undefined);
    throw error;
  }
  return null;
}
