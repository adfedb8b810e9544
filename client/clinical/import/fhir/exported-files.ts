/** The attached files in our own exports: Binary entries of a bundle, or the members of a tar archive after it. */
import { RecordsError } from '../../records-error.ts';
import { at, objectsOf, textOf } from '../../resource.ts';
import type { ParsedItem, ParsedRecord } from '../import-item.ts';
import { bytesFile, type SeekableFile } from '../../streams/seekable-file.ts';

/** The URL prefix with which a record refers to an attached file. */
export const FILE_URL_PREFIX = 'urn:phr-mesh:file:';
const BLOCK_BYTES = 512;
const BUNDLE_NAME = 'bundle.json';
const MEMBERS_MAX = 100_000;

const fieldOf = (header: Uint8Array, start: number, length: number): string =>
  new TextDecoder().decode(header.subarray(start, start + length)).split('\0')[0] ?? '';

/** Whether a file starts like the output of `phr export --format archive`. */
export const isExportArchive = (head: Uint8Array): boolean =>
  fieldOf(head, 257, 5) === 'ustar' && fieldOf(head, 0, 100) === BUNDLE_NAME;

/** For the path of an attached file in an export archive: its URL, and the path of the bundle that names it. */
export function parseExportedPath(path: string): { url: string; bundle: string } | undefined {
  const [, folder, file] = /^((?:.*\/)?)files\/([0-9a-f]{64})/.exec(path) ?? [];
  return file === undefined ? undefined : { url: FILE_URL_PREFIX + file, bundle: `${folder}${BUNDLE_NAME}` };
}

/**
 * Opens an export archive, and returns its bundle and its files by URL. A truncated file is omitted, so it is
 * reported as missing. A damaged file fails the check against its id when it is stored.
 *
 * @throws RecordsError `file-damaged`
 */
export async function openExportArchive(
  archive: SeekableFile,
): Promise<{ bundle: SeekableFile; files: Map<string, SeekableFile> }> {
  const files = new Map<string, SeekableFile>();
  let bundle: SeekableFile | undefined;
  for (let at = 0, count = 0; at + BLOCK_BYTES <= archive.size && count < MEMBERS_MAX; count += 1) {
    const header = await archive.read(at, at + BLOCK_BYTES);
    const [name, digits, start] = [fieldOf(header, 0, 100), fieldOf(header, 124, 12), at + BLOCK_BYTES];
    const size = Number.parseInt(digits, 8);
    if (!/^[0-7]+$/.test(digits) || start + size > archive.size) break;
    const member: SeekableFile = { size, read: (from, to) => archive.read(start + from, start + to) };
    const file = parseExportedPath(name);
    if (file !== undefined) files.set(file.url, member);
    else if (name === BUNDLE_NAME) bundle ??= member;
    at = start + Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES;
  }
  if (bundle === undefined) throw new RecordsError('file-damaged');
  return { bundle, files };
}

/** The bytes of a Binary; undefined if its data is not base64. */
export function binaryContents(binary: unknown): SeekableFile | undefined {
  let text: string;
  try {
    text = atob(textOf(at(binary, 'data')) ?? '');
  } catch {
    return undefined;
  }
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i += 1) bytes[i] = text.charCodeAt(i);
  return bytesFile(bytes);
}

const uploadedFileUrl = (resource: unknown): string | undefined =>
  objectsOf(at(resource, 'content'))
    .map((content) => textOf(at(content, 'attachment', 'url')))
    .find((url) => url?.startsWith(FILE_URL_PREFIX));

/**
 * Attaches each file's contents to the record that refers to it. These records are yielded last, because the
 * files follow them in the export.
 */
export async function* attachExportedFiles(
  items: AsyncIterable<ParsedItem>,
  known: ReadonlyMap<string, SeekableFile> = new Map(),
): AsyncGenerator<ParsedItem> {
  const files = new Map(known);
  const naming: [ParsedRecord, string][] = [];
  let failure: RecordsError | undefined;
  try {
    for await (const one of items) {
      const url = one.kind === 'record' ? uploadedFileUrl(one.resource) : undefined;
      if (one.kind === 'record' && one.contents && one.url) files.set(one.url, one.contents);
      else if (one.kind === 'record' && url !== undefined) naming.push([one, url]);
      else yield one;
    }
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    failure = error;
  }
  for (const [one, url] of naming) {
    const contents = files.get(url);
    yield contents === undefined ? one : { ...one, contents };
  }
  if (failure) throw failure;
}
