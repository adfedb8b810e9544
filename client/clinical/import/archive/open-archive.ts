import { RecordsError } from '../../records-error.ts';
import { ByteReader, readSlices, type ByteCounter } from '../streams/byte-reader.ts';
import { detectFormat } from '../detect-format.ts';
import { parseFile, type OpenRecordsOptions } from '../parse-file.ts';
import { WarningCounter, type ByteSource, type ParsedItem } from '../import-item.ts';
import { peek } from '../streams/peek.ts';
import { StepSourceByDay } from '../table/step-deduplication.ts';
import { unzip, verifyZip, type ZipEntry } from './zip.ts';

/** Metadata files of macOS and Windows. */
const SYSTEM_FILES = /(?:^|\/)(?:\._|__MACOSX\/|\.DS_Store$|desktop\.ini$|Thumbs\.db$)/i;
/** Pictures, routes on a map, and the export's own copy of itself in another form. */
const UNREAD = /\.(?:gpx|fit|tcx|jpe?g|png|heic|pdf|html?|css|js|db|txt|md)$|export_cda\.xml$/i;

const isSkipped = ({ name }: ZipEntry): boolean => name.endsWith('/') || SYSTEM_FILES.test(name);
const isRead = (entry: ZipEntry): boolean =>
  entry.isSupported && !isSkipped(entry) && !UNREAD.test(entry.name);

/**
 * Verifies an archive, such as the one that a phone makes of its health data, and returns everything that is read here
 * in its files. Each item names its file.
 * @throws RecordsError `file-damaged`; while the items are read, `breaks-off` after those of all other files
 */
export async function openArchive(
  open: () => ByteSource,
  options: OpenRecordsOptions,
  counter: ByteCounter,
): Promise<AsyncGenerator<ParsedItem>> {
  const entries = await verifyZip(open, isRead);
  return parseArchiveEntries(
    open,
    entries.filter((entry) => !isSkipped(entry)),
    options,
    counter,
  );
}

async function* counted(source: ByteSource, counter: ByteCounter): AsyncGenerator<Uint8Array> {
  for await (const slice of readSlices(source)) {
    counter.bytesRead += slice.length;
    yield slice;
  }
}

async function* parseArchiveEntries(
  open: () => ByteSource,
  entries: readonly ZipEntry[],
  options: OpenRecordsOptions,
  counter: ByteCounter,
): AsyncGenerator<ParsedItem> {
  const warnings = new WarningCounter();
  const together = { stepDays: new StepSourceByDay(), ...options };
  const reader = new ByteReader(counted(open(), counter));
  let failure: RecordsError | undefined;
  try {
    for (const entry of entries) {
      const { name } = entry;
      if (!isRead(entry)) {
        warnings.add('file-unknown', 1, { column: name.replace(/^(?:[^/]*\/)?([^/]+)\/.*$/, '$1') });
        continue;
      }
      try {
        const file = await peek(unzip(reader, entry));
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
  } finally {
    await reader.close();
  }
  yield* warnings.take();
  if (failure) throw failure;
}
