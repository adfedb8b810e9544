/**
 * Opens folders and zip archives. Data files are parsed into import items, and other files become documents.
 */
import { EarlierRecords } from '../../hl7/earlier-records.ts';
import { RecordsError } from '../../records-error.ts';
import { detectFormat } from '../detect-format.ts';
import {
  openFolderFile,
  seekableFolderFile,
  type FolderFile,
  type ImportDocument,
} from '../documents/import-document.ts';
import { isExportArchive, openExportArchive } from '../fhir/exported-files.ts';
import type { ParsedItem } from '../import-item.ts';
import { exceededLimit } from '../limits.ts';
import { parseFile, type OpenRecordsOptions } from '../parse-file.ts';
import type { ByteCounter, ByteSource } from '../../streams/byte-reader.ts';
import { peek, peekOnly } from '../../streams/peek.ts';
import type { SeekableFile } from '../../streams/seekable-file.ts';
import { StepSourceByDay } from '../table/step-deduplication.ts';
import { gunzip } from './gzip.ts';
import { restrictedFiles } from './restricted-files.ts';
import { sortFolder, type SkippedFile, type SortedFolder } from './sort-folder.ts';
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
  counter: ByteCounter,
): Promise<FolderItems> {
  const budget = new UnpackBudget(file.size);
  const contents = await unpackAll(
    await unzipFolder(file, '', budget, options.member?.isRestricted),
    budget,
    1,
  );
  return readFolder(contents, file.size, options, counter);
}

/** Opens a classified folder. A damaged compressed file is reported, and the other files are still read. */
export async function openSortedFolder(
  folder: SortedFolder,
  options: OpenRecordsOptions,
  counter: ByteCounter,
): Promise<FolderItems> {
  const size = sizeOf(folder.data);
  return readFolder(await unpackAll(folder, new UnpackBudget(size), 0), size, options, counter);
}

const sizeOf = (files: readonly FolderFile[]): number => files.reduce((sum, { size }) => sum + size, 0);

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
  const restricted = await restrictedFiles(
    [...data, ...all.documents.flatMap(({ files }) => files)],
    new Map(),
  );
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
  const parts: SortedFolder[] = [];
  for (const file of folder.data) {
    try {
      const inner = await unpack(file, budget, depth);
      parts.push(
        inner ? await unpackNested(inner, budget, depth + 1) : { data: [file], documents: [], skipped: [] },
      );
    } catch (error) {
      if (!(error instanceof RecordsError)) throw error;
      parts.push({ data: [], documents: [], skipped: [skippedFor(file.name, error)] });
    }
  }
  return {
    data: parts.flatMap(({ data }) => data),
    documents: [folder, ...parts].flatMap(({ documents }) => documents),
    skipped: [folder, ...parts].flatMap(({ skipped }) => skipped),
  };
}

/** Unpacks a compressed file. Returns undefined if the file is not compressed. */
async function unpack(
  file: FolderFile,
  budget: UnpackBudget,
  depth: number,
): Promise<SortedFolder | undefined> {
  const { head, isWhole } = await peekOnly(file.open());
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
  const name = file.name.replace(/\.gz(?:ip)?$/i, '');
  const { modifiedMs, isRestricted = false } = file;
  return await sortFolder([{ name, size, modifiedMs, isRestricted, isSupported: true, open }]);
}

function skippedFor(name: string, error: RecordsError): SkippedFile {
  const { code } = error;
  const isDamaged = code === 'file-damaged' || code === 'breaks-off';
  return {
    name,
    code: isDamaged ? 'file-damaged' : code === 'too-large' ? code : 'file-unknown',
    ...exceededLimit(error),
  };
}

/** @param size the counter's final value */
function readFolder(
  { data, documents, skipped }: SortedFolder,
  size: number,
  options: OpenRecordsOptions,
  counter: ByteCounter,
): FolderItems {
  const total = Math.max(1, sizeOf(data));
  let done = 0;
  const counted = async function* (source: ByteSource): AsyncGenerator<Uint8Array> {
    for await (const chunk of source) {
      done += chunk.length;
      counter.bytesRead = Math.floor((done / total) * size);
      yield chunk;
    }
  };
  if (options.keepsDocuments === true) {
    const { kept = [], others = [] } = Object.groupBy(documents, ({ name }) =>
      options.ownership?.excludesDocument(name) ? 'others' : 'kept',
    );
    const left = others.map(({ name }): SkippedFile => ({ name, code: 'other-person' }));
    return { items: parseFiles(data, [...skipped, ...left], options, counted), documents: kept };
  }
  const unread = documents.map(({ name }): SkippedFile => ({ name, code: 'file-unknown' }));
  const reported = skipped.filter(({ code }) => code !== 'system-file');
  return { items: parseFiles(data, [...reported, ...unread], options, counted), documents: [] };
}

async function* parseFiles(
  files: readonly FolderFile[],
  skipped: readonly SkippedFile[],
  { stepDays = new StepSourceByDay(), ...options }: OpenRecordsOptions,
  counted: (source: ByteSource) => ByteSource,
): AsyncGenerator<ParsedItem> {
  await stepDays.survey(files, async ({ name, open }) => {
    const { head, isWhole } = await peekOnly(open());
    const kind = detectFormat(head, isWhole, name);
    if (kind !== 'csv' && kind !== 'xlsx' && kind !== 'json') throw new RecordsError('no-table');
    const file = { head, source: open(), reopen: open };
    return parseFile(kind, file, { ...options, name, form: undefined }, { bytesRead: 0 });
  });
  const together = { earlier: new EarlierRecords(), ...options, stepDays };
  const lost = [...skipped];
  let failure: RecordsError | undefined;
  for (const member of files) {
    const { name, open } = member;
    try {
      const file = { ...(await peek(counted(open()))), reopen: open };
      const kind = detectFormat(file.head, file.isWhole, name);
      if (kind === 'zip' || kind === 'gzip') throw new RecordsError('file-damaged');
      const form = options.form && formOfMember(options.form, name);
      for await (const item of parseFile(kind, file, { ...together, name, member, form }, { bytesRead: 0 }))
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
  const folderOf = ({ name }: SkippedFile): string => name.replace(/[^/]*$/, '') || './';
  for (const group of Map.groupBy(skipped, (file) => `${file.code} ${folderOf(file)}`).values()) {
    const [first] = group;
    if (first !== undefined && first.limit === undefined && group.length > NAMED_MAX)
      yield {
        kind: 'reject',
        line: 1,
        code: first.code,
        about: { column: folderOf(first), count: group.length },
      };
    else
      for (const { name, code, limit } of group)
        yield { kind: 'reject', line: 1, code, about: { column: name, ...(limit && { limit }) } };
  }
}
