/** Zip archives, read by their central directory with zip.js. Every member is checked against its CRC-32 and size. */
import {
  configure,
  Reader,
  WARNING_MISMATCHED_LOCAL_FILE_HEADER_COMPRESSION_METHOD,
  WARNING_MISMATCHED_LOCAL_FILE_HEADER_FILENAME,
  ZipReader,
  type Entry,
  type FileEntry,
} from '@zip.js/zip.js/lib/zip-core-custom.js';
import { RecordsError } from '../../records-error.ts';
import { ZIP_COMPRESSION_METHODS } from '../detect-format.ts';
import type { FolderFile } from '../documents/import-document.ts';
import type { SeekableFile } from '../../streams/seekable-file.ts';
import { UnpackBudget } from './unpack-budget.ts';

const ARCHIVE_FILES_MAX = 100_000;
/** Maximum size of the central directory, which is read in one piece. This allows 640 bytes per file. */
const DIRECTORY_BYTES_MAX = 64 * 1024 * 1024;
/** Maximum bytes decompressed at a time, since a chunk can grow a thousandfold. */
const CHUNK_BYTES = 64 * 1024;
const CENTRAL_HEADER_BYTES = 46;
const HEADER_MISMATCHES = [
  WARNING_MISMATCHED_LOCAL_FILE_HEADER_FILENAME,
  WARNING_MISMATCHED_LOCAL_FILE_HEADER_COMPRESSION_METHOD,
];

/** Adapts a file for zip.js, and distinguishes I/O errors and aborts from damage in the archive. */
class ArchiveReader extends Reader<SeekableFile> {
  readonly #file: SeekableFile;
  #failure: unknown;

  constructor(file: SeekableFile) {
    super(file);
    this.#file = file;
    this.size = file.size;
  }

  override async readUint8Array(start: number, length: number): Promise<Uint8Array> {
    const end = Math.min(this.size, start + length);
    if (!(start >= 0 && start < end)) return new Uint8Array(0);
    try {
      if (end - start > DIRECTORY_BYTES_MAX)
        throw new RecordsError('too-large', { filesMax: ARCHIVE_FILES_MAX });
      // Copied, because zip.js assumes that `slice` copies, which is not true of a Node.js Buffer.
      return new Uint8Array(await this.#file.read(start, end));
    } catch (error) {
      this.#failure = error;
      throw error;
    }
  }

  /**
   * The error to throw when zip.js fails. The library's own errors are dropped, because they can quote a file
   * name.
   */
  failure(): unknown {
    return this.#failure ?? new RecordsError('file-damaged');
  }
}

/**
 * Lists the files of an archive in the order of their data. A checksum follows its data, so a member is not verified
 * until it has been read to its end.
 * @param budget shared with the archives inside this one
 * @throws RecordsError `file-damaged`, `too-large`
 */
export async function listZip(
  file: SeekableFile,
  budget = new UnpackBudget(file.size),
): Promise<FolderFile[]> {
  // The platform's DecompressionStream does the work, so no worker or WebAssembly module is loaded.
  configure({ useWebWorkers: false, chunkSize: CHUNK_BYTES, maxWorkers: Number.MAX_SAFE_INTEGER });
  const reader = new ArchiveReader(file);
  const zip = new ZipReader(reader, {
    checkCrc32: true,
    // Some zip writers set harmless flags inconsistently; `checkHeader` compares the fields that matter.
    checkLocalDirectory: false,
    checkLocalFilename: true,
    // Names are only shown, never used as paths.
    filenameValidation: 'tolerant',
  });
  const fail = (): never => {
    throw reader.failure();
  };
  // An entry takes 5 kB of memory, so they are counted before any is kept.
  const listing = zip.getEntriesGenerator();
  for (let count = 1; !(await listing.next().catch(fail)).done; count += 1)
    if (count > ARCHIVE_FILES_MAX) throw new RecordsError('too-large', { filesMax: ARCHIVE_FILES_MAX });
  const entries = await zip.getEntries().catch(fail);
  if (await hasUncountedEntry(reader, zip.directoryOffset ?? 0, entries)) fail();
  const files = entries
    // A damaged attribute must not turn a file into a folder.
    .filter((entry): entry is FileEntry => entry.uncompressedSize > 0 || !entry.directory)
    .toSorted((a, b) => a.offset - b.offset);
  budget.spend(files.reduce((sum, entry) => sum + entry.uncompressedSize, 0));
  for (const entry of files) if (!(await checkHeader(entry).catch(fail))) fail();
  return files
    .map((entry) => ({
      // Windows PowerShell 5 separates folders with backslashes.
      name: entry.filename.replaceAll('\\', '/'),
      size: entry.uncompressedSize,
      modifiedMs: entry.lastModDate.getTime(),
      isSupported: !entry.encrypted && ZIP_COMPRESSION_METHODS.includes(entry.compressionMethod),
      open: () => unzip(entry, reader),
    }))
    .filter(({ name, size }) => size > 0 || !name.endsWith('/'));
}

/**
 * Whether another directory header follows the last counted entry, which means that a damaged count is hiding
 * files.
 */
async function hasUncountedEntry(
  reader: ArchiveReader,
  directory: number,
  entries: readonly Entry[],
): Promise<boolean> {
  const end = entries.reduce(
    (at, { rawFilename, rawExtraField, rawComment }) =>
      at + CENTRAL_HEADER_BYTES + rawFilename.length + rawExtraField.length + rawComment.length,
    directory,
  );
  return String.fromCodePoint(...(await reader.readUint8Array(end, 4))) === 'PK\u0001\u0002';
}

/**
 * Compares a member's name and method with the copies in its local header, since no checksum covers them.
 * Rejects if members overlap, as in a zip bomb.
 */
async function checkHeader(entry: FileEntry): Promise<boolean> {
  await entry.getData(new WritableStream(), { passThrough: true, checkOverlappingEntryOnly: true });
  const { localDirectory: local, warnings = [] } = entry;
  return (
    local?.encrypted === entry.encrypted && !warnings.some(({ reason }) => HEADER_MISMATCHES.includes(reason))
  );
}

/** Reads a member to its end. @throws RecordsError `file-damaged` */
export async function verifyMember({ open }: Pick<FolderFile, 'open'>): Promise<void> {
  for await (const _ of open());
}

async function* unzip(entry: FileEntry, archive: ArchiveReader): AsyncGenerator<Uint8Array> {
  const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
  const reader = readable.getReader();
  // zip.js leaves the stream open when it fails before the first byte.
  const cancel = (): Promise<unknown> => reader.cancel().catch(() => undefined);
  const isWhole = entry.getData(writable).then(
    () => true,
    () => cancel().then(() => false),
  );
  const next = () => reader.read().catch(() => Promise.reject(archive.failure()));
  try {
    let size = 0;
    for (let chunk = await next(); !chunk.done; chunk = await next()) {
      size += chunk.value.length;
      // The unpack budget relies on the sizes in the directory, so a member must not exceed its declared
      // size.
      if (size > entry.uncompressedSize) throw archive.failure();
      yield chunk.value;
    }
    if (!(await isWhole)) throw archive.failure();
  } finally {
    await cancel();
  }
}
