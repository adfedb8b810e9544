import { RecordsError } from '../../records-error.ts';
import type { ByteCounter } from '../streams/byte-reader.ts';
import { detectFormat } from '../detect-format.ts';
import { parseFile, type OpenRecordsOptions } from '../parse-file.ts';
import { WarningCounter, type ByteSource, type ParsedItem } from '../import-item.ts';
import { peek } from '../streams/peek.ts';
import { StepSourceByDay } from '../table/step-deduplication.ts';
import type { SeekableFile } from '../streams/seekable-file.ts';
import { listZip, verifyMember, type ZipMember } from './zip.ts';

/** Metadata files of macOS and Windows. */
const SYSTEM_FILES = /(?:^|\/)(?:\._|__MACOSX\/|\.DS_Store$|desktop\.ini$|Thumbs\.db$)/i;
/** Pictures, routes on a map, and the export's own copy of itself in another form. */
const UNREAD = /\.(?:gpx|fit|tcx|jpe?g|png|heic|pdf|html?|css|js|db|txt|md)$|export_cda\.xml$/i;

const isSkipped = ({ name }: ZipMember): boolean => name.endsWith('/') || SYSTEM_FILES.test(name);
const isRead = (entry: ZipMember): boolean =>
  entry.isSupported && !isSkipped(entry) && !UNREAD.test(entry.name);

/**
 * Verifies an archive, such as the one that a phone makes of its health data, and returns everything that is read here
 * in its files. Each item names its file.
 * @throws RecordsError `file-damaged`; while the items are read, `breaks-off` after those of all other files
 */
export async function openArchive(
  file: SeekableFile,
  options: OpenRecordsOptions,
  counter: ByteCounter,
): Promise<AsyncGenerator<ParsedItem>> {
  const entries = (await listZip(file)).filter((entry) => !isSkipped(entry));
  for (const entry of entries) if (isRead(entry)) await verifyMember(entry);
  return parseArchiveEntries(file.size, entries, options, counter);
}

async function* parseArchiveEntries(
  size: number,
  entries: readonly ZipMember[],
  options: OpenRecordsOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const warnings = new WarningCounter();
  const together = { stepDays: new StepSourceByDay(), ...options };
  const total = entries.filter(isRead).reduce((sum, entry) => sum + entry.size, 0);
  let unpacked = 0;
  const counted = async function* (source: ByteSource): AsyncGenerator<Uint8Array> {
    for await (const chunk of source) {
      unpacked += chunk.length;
      counter.bytesRead = Math.floor((unpacked / Math.max(1, total)) * size);
      yield chunk;
    }
  };
  let failure: RecordsError | undefined;
  for (const entry of entries) {
    const { name } = entry;
    if (!isRead(entry)) {
      warnings.add('file-unknown', 1, { column: name.replace(/^(?:[^/]*\/)?([^/]+)\/.*$/, '$1') });
      continue;
    }
    try {
      const file = await peek(counted(entry.open()));
      const kind = detectFormat(file.head, file.isWhole, name);
      if (kind === 'zip' || kind === 'gzip') warnings.add('file-unknown', 1, { column: name });
      else
        for await (const item of parseFile(kind, file, { ...together, name }, { bytesRead: 0 }))
          yield { ...item, part: name };
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      // The other files may be whole. They are stored, which `file-damaged` would deny.
      if (error.code === 'breaks-off') failure ??= error;
      else if (error.code === 'file-damaged') failure ??= new RecordsError('breaks-off');
      else warnings.add('file-unknown', 1, { column: name });
    }
  }
  yield* warnings.take();
  if (failure) throw failure;
}
