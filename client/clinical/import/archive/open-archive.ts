/**
 * Opens folders and zip archives. Data files are parsed into import items, and other files become documents.
 */
import { EarlierRecords } from '../../hl7/earlier-records.ts';
import { RecordsError } from '../../records-error.ts';
import { detectFormat } from '../detect-format.ts';
import {
  folderOf,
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
 * Opens a classified folder, or verifies and opens an archive, such as a phone's export or a portal's download. A damaged
 * compressed file within either is reported, and the other files are still read.
 * @throws RecordsError `file-damaged`, `too-large`, `format-unknown`
 */
export async function openFiles(
  input: SeekableFile | SortedFolder,
  options: OpenRecordsOptions,
  onRead: (position: number) => void,
): Promise<FolderItems> {
  const isArchive = 'read' in input;
  const size = isArchive ? input.size : sizeOf(input.data);
  const budget = new UnpackBudget(size);
  const folder = isArchive ? await unzipFolder(input, '', budget, options.member?.isRestricted) : input;
  const { data, documents, skipped } = await unpackAll(folder, budget, isArchive ? 1 : 0);
  const { keepsDocuments = false, ownership } = options;
  const { kept = [], left = [] } = Object.groupBy(documents, ({ name }) =>
    keepsDocuments && !ownership?.excludesDocument(name) ? 'kept' : 'left',
  );
  const lost = skipped
    .filter(({ code }) => keepsDocuments || code !== 'system-file')
    .concat(left.map(({ name }) => ({ name, code: keepsDocuments ? 'other-person' : 'file-unknown' })));
  const total = Math.max(1, sizeOf(data));
  const items = parseFiles(data, lost, options, (done) => onRead(Math.floor((done / total) * size)));
  return { items, documents: kept };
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

/** Replaces the compressed files in a folder with their contents. */
async function unpackAll(folder: SortedFolder, budget: UnpackBudget, depth: number): Promise<SortedFolder> {
  const [data, documents, skipped]: [FolderFile[], ImportDocument[], SkippedFile[]] = [[], [], []];
  const add = async (part: SortedFolder, level: number): Promise<void> => {
    for (const document of part.documents) documents.push(document);
    for (const file of part.skipped) skipped.push(file);
    for (const file of part.data)
      try {
        const inner = await unpack(file, budget, level);
        if (inner) await add(inner, level + 1);
        else data.push(file);
      } catch (error) {
        skipped.push(skippedFor(file.name, error));
      }
  };
  await add(folder, depth);
  const isFlat = folder.data.every((file, i) => file === data[i]);
  if (documents.length === 0 || isFlat) return { data, documents, skipped };
  // A restricted entry and its attachment may be in different archives.
  const restricted = await restrictedFiles([...data, ...documents.flatMap(({ files }) => files)]);
  const marked = documents.map((one) =>
    one.files.some((file) => restricted.has(file)) ? asRestricted(one) : one,
  );
  return { data, documents: marked, skipped };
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
  const isDamaged = error.code === 'file-damaged' || error.code === 'breaks-off';
  return { name, code: isDamaged ? 'file-damaged' : 'file-unknown' };
}

async function* parseFiles(
  files: readonly FolderFile[],
  lost: SkippedFile[],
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
  let failure: RecordsError | undefined;
  let done = 0;
  for (const member of files) {
    const { name, open, size } = member;
    const start = (done += size) - size;
    try {
      const file = withProgress(await peekFile(open), (position) => onRead(start + position));
      const kind = detectFormat(file.head, file.isWhole, name);
      if (kind === 'zip' || kind === 'gzip') throw new RecordsError('file-damaged');
      const form = options.form && formOfMember(options.form, name, files.length === 1);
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

/**
 * An export has many tables that hold no readings, so they are shown, but their columns are not asked about.
 * @param isOnly whether there is no other data file, so that a table without headings must be what the user wants
 */
function formOfMember(form: NonNullable<OpenRecordsOptions['form']>, part: string, isOnly: boolean) {
  let isWanted = false;
  return {
    stated: form.stated,
    show(table) {
      isWanted ||= table.isRead || (isOnly && table.columns.every(({ heading }) => heading === ''));
      form.show({ ...table, part });
    },
    ask: (item) => (isWanted ? form.ask({ ...item, part }) : undefined),
  } satisfies typeof form;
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
