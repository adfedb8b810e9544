import { readdirSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { UsageError } from '../../command.ts';

/** A file that is to be imported, with the name by which reports call it. */
export interface ImportInputFile {
  readonly path: string;
  readonly name: string;
  readonly size: number;
}

const FILES_MAX = 100_000;
/** Hidden files, what an import keeps beside the file that it reads, and the list of the others in bulk data. */
const OWN_FILES = /^\.|^manifest\.json$|\.phr-(?:checkpoint|imported)(?:\.new)?$/;

/** The files that the command line names, folders with all that is in them. @throws UsageError */
export function listImportInputs(cwd: string, names: readonly string[]): ImportInputFile[] {
  const files = names.flatMap((name) => {
    const path = resolve(cwd, name);
    const stat = statSync(path, { throwIfNoEntry: false });
    if (stat === undefined) throw new UsageError(`there is no file ${basename(name)}`);
    if (!stat.isDirectory()) {
      if (stat.size === 0 && names.length === 1) throw new UsageError(`${basename(name)} is empty`);
      return [{ path, name: basename(name), size: stat.size }];
    }
    const found = filesIn(path, basename(path));
    if (found.length === 0) throw new UsageError(`${basename(path)} is a folder without files`);
    return found;
  });
  if (files.length > FILES_MAX) throw new UsageError(`these are more than ${FILES_MAX} files`);
  return files;
}

function filesIn(folder: string, name: string): ImportInputFile[] {
  return readdirSync(folder, { withFileTypes: true })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .filter((entry) => !OWN_FILES.test(entry.name))
    .flatMap((entry) => {
      const [path, called] = [join(folder, entry.name), `${name}/${entry.name}`];
      if (entry.isDirectory()) return filesIn(path, called);
      const size = entry.isFile() ? statSync(path).size : 0;
      return size === 0 ? [] : [{ path, name: called, size }];
    });
}
