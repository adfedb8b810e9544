import { lstatSync, readdirSync, statSync, type Stats } from 'node:fs';
import { basename, join, resolve, sep } from 'node:path';
import { seekableFolderFile, sortFolder, type FolderFile, type SortedFolder } from '#client/clinical';
import { UsageError } from '../../command.ts';
import { localFile } from '../../files/local-file.ts';

/** One input of an import, with the name that reports use for it. */
export interface ImportInputFile {
  /** The input's path, from which the names of the journal and the checkpoint are derived. */
  readonly path: string;
  readonly name: string;
  readonly size: number;
  /** Set for the input that groups a folder's non-data files: its documents and the skipped files. */
  readonly rest?: SortedFolder;
}

type LocalFile = FolderFile & { readonly path: string };

const FILES_MAX = 100_000;
/** The files that an import keeps beside its input. */
const OWN_FILES = /\.phr-(?:checkpoint|imported)(?:\.new)?$/;

/**
 * Lists the inputs given on the command line. Each data file is a separate input. The remaining files of a
 * folder are grouped into one input, as are the remaining files among several arguments. A single file is
 * always treated as data.
 * @throws UsageError
 */
export async function listImportInputs(cwd: string, names: readonly string[]): Promise<ImportInputFile[]> {
  const inputs: ImportInputFile[] = [];
  const named: LocalFile[] = [];
  for (const path of new Set(names.map((name) => resolve(cwd, name)))) {
    const name = basename(path);
    const stat = statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) throw new UsageError(`there is no file ${name}`);
    if (stat.isDirectory()) {
      const files = filesIn(path, name);
      if (files.length === 0) throw new UsageError(`${name} is a folder without files`);
      inputs.push(...inputsOf(await sortFolder(files, `${name}/`), `${path}${sep}`, name));
    } else if (names.length === 1 && stat.size === 0) throw new UsageError(`${name} is empty`);
    else if (names.length === 1 || !OWN_FILES.test(name)) {
      const file = folderFileAt(path, name, stat);
      inputs.push(file);
      if (names.length > 1) named.push(file);
    }
  }
  // A file named on the command line is never skipped: if it is not a document, the import reports the
  // problem.
  const { documents } = await sortFolder(named);
  const kept = new Set<object>(documents.flatMap(({ files }) => files));
  const first = named.find((file) => kept.has(file));
  if (first === undefined) return inputs;
  const name = kept.size > 1 ? `${first.name} and ${kept.size - 1} more` : first.name;
  return [
    ...inputs.filter((input) => !kept.has(input)),
    ...inputsOf({ data: [], documents, skipped: [] }, first.path, name),
  ];
}

function inputsOf(
  { data, documents, skipped }: SortedFolder<LocalFile>,
  path: string,
  name: string,
): ImportInputFile[] {
  const size = documents.reduce((sum, document) => sum + document.size, 0);
  const rest = { path, name, size, rest: { data: [], documents, skipped } };
  return documents.length + skipped.length === 0 ? [...data] : [...data, rest];
}

function filesIn(folder: string, name: string, found: LocalFile[] = []): LocalFile[] {
  for (const entry of readdirSync(folder).toSorted()) {
    if (OWN_FILES.test(entry)) continue;
    const [path, called] = [join(folder, entry), `${name}/${entry}`];
    // Links are reported and not followed, and a hidden folder is reported as one file.
    const stat = lstatSync(path);
    if (stat.isDirectory() && !entry.startsWith('.')) filesIn(path, called, found);
    else if (found.push(folderFileAt(path, called, stat)) > FILES_MAX)
      throw new UsageError(`the folder has more than the limit of ${FILES_MAX} files`);
  }
  return found;
}

const folderFileAt = (path: string, name: string, stat: Stats): LocalFile => ({
  ...seekableFolderFile(name, localFile(path, stat.size), stat.mtimeMs),
  isSupported: stat.isFile(),
  path,
});
