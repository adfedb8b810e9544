import { openAttached, type AttachedFiles } from '#client/sdk';
import { bundleOf, INLINE_BYTES_MAX, type ExportEntry, type ExportFile } from '#client/clinical';
import { UsageError } from '../../command.ts';
import { attachmentChunks, type ExportedRecord } from './records.ts';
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
  /** Files that a record names and that are not there any more: erased, or never finished. */
  readonly filesMissing: number;
}

type Entries = AsyncIterable<ExportEntry> | Iterable<ExportEntry>;
/** The records that name files, once the entries have been gone through. */
type AttachmentRecords = () => readonly ExportedRecord[];

const countsOf = ({ found, bytes, missing }: AttachedFiles): AttachmentCounts => ({
  files: found.length,
  fileBytes: bytes,
  filesMissing: missing,
});

/**
 * One FHIR bundle with the contents of files as Binary, whose full URL is the URL by which a record names its file.
 * @throws UsageError when the files are too large for one JSON text
 */
export async function writeBundleWithAttachments(
  run: ExportRun,
  entries: Entries,
  naming: AttachmentRecords,
): Promise<AttachmentCounts> {
  const { client, patient, options } = run;
  let counts: AttachmentCounts = { files: 0, fileBytes: 0, filesMissing: 0 };
  async function* all(): AsyncGenerator<ExportEntry | ExportFile> {
    yield* entries;
    const attached = await openAttached(client.files, { patient, records: naming() }, options);
    counts = countsOf(attached);
    if (counts.fileBytes > INLINE_BYTES_MAX) {
      const megabytes = Math.ceil(counts.fileBytes / 1e6);
      throw new UsageError(
        `the attached files have ${megabytes} MB, too much for one JSON file: use --format archive`,
      );
    }
    for (const one of attached.found)
      yield { fullUrl: one.url, contentType: one.stored.mediaType, pieces: () => attachmentChunks(run, one) };
  }
  for await (const part of bundleOf(all(), { timeMs: run.timeMs })) run.write(part);
  return counts;
}

/** A tar archive with the bundle, and each file as it is; a few parts of a file in memory at most. */
export async function writeTarArchive(
  run: ExportRun,
  entries: Entries,
  naming: AttachmentRecords,
): Promise<AttachmentCounts> {
  const { client, patient, options, timeMs } = run;
  let size = 0;
  const header = (): Uint8Array => tarHeader({ path: 'bundle.json', size, timeMs });
  run.write(header());
  for await (const part of bundleOf(entries, { timeMs })) {
    run.write(part);
    size += part.length;
  }
  // Its size is known only now.
  run.write(header(), 0);
  const attached = await openAttached(client.files, { patient, records: naming() }, options);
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
