/** What the files of one command say about each other. They are stored one by one, but must mean what an archive of them would. */
import { filePersonIds, ReportDates, type FilePerson, type Ownership, type Resource } from '#client/clinical';
import { choosePeople, findOwnership, findPeopleInFiles } from '#client/sdk';
import type { ImportInputFile } from './input-files.ts';
import { openImportFile, type ImportFileOptions } from './preview.ts';

/** Finds the people in the files, and the reports that date results in other files. */
export async function surveyFiles(
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
  knownOf: () => Promise<readonly Resource[]>,
) {
  const reportDates = new ReportDates();
  const openers = openersOf(files, { ...init, onRecord: (item) => reportDates.add(item) });
  return { ...(await findPeopleInFiles(openers, init.subject, knownOf)), reportDates };
}

/** Undefined if everybody's records are taken. */
export const ownershipIn = (
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
  everybody: readonly FilePerson[],
  taken: readonly FilePerson[],
): Promise<Ownership | undefined> =>
  findOwnership(openersOf(files, init), init.subject, choosePeople(everybody, filePersonIds(taken)));

function openersOf(files: readonly ImportInputFile[], init: ImportFileOptions) {
  const { people: _, stepDays: __, ...everybody } = init;
  return files.map(
    (file) => (more: Partial<ImportFileOptions>) => openImportFile(file, { ...everybody, ...more }),
  );
}
