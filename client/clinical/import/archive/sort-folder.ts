/** Classifies each file in a folder or an archive: it is read as records, kept as a document, or skipped. */
import { RecordsError } from '../../records-error.ts';
import { DOCUMENT_BYTES_MAX as CDA_BYTES_MAX } from '../cda/cda-parser.ts';
import { detectFormat, hasSignature } from '../detect-format.ts';
import { readDicomStudy, type DicomStudy } from '../documents/dicom.ts';
import {
  dicomDocument,
  fileDocument,
  folderOf,
  openFolderFile,
  type FolderFile,
  type ImportDocument,
} from '../documents/import-document.ts';
import { isPdf } from '../documents/pdf.ts';
import { readXdmEntries, type XdmEntry } from '../documents/xdm.ts';
import { isExportArchive, parseExportedPath } from '../fhir/exported-files.ts';
import type { RejectCode } from '../import-item.ts';
import type { ImportLimit } from '../limits.ts';
import type { SeekableFile } from '../../streams/seekable-file.ts';
import { skimTextStream } from '../../streams/text-decoding.ts';
import { parseCsv } from '../table/csv-parser.ts';
import { keysOf, pathKey, restrictedFiles } from './restricted-files.ts';
import { peekFile } from '../../streams/peek.ts';

/** FHIR's limit for an attachment. */
const DOCUMENT_BYTES_MAX = 2 ** 31 - 1;
/** The file limit of a zip archive without Zip64. */
const DISC_FILES_MAX = 65_535;

/** Hidden files, and system files of macOS and Windows. */
const SYSTEM_FILE =
  /(?:^|\/)(?:\.(?!\.?\/)|~\$|__MACOSX\/|\$RECYCLE\.BIN\/|System Volume Information\/|(?:desktop\.ini|Thumbs\.db|Icon\r)$)|\.lnk$/i;
export const isSystemFile = (name: string): boolean => SYSTEM_FILE.test(name);
/** Styles and scripts for viewing a package in a browser, and the manifest of a FHIR bulk export. */
const PACKAGE_FILE = /\.(?:css|js|xslt?)$|(?:^|\/)manifest\.json$/i;
/** The table of contents of an IHE XDM package, beside its folder IHE_XDM (ITI TF-2, 3.32.4.1.2). */
const XDM_FILE = /^(?:index\.html?|readme\.txt|html\/.*(?<!\.pdf)|ihe_xdm\/.*metadata\.xml)$/;
/** Workout routes, of which an export has hundreds, and Apple Health's second copy of its readings. */
const UNREAD_DATA = /\.(?:gpx|fit|tcx)$|(?:^|\/)export_cda\.xml$/i;
/** Extensions that are always read as data, so that a failure can suggest the option that would help. */
const DATA_FILE = /\.(?:csv|tsv|json|ndjson|jsonl|xlsx)$/i;

export interface SkippedFile {
  readonly name: string;
  readonly code: RejectCode;
  readonly limit?: ImportLimit | undefined;
}

export interface SortedFolder<File extends FolderFile = FolderFile> {
  /** Files to read as records, including compressed files. */
  readonly data: readonly File[];
  readonly documents: readonly ImportDocument[];
  readonly skipped: readonly SkippedFile[];
}

type Kind = 'data' | 'pdf' | 'other' | DicomStudy;

/**
 * Classifies the files, reading the start of any file whose name does not reveal its kind.
 *
 * @param chosenPart the start of a file's name that the user chose, and that therefore does not count as hidden
 */
