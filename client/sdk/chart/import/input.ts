/**
 * The inputs of an import. Every input is read more than once, because its patients are checked before
 * anything is stored.
 */
import { utf8 } from '#crypto';
import {
  fileDocument,
  openFolder,
  openRecords,
  RecordsError,
  seekable,
  seekableFolderFile,
  sortFolder,
  type ByteSource,
  type OpenedFile,
  type OpenRecordsOptions,
  type SortedFolder,
} from '#client/clinical';
import { ClientError } from '#node/api';
import { fileNameOf, toFileSource, type FileInput } from '../../records/files/file-input.ts';
import type { FileSource } from '../../records/files/manifest.ts';
import type { ResourceInput } from '../../records/store/resources.ts';
import { fileFingerprint, FINGERPRINT_BYTES, fingerprintOf } from './fingerprint.ts';

/** Several files that are imported together. Those that hold no data, such as PDFs, are kept as documents. */
export interface ImportFolder {
  readonly name?: string;
  readonly files: readonly { readonly path: string; readonly file: File }[];
}

/**
 * The argument of `chart.import`: a FHIR Bundle or resource, a file, a folder, or a function that opens a stream.
 * A stream itself can only be read once, so it is held in memory and may have up to 64 MiB.
 */
export type ImportInput =
  | ResourceInput
  | FileInput
  | AsyncIterable<Uint8Array>
  | (() => ByteSource)
  | ImportFolder
  | SortedFolder;

export interface ImportSource {
  /**
   * Distinguishes a repeated import from a different file with the same name. It covers the file's size and
   * first bytes.
   */
  readonly fingerprint: string;
  /** A digest of the first bytes of a folder's files, whose fingerprint in stored journals covers only their sizes. */
  readonly sample?: () => Promise<string>;
  readonly open: (options: Omit<OpenRecordsOptions, 'name'>) => Promise<OpenedFile>;
}

const FILES_MAX = 100_000;
const STREAM_BYTES_MAX = 64 * 1024 * 1024;
const SAMPLED_FILES = 16;

export async function toImportSource(
  input: ImportInput,
  { name = fileNameOf(input) ?? '', asDocument }: { readonly name?: string; readonly asDocument?: boolean },
): Promise<ImportSource> {
  const given = await toRereadable(input);
  const modifiedMs = input instanceof File ? input.lastModified : Date.now();
  const source =
    asDocument === true && 'read' in given
      ? {
          data: [],
          documents: [fileDocument(seekableFolderFile(name || 'Document', given, modifiedMs))],
          skipped: [],
        }
      : given;
  const fixed = { name, keepsDocuments: true };
  if ('read' in source) {
    return {
      fingerprint: await fileFingerprint(source),
      open: (options) => openRecords(source, { ...options, ...fixed }),
    };
  }
  return {
    fingerprint: fingerprintOf(utf8([...source.data, ...source.documents].map(({ size }) => size).join())),
    sample: () => sampleOf(source),
    open: (options) => openFolder(source, { ...options, ...fixed }),
  };
}

async function sampleOf({ data, documents }: SortedFolder): Promise<string> {
  const heads: Uint8Array[] = [];
  for (const file of [...data, ...documents.flatMap(({ files }) => files)].slice(0, SAMPLED_FILES))
    if (file.seekable) heads.push(await file.seekable.read(0, Math.min(file.size, FINGERPRINT_BYTES)));
  return fingerprintOf(...heads);
}

async function toRereadable(input: ImportInput): Promise<FileSource | SortedFolder> {
  if (typeof input === 'function') return await seekable(input);
  if (typeof input !== 'object' || input === null)
    throw new ClientError('input-invalid', { what: 'give a FHIR Bundle, bytes, a Blob or a stream' });
  if ('resourceType' in input) return toFileSource(utf8(JSON.stringify(input)));
  if (Symbol.asyncIterator in input) return toFileSource(await buffer(input));
  if ('files' in input) return await sort(input);
  return 'documents' in input ? input : toFileSource(input);
}

async function buffer(stream: AsyncIterable<Uint8Array>): Promise<Blob> {
  const chunks: Uint8Array<ArrayBuffer>[] = [];
  let size = 0;
  for await (const chunk of stream) {
    if (!(chunk instanceof Uint8Array))
      throw new ClientError('input-invalid', { what: 'the stream must yield bytes' });
    size += chunk.length;
    if (size > STREAM_BYTES_MAX)
      throw new ClientError('input-invalid', { what: 'for a large stream, give a function that opens it' });
    chunks.push(new Uint8Array(chunk));
  }
  return new Blob(chunks);
}

async function sort({ files }: ImportFolder): Promise<SortedFolder> {
  if (files.length > FILES_MAX) throw new RecordsError('too-large', { filesMax: FILES_MAX });
  return await sortFolder(
    files
      // Sort by path, because resuming from a checkpoint needs the same order each time.
      .toSorted((a, b) => (a.path < b.path ? -1 : 1))
      .map(({ path, file }) => seekableFolderFile(path, toFileSource(file), file.lastModified)),
  );
}
