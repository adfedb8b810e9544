/**
 * `phr import` of releases up to 0.6.0 packed the DICOM images of each named folder separately, and images that were
 * named one by one without their folders.
 */
import { sortFolder } from '../archive/sort-folder.ts';
import {
  dicomDocument,
  folderOf,
  type EarlierPart,
  type FolderFile,
  type ImportDocument,
} from '../documents/import-document.ts';

/**
 * Adds the documents that those releases made of a study, if they differ from it.
 * @param namedFolderOf the folder on the command line that holds a file; undefined if the file itself was named
 */
export function withEarlierParts(
  study: ImportDocument,
  namedFolderOf: (file: FolderFile) => string | undefined,
): ImportDocument {
  const groups = Map.groupBy(study.files, namedFolderOf);
  const folders = new Set(groups.get(undefined)?.map((file) => folderOf(file.name)));
  if (groups.size === 1 && folders.size <= 1) return study;
  // `sortFolder` copies its files, and names without folders may repeat.
  const originals = new Map(study.files.map((file) => [file.open, file]));
  const earlierParts = async (): Promise<EarlierPart[]> => {
    const parts: EarlierPart[] = [];
    for (const [folder, files] of groups) {
      const named = folder === undefined ? files.map(withoutFolders) : files;
      for (const earlier of (await sortFolder(named, ({ name }) => name)).documents) {
        const [first, ...others] = earlier.files.flatMap(({ open }) => originals.get(open) ?? []);
        if (first === undefined) continue;
        const packed = dicomDocument([first, ...others], []);
        parts.push({ earlier, current: { ...packed, describe: (knownOf) => earlier.describe(knownOf) } });
      }
    }
    return parts;
  };
  return { ...study, earlierParts };
}

const withoutFolders = (file: FolderFile): FolderFile => ({ ...file, name: file.name.replace(/^.*\//s, '') });