export async function sortFolder<File extends FolderFile>(
  files: readonly File[],
  chosenPart: (file: File) => string = () => '',
): Promise<SortedFolder<File>> {
  const rootsOf = (pattern: RegExp): string[] => [
    ...new Set(files.flatMap(({ name }) => pattern.exec(name)?.[1] ?? [])),
  ];
  const packages = rootsOf(/^((?:.*\/)?)IHE_XDM\//i);
  // The innermost disc comes first.
  const discs = rootsOf(/^((?:.*\/)?)DICOMDIR$/i).toSorted((a, b) => b.length - a.length);
  const { described, indexes } = await xdmEntries(files);
  const readable = files.filter(({ name, isSupported }) => isSupported && !UNREAD_DATA.test(name));
  const restricted = await restrictedFiles(readable, described);
  const attachments = await exportedFiles(files);
  const [data, documents, skipped]: [File[], ImportDocument[], SkippedFile[]] = [[], [], []];
  const images: { key: string; file: File; study: DicomStudy | undefined }[] = [];
  for (const given of files) {
    const { name } = given;
    const stated = described.get(pathKey(name));
    if (attachments.has(parseExportedPath(name)?.bundle ?? '')) continue;
    const attached = attachments.get(name);
    const facts = { ...(restricted.has(given) && { isRestricted: true }), ...(attached && { attached }) };
    const file = { ...given, ...facts };
    const disc = discs.find((root) => name.startsWith(root));
    const reason = indexes.has(name) ? 'package-file' : reasonToSkip(file, packages, disc !== undefined);
    const code = isSystemFile(name.slice(chosenPart(given).length)) ? 'system-file' : reason;
    if (code !== undefined) {
      skipped.push({ name, code });
      continue;
    }
    const kind = await kindOf(file, disc !== undefined);
    const study = typeof kind === 'string' ? undefined : kind;
    if (kind === 'data') data.push(file);
    else if (study === undefined && (kind === 'pdf' || disc === undefined))
      documents.push(fileDocument(file, stated));
    else {
      // A DICOM disc is kept as one document, including its viewer. Loose images are grouped by study.
      const key = disc === undefined ? `study:${study?.uid || folderOf(name)}` : `disc:${disc}`;
      images.push({ key, file, study });
    }
  }
  for (const group of Map.groupBy(images, ({ key }) => key).values()) {
    const [first, ...others] = group.map(({ file }) => file);
    const studies = group.flatMap(({ study }) => study ?? []);
    if (first) documents.push(dicomDocument([first, ...others], studies));
  }
  const { kept = [], large = [] } = Object.groupBy(documents, (one) => (exceededBy(one) ? 'large' : 'kept'));
  for (const one of large) skipped.push({ name: one.name, code: 'too-large', limit: exceededBy(one) });
  return { data, documents: kept, skipped };
}

function reasonToSkip(
  file: FolderFile,
  packages: readonly string[],
  isOnDisc: boolean,
): RejectCode | undefined {
  const { name } = file;
  if (!file.isSupported) return 'file-unknown';
  if (file.size === 0) return 'file-empty';
  const isOfPackage = (root: string): boolean =>
    name.startsWith(root) && XDM_FILE.test(name.slice(root.length).toLowerCase());
  if (packages.some(isOfPackage) || (!isOnDisc && PACKAGE_FILE.test(name))) return 'package-file';
  return UNREAD_DATA.test(name) ? 'file-unknown' : undefined;
}

async function kindOf(file: FolderFile, isOnDisc: boolean): Promise<Kind> {
  // Skip the tables, JSON and archives that belong to a disc's viewer.
  if (!isOnDisc && DATA_FILE.test(file.name)) return 'data';
  const { head, isWhole } = await peekFile(file.open);
  if (isExportArchive(head)) return 'data';
  if (hasSignature(head, 'DICM', 128)) return readDicomStudy(head);
  try {
    const format = detectFormat(head, isWhole, file.name);
    // A CDA document that is too large for a record is kept as an attached file instead.
    if (format === 'cda') return file.size > CDA_BYTES_MAX ? 'other' : 'data';
    if (format === 'csv') return isPdf(head) ? 'pdf' : (await isTable(head)) ? 'data' : 'other';
    // Check the extension, because other Office files have the same signature as a workbook.
    if (format === 'xlsx') return /\.xlsm$/i.test(file.name) || DATA_FILE.test(file.name) ? 'data' : 'other';
    const isJson = format === 'bundle' || format === 'ndjson' || format === 'json';
    if (isJson && !new TextDecoder().decode(head).includes('resourceType')) return 'other';
    return isOnDisc && (format === 'zip' || format === 'gzip') ? 'other' : 'data';
  } catch (error) {
    if (!(error instanceof RecordsError)) throw error;
    return isPdf(head) ? 'pdf' : 'other';
  }
}

/** Whether a text is a table of readings, like the .txt files of some meters, and not a note. @throws RecordsError */
async function isTable(head: Uint8Array): Promise<boolean> {
  let hasValues = false;
  for await (const item of parseCsv(() => skimTextStream([head]), { subject: 'Patient/any' }))
    if (item.kind === 'record') return true;
    else hasValues ||= !['no-value', 'no-rows', 'bad-time'].includes(item.code);
  return hasValues;
}

/** The metadata files of XDM packages, and their entries by `pathKey`. */
async function xdmEntries(files: readonly FolderFile[]) {
  const [described, indexes] = [new Map<string, XdmEntry>(), new Set<string>()];
  for (const { name, open, isSupported } of files)
    if (isSupported && /(?:^|\/)METADATA\.XML$/i.test(name))
      for (const entry of await readXdmEntries(open())) {
        indexes.add(name);
        for (const key of keysOf(entry.uri, name))
          if (!described.get(key)?.isRestricted) described.set(key, entry);
      }
  return { described, indexes };
}

/**
 * The attached files of unpacked export archives, by the name of their bundle. They are no documents of their own,
 * because only the bundle says which of them are withheld.
 */
async function exportedFiles(files: readonly FolderFile[]): Promise<Map<string, Map<string, SeekableFile>>> {
  const names = new Set(files.map(({ name }) => name));
  const byBundle = new Map<string, Map<string, SeekableFile>>();
  for (const file of files) {
    const place = parseExportedPath(file.name);
    if (place === undefined || !file.isSupported || !names.has(place.bundle)) continue;
    const attached = byBundle.get(place.bundle) ?? new Map<string, SeekableFile>();
    byBundle.set(place.bundle, attached.set(place.url, await openFolderFile(file)));
  }
  return byBundle;
}

function exceededBy({ files, size }: ImportDocument): ImportLimit | undefined {
  if (files.length > DISC_FILES_MAX) return { kind: 'files', max: DISC_FILES_MAX };
  // In a zip archive, each file has its name twice and under 128 bytes of headers.
  const headers = files.length === 1 ? 0 : files.reduce((sum, { name }) => sum + 128 + 6 * name.length, 0);
  return size + headers > DOCUMENT_BYTES_MAX ? { kind: 'bytes', max: DOCUMENT_BYTES_MAX } : undefined;
}
