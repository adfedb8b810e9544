/** Identifies the people in files, before anything is stored. */
import {
  FilePeople,
  RecordsError,
  selectPeople,
  type FilePerson,
  type ImportFormat,
  type OpenedFile,
  type Resource,
} from '#client/clinical';

/**
 * Export formats of devices and apps. These files name no patient and are assumed to be about the chart's
 * owner.
 */
const OWNER_ONLY_FORMATS: ReadonlySet<ImportFormat> = new Set(['csv', 'xlsx', 'json', 'apple-health', 'ecg']);
const ACCOUNT_ID = /^[0-9a-f]{64}$/;

/**
 * Lists the people in each file, and whether they match the patient. Bulk data has its Patients in one file and their
 * records in others, so the files are read together.
 * @param subject the patient's FHIR reference
 * @param knownOf loads the Patient resources that identify her; only called if a file names somebody
 */
export async function findPeopleInFiles(
  files: readonly (() => Promise<OpenedFile>)[],
  subject: string,
  knownOf: () => Promise<readonly Resource[]>,
): Promise<FilePerson[][]> {
  const own = subject.replace(/^.*\//, '');
  const all = new FilePeople();
  const found: FilePeople[] = [];
  for (const open of files) {
    const inFile = new FilePeople();
    found.push(inFile);
    try {
      const { format, items } = await open();
      for await (const item of items) {
        if (OWNER_ONLY_FORMATS.has(format)) break;
        if (item.kind === 'record') for (const people of [all, inFile]) people.add(item);
      }
    } catch (error) {
      // The import itself will report what is wrong with the file.
      if (!(error instanceof RecordsError)) throw error;
    }
  }
  const known = all.list([], own).length === 0 ? [] : await knownOf();
  for (const people of found) people.learnFrom(all);
  return found.map((people) => people.list(known, own));
}

/**
 * Sets `isTaken` for the chosen people, or else for the patient. Another account counts as the patient only
 * if its details match.
 */
export function choosePeople(
  people: readonly FilePerson[],
  chosen: readonly string[] | undefined,
): FilePerson[] {
  const taken = selectPeople(people, chosen).filter(
    ({ id, isOther }) => chosen !== undefined || isOther === false || !ACCOUNT_ID.test(id),
  );
  return people.map((person) => ({ ...person, isTaken: taken.includes(person) }));
}
