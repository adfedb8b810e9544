/**
 * Opens folders and zip archives. Data files are parsed into import items, and other files become documents.
 */
import { EarlierRecords } from '../../hl7/earlier-records.ts';
import { RecordsError } from '../../records-error.ts';
import { detectFormat } from '../detect-format.ts';
import {
  openFolderFile,
  seekableFolderFile,
  sizeOf,
  type FolderFile,
  type ImportDocument,
} from '../documents/import-document.ts';
import { isExportArchive, openExportArchive } from '../fhir/exported-files.ts';
import { rejection, type ParsedItem } from '../import-item.ts';
import { exceededLimit } from '../limits.ts';
import { parseFile, withProgress, type OpenRecordsOptions } from '../parse-file.ts';
import type { ByteSource } from '../../streams/byte-reader.ts';
import { peekFile } from '../../streams/peek.ts';
import type { SeekableFile } from '../../streams/seekable-file.ts';
import { StepSourceByDay } from '../table/step-deduplication.ts';
import { gunzip, withoutGzipSuffix } from './gzip.ts';
import { restrictedFiles } from './restricted-files.ts';
import { folderOf, sortFolder, type SkippedFile, type SortedFolder } from './sort-folder.ts';
import { UnpackBudget } from './unpack-budget.ts';
import { listZip, verifyMember } from './zip.ts';

/** Maximum nesting depth of compressed files. */
const NESTING_MAX = 3;
/** If more files than this in one folder are skipped for one reason, the folder is reported instead. */
const NAMED_MAX = 5;

export interface FolderItems {
  /**
   * The items, each with the name of its file.
   * @throws RecordsError `breaks-off`, after the items of all other files
   */
  readonly items: AsyncGenerator<ParsedItem>;
  readonly documents: readonly ImportDocument[];
}

/**
 * Verifies an archive, such as a phone's export or a portal's download, and opens it.
 * @throws RecordsError `file-damaged`, `too-large`, `format-unknown`
 */
export async function openArchive(
  file: SeekableFile,
  options: OpenRecordsOptions,
  onRead: (position: number) => void,
): Promise<FolderItems> {
  const budget = new UnpackBudget(file.size);
  const folder = await unzipFolder(file, '', budget, options.member?.isRestricted);
  return readFolder(await unpackAll(folder, budget, 1), file.size, options, onRead);
}

/** Opens a classified folder. A damaged compressed file is reported, and the other files are still read. */
export async function openSortedFolder(
  folder: SortedFolder,
  options: OpenRecordsOptions,
  onRead: (position: number) => void,
): Promise<FolderItems> {
  const size = sizeOf(folder.data);
  return readFolder(await unpackAll(folder, new UnpackBudget(size), 0), size, options, onRead);
}

/** Classifies the members of an archive, and verifies the checksum of each member that is used. */
async function unzipFolder(
  file: SeekableFile,
  prefix: string,
  budget: UnpackBudget,
  isRestricted = false,
): Promise<SortedFolder> {
  const members = await listZip(file, budget);
  if (members.length > 0 && !members.some(({ isSupported }) => isSupported))
    throw new RecordsError('format-unknown', {
      is: 'an archive with a password or a rare compression: unpack it first',
    });
  const folder = await sortFolder(
    members.map((member) => ({ ...member, name: prefix + member.name, isRestricted })),
  );
  const used = new Set([...folder.data, ...folder.documents.flatMap(({ files }) => files)]);
  for (const member of used) await verifyMember(member);
  return folder;
}

/** Unpacks a folder. A restricted entry and its attachment may be in different archives. */
async function unpackAll(folder: SortedFolder, budget: UnpackBudget, depth: number): Promise<SortedFolder> {
  const all = await unpackNested(folder, budget, depth);
  const data = new Set(all.data);
  if (all.documents.length === 0 || folder.data.every((file) => data.has(file))) return all;
  const restricted = await restrictedFiles([...data, ...all.documents.flatMap(({ files }) => files)]);
  const documents = all.documents.map((one) =>
    one.files.some((file) => restricted.has(file)) ? asRestricted(one) : one,
  );
  return { ...all, documents };
}

function asRestricted(document: ImportDocument): ImportDocument {
  const { files, earlierParts } = document;
  return {
    ...document,
    files: files.map((file) => ({ ...file, isRestricted: true })),
    describe: async (knownOf) => ({ ...(await document.describe(knownOf)), isRestricted: true }),
    ...(earlierParts && {
      earlierParts: async () =>
        (await earlierParts()).map((part) => ({ ...part, current: asRestricted(part.current) })),
    }),
  };
}

/** Replaces the compressed files in a folder with their contents. */
async function unpackNested(
  folder: SortedFolder,
  budget: UnpackBudget,
  depth: number,
): Promise<SortedFolder> {
  const data: FolderFile[] = [];
  const parts = [folder];
  for (const file of folder.data)
    try {
      const inner = await unpack(file, budget, depth);
      if (inner) parts.push(await unpackNested(inner, budget, depth + 1));
      for (const one of inner ? (parts.at(-1)?.data ?? []) : [file]) data.push(one);
    } catch (error) {
      parts.push({ data: [], documents: [], skipped: [skippedFor(file.name, error)] });
    }
  return {
    data,
    documents: parts.flatMap((one) => one.documents),
    skipped: parts.flatMap((one) => one.skipped),
  };
}

