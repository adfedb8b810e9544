import { lstatSync, readdirSync, statSync, type Stats } from 'node:fs';
import { basename, dirname, join, resolve, sep } from 'node:path';
import {
  fileDocument,
  seekableFolderFile,
  sortFolder,
  withEarlierParts,
  type FolderFile,
  type SortedFolder,
} from '#client/clinical';
import { UsageError } from '../../command.ts';
import { localFile } from '../../files/local-file.ts';

/** One input of an import. */
export interface ImportInputFile {
  /** The input's path, from which the names of the journal and the checkpoint are derived. */
  readonly path: string;
  /** The name that reports use. */
  readonly name: string;
  readonly size: number;
  /** For a data file: the file as a member of the whole import, with what the other files say about it. */
  readonly member?: FolderFile;
  /** For a data file: the path of the file or folder that was named on the command line. */
  readonly argument?: string;
  /** Set for an input that groups non-data files: documents and skipped files. */
  readonly rest?: SortedFolder;
  /** For a group of files that were named one by one: those files. Each document has its journal beside its own file. */
  readonly named?: readonly ImportInputFile[];
}

/** A file or a folder that is named on the command line. */
interface Argument {
  readonly path: string;
  readonly isFolder: boolean;
  /** The folders between it and the one that holds all arguments: empty, or ending in a slash. */
  readonly parent: string;
}

type LocalFile = FolderFile & { readonly path: string; readonly argument: Argument };

const FILES_MAX = 100_000;
/** The files that an import keeps beside its input. */
export const OWN_FILES = /\.phr-(?:checkpoint|imported)(?:\.new)?$/;

/**
 * Lists the inputs given on the command line. All arguments are sorted together, as an archive of them would be. Each
 * data file is then a separate input. The remaining files of a folder are grouped into one input, as are the remaining
 * files among the arguments. A single file is always treated as data.
 * @throws UsageError
 */
export async function listImportInputs(cwd: string, names: readonly string[]): Promise<ImportInputFile[]> {
  const files = listFiles(cwd, names);
  const [first] = files;
  if (names.length === 1 && first?.argument.isFolder === false) {
    if (!first.isSupported)
      throw new UsageError(`${first.name} is a pipe or a device: save its contents to a file first`);
    if (first.size === 0) throw new UsageError(`${first.name} is empty`);
    return [inputOf(first)];
  }
  const sorted = await sortFolder(files, chosenPart);
  const data = new Map(sorted.data.map((file) => [file.name, file]));
  const folders = new Map(
    files.map(({ name, argument }) => [name, argument.isFolder ? argument.path : undefined]),
  );
  const documents = new Map(
    sorted.documents.map((one) => [
      one.files[0]?.name,
      withEarlierParts(one, ({ name }) => folders.get(name)),
    ]),
  );
  const skipped = new Map(sorted.skipped.map((one) => [one.name, one]));
  // A named file that is empty or cannot be opened is an error, which the import reports.
  for (const file of files)
    if (!file.argument.isFolder && (file.size === 0 || !file.isSupported) && skipped.delete(file.name))
      data.set(file.name, file);

  const inputs: ImportInputFile[] = [];
  for (const [{ path, isFolder, parent }, own] of Map.groupBy(files, ({ argument }) => argument)) {
    inputs.push(...own.flatMap(({ name }) => data.get(name) ?? []).map(inputOf));
    if (!isFolder) continue;
    const left = [...skipped.values()].filter(({ name }) => name.startsWith(`${parent}${basename(path)}/`));
    for (const { name } of left) skipped.delete(name);
    const kept = own.flatMap(({ name }) => documents.get(name) ?? []);
    inputs.push(...groupOf({ path: `${path}${sep}`, name: basename(path) }, kept, left));
  }

  const loose = files.filter(({ name, argument }) => !argument.isFolder && !data.has(name));
  const lead = loose.find(({ name }) => !skipped.has(name)) ?? loose[0] ?? first;
  if (lead === undefined) return inputs;
  const name = basename(lead.path) + (loose.length > 1 ? ` and ${loose.length - 1} more` : '');
  const kept = loose.flatMap((file) => documents.get(file.name) ?? []);
  return [
    ...inputs,
    ...groupOf({ path: lead.path, name, named: loose.map(inputOf) }, kept, [...skipped.values()]),
  ];
}

/** The input that keeps a data file as a document. */
export function asDocument(file: ImportInputFile): ImportInputFile {
  const { member, ...place } = file;
  return member ? { ...place, rest: { data: [], documents: [fileDocument(member)], skipped: [] } } : file;
}

const inputOf = (member: LocalFile): ImportInputFile => ({
  path: member.path,
  name: member.name.slice(member.argument.parent.length),
  size: member.size,
  member,
  argument: member.argument.path,
});

function groupOf(
  place: Omit<ImportInputFile, 'size'>,
  documents: SortedFolder['documents'],
  skipped: SortedFolder['skipped'],
): ImportInputFile[] {
  const size = documents.reduce((sum, document) => sum + document.size, 0);
  return documents.length + skipped.length === 0
    ? []
    : [{ ...place, size, rest: { data: [], documents, skipped } }];
}

/** A wildcard also names system files such as Thumbs.db, but a name with a leading dot is meant. */
function chosenPart({ argument: { path, isFolder, parent } }: LocalFile): string {
  const name = basename(path);
  return isFolder || name.startsWith('.') ? `${parent}${name}/` : parent;
}

/** Names the files by their paths from the folder that holds all arguments. */
function listFiles(cwd: string, names: readonly string[]): LocalFile[] {
  const paths = names.map((name) => resolve(cwd, name));
  const parents = paths.map((path) => dirname(path).split(sep).filter(Boolean));
  const [first = []] = parents;
  const differing = first.findIndex((step, i) => parents.some((steps) => steps[i] !== step));
  const files = paths.flatMap((path, i) => {
    const name = basename(path);
    const stat = statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) throw new UsageError(`there is no file ${name}`);
    const steps = parents[i]?.slice(differing < 0 ? first.length : differing) ?? [];
    const argument = { path, isFolder: stat.isDirectory(), parent: [...steps, ''].join('/') };
    if (!argument.isFolder)
      return names.length > 1 && OWN_FILES.test(name) ? [] : fileAt(argument, path, name, stat);
    const found = filesIn(argument, path, name);
    if (found.length === 0) throw new UsageError(`${name} is a folder without files`);
    return found;
  });
  return [...new Map(files.map((file) => [file.path, file])).values()];
}

function filesIn(argument: Argument, folder: string, name: string, found: LocalFile[] = []): LocalFile[] {
  for (const entry of readdirSync(folder).toSorted()) {
    if (OWN_FILES.test(entry)) continue;
    const [path, called] = [join(folder, entry), `${name}/${entry}`];
    // Links are reported and not followed, and a hidden folder is reported as one file.
    const stat = lstatSync(path);
    if (stat.isDirectory() && !entry.startsWith('.')) filesIn(argument, path, called, found);
    else if (found.push(fileAt(argument, path, called, stat)) > FILES_MAX)
      throw new UsageError(`the folder has more than the limit of ${FILES_MAX} files`);
  }
  return found;
}

const fileAt = (argument: Argument, path: string, name: string, stat: Stats): LocalFile => ({
  ...seekableFolderFile(argument.parent + name, localFile(path, stat.size), stat.mtimeMs),
  isSupported: stat.isFile(),
  path,
  argument,
});
