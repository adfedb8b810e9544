import { setImmediate } from 'node:timers/promises';
import type { AttachedFiles, ChartExport, StoredFile } from '#client/sdk';
import { INLINE_BYTES_MAX, type ExportEntry } from '#client/clinical';
import { UsageError } from '../../command.ts';
import type { ExportRun } from './run.ts';
import { TAR_END, tarHeader, tarPadding } from './tar.ts';

const EXTENSIONS: Readonly<Record<string, string>> = {
  'application/dicom': '.dcm',
  'application/pdf': '.pdf',
  'image/jpeg': '.jpg',
  'image/png': '.png',
  'image/tiff': '.tiff',
  'text/plain': '.txt',
  'video/mp4': '.mp4',
};

export interface AttachmentCounts {
  readonly files: number;
  readonly fileBytes: number;
  /** The number of files that a record refers to but that were erased or never fully uploaded. */
  readonly filesMissing: number;
}

const countsOf = ({ found, bytes, missing }: AttachedFiles): AttachmentCounts => ({
  files: found.length,
  fileBytes: bytes,
  filesMissing: missing,
});

/**
 * Writes one FHIR bundle with each file as a Binary, under the URL that the record uses for it.
 * @throws UsageError if the files are too large for one JSON document
 */
export async function writeBundleWithAttachments(
  run: ExportRun,
  exported: ChartExport,
  entries: AsyncIterable<ExportEntry>,
): Promise<AttachmentCounts> {
  const attached = await exported.openFiles();
  if (attached.bytes > INLINE_BYTES_MAX) {
    const megabytes = Math.ceil(attached.bytes / 1e6);
    throw new UsageError(
      `the attached files have ${megabytes} MB, too much for one JSON file: use --format archive`,
    );
  }
  const files = attached.found.map((one) => ({
    ...one,
    stored: { ...one.stored, pieces: () => attachmentChunks(run, one) },
  }));
  for await (const part of exported.stream({ entries, files })) run.write(part);
  return countsOf(attached);
}

/**
 * Writes a tar archive with the bundle and the original files, holding only a few parts of a file in memory.
 */
export async function writeTarArchive(
  run: ExportRun,
  exported: ChartExport,
  entries: AsyncIterable<ExportEntry>,
): Promise<AttachmentCounts> {
  const { timeMs } = run;
  let size = 0;
  const header = (): Uint8Array => tarHeader({ path: 'bundle.json', size, timeMs });
  run.write(header());
  for await (const part of exported.stream({ entries })) {
    run.write(part);
    size += part.length;
  }
  // Rewrite the bundle's tar header, now that its size is known.
  run.write(header(), 0);
  const attached = await exported.openFiles();
  run.write(tarPadding(size));
  for (const { file, stored } of attached.found) {
    const path = `files/${file}${EXTENSIONS[stored.mediaType] ?? ''}`;
    run.write(tarHeader({ path, size: stored.size, timeMs }));
    for await (const piece of attachmentChunks(run, { file, stored })) run.write(piece);
    run.write(tarPadding(stored.size));
  }
  run.write(TAR_END);
  return countsOf(attached);
}

/** Streams an attached file: first the bytes that an earlier run saved, then the rest. */
async function* attachmentChunks(
  { spool, options }: ExportRun,
  { file, stored }: { readonly file: string; readonly stored: StoredFile },
): AsyncGenerator<Uint8Array> {
  let from = 0;
  const name = (): string => `file/${file}/${from}`;
  for (let piece = spool.get(name()); piece !== undefined; piece = spool.get(name())) {
    from += piece.length;
    yield piece;
    await setImmediate();
    options.signal?.throwIfAborted();
  }
  for await (const piece of stored.pieces({ from })) {
    spool.put([[name(), piece]]);
    from += piece.length;
    yield piece;
  }
}