/** Unpacks a compressed file. Returns undefined if the file is not compressed. */
async function unpack(
  file: FolderFile,
  budget: UnpackBudget,
  depth: number,
): Promise<SortedFolder | undefined> {
  const { head, isWhole } = await peekFile(file.open);
  if (isExportArchive(head) && file.attached === undefined) {
    const { bundle, files } = await openExportArchive(await openFolderFile(file));
    const data = [{ ...file, ...seekableFolderFile(file.name, bundle, file.modifiedMs), attached: files }];
    return { data, documents: [], skipped: [] };
  }
  const format = detectFormat(head, isWhole, file.name);
  if (format !== 'zip' && format !== 'gzip') return undefined;
  if (depth >= NESTING_MAX) throw new RecordsError('too-large', { depthMax: NESTING_MAX });
  if (format === 'zip')
    return await unzipFolder(await openFolderFile(file), `${file.name}/`, budget, file.isRestricted);
  const open = (): ByteSource => gunzip(file.open());
  let size = 0;
  for await (const { length } of open()) {
    budget.spend(length);
    size += length;
  }
  const name = withoutGzipSuffix(file.name);
  const { modifiedMs, isRestricted = false } = file;
  return await sortFolder([{ name, size, modifiedMs, isRestricted, isSupported: true, open }]);
}

/** Reports a file by its fault, and throws any other error again. */
function skippedFor(name: string, error: unknown): SkippedFile {
  if (!(error instanceof RecordsError)) throw error;
  if (error.code === 'too-large') return { name, code: error.code, ...exceededLimit(error) };
  return {
    name,
    code: ['file-damaged', 'breaks-off'].includes(error.code) ? 'file-damaged' : 'file-unknown',
  };
}

/** @param size the last position that is reported */
function readFolder(
  { data, documents, skipped }: SortedFolder,
  size: number,
  options: OpenRecordsOptions,
  onRead: (position: number) => void,
): FolderItems {
  const total = Math.max(1, sizeOf(data));
  const parse = (lost: readonly SkippedFile[]): FolderItems['items'] =>
    parseFiles(data, lost, options, (done) => onRead(Math.floor((done / total) * size)));
  if (options.keepsDocuments === true) {
    const { kept = [], others = [] } = Object.groupBy(documents, ({ name }) =>
      options.ownership?.excludesDocument(name) ? 'others' : 'kept',
    );
    const left = others.map(({ name }): SkippedFile => ({ name, code: 'other-person' }));
    return { items: parse([...skipped, ...left]), documents: kept };
  }
  const unread = documents.map(({ name }): SkippedFile => ({ name, code: 'file-unknown' }));
  return {
    items: parse([...skipped.filter(({ code }) => code !== 'system-file'), ...unread]),
    documents: [],
  };
}

async function* parseFiles(
  files: readonly FolderFile[],
  skipped: readonly SkippedFile[],
  { stepDays = new StepSourceByDay(), ...options }: OpenRecordsOptions,
  onRead: (position: number) => void,
): AsyncGenerator<ParsedItem> {
  await stepDays.survey(files, async ({ name, open }) => {
    const file = await peekFile(open);
    const kind = detectFormat(file.head, file.isWhole, name);
    if (kind !== 'csv' && kind !== 'xlsx' && kind !== 'json') throw new RecordsError('no-table');
    return parseFile(kind, file, { ...options, name, form: undefined });
  });
  const together = { earlier: new EarlierRecords(), ...options, stepDays };
  const lost = [...skipped];
  let failure: RecordsError | undefined;
  let done = 0;
  for (const member of files) {
    const { name, open, size } = member;
    const start = (done += size) - size;
    try {
      const file = withProgress(await peekFile(open), (position) => onRead(start + position));
      const kind = detectFormat(file.head, file.isWhole, name);
      if (kind === 'zip' || kind === 'gzip') throw new RecordsError('file-damaged');
      const form = options.form && formOfMember(options.form, name);
      for await (const item of parseFile(kind, file, { ...together, name, member, form }))
        yield { ...item, part: name };
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      if (error.code === 'breaks-off') failure ??= error;
      // A table with open questions has reported them.
      if (error.code !== 'table-unclear') lost.push(skippedFor(name, error));
    }
  }
  yield* rejectsFor(lost);
  // Avoid `file-damaged` here: it means that nothing was stored, but the other files were.
  if (lost.some(({ code }) => code === 'file-damaged')) throw failure ?? new RecordsError('breaks-off');
}

/** An export has many tables that hold no readings, so they are shown, but their columns are not asked about. */
function formOfMember(form: NonNullable<OpenRecordsOptions['form']>, part: string): typeof form {
  let isRead = false;
  return {
    stated: form.stated,
    show(table) {
      isRead ||= table.isRead;
      form.show({ ...table, part });
    },
    ask: (item) => (isRead ? form.ask({ ...item, part }) : undefined),
  };
}

function* rejectsFor(skipped: readonly SkippedFile[]): Generator<ParsedItem> {
  const placeOf = ({ name }: SkippedFile): string => folderOf(name) || './';
  for (const group of Map.groupBy(skipped, (file) => `${file.code} ${placeOf(file)}`).values()) {
    const [first] = group;
    if (first !== undefined && first.limit === undefined && group.length > NAMED_MAX)
      yield rejection(1, first.code, { column: placeOf(first), count: group.length });
    else
      for (const { name, code, limit } of group)
        yield rejection(1, code, { column: name, ...(limit && { limit }) });
  }
}
