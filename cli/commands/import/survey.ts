/** What the files of one command say about each other. They are stored one by one, but must mean what an archive of them would. */
import {
  filePersonIds,
  isSamePerson,
  ReportDates,
  selectPeople,
  subjectIdsOf,
  type FilePerson,
  type ImportAnswers,
  type Ownership,
} from '#client/clinical';
import { choosePeople, findOwnership, findPeopleInFiles } from '#client/sdk';
import type { ImportInputFile } from './input-files.ts';
import { openImportFile, type ImportFileOptions } from './preview.ts';

/** Finds the people in the files, and the reports that date results in other files. */
export async function surveyFiles(files: readonly ImportInputFile[], init: ImportFileOptions) {
  const reportDates = new ReportDates();
  const idsBySource = new Map<string, Set<string>>();
  const onRecord: ImportFileOptions['onRecord'] = (item) => {
    reportDates.add(item);
    const [full, id] = subjectIdsOf(item);
    if (full === undefined || id === undefined) return;
    const source = full.slice(0, -id.length);
    idsBySource.set(source, (idsBySource.get(source) ?? new Set<string>()).add(id));
  };
  const { everybody, byFile } = await findPeopleInFiles(
    openersOf(files, { ...init, onRecord }),
    init.subject,
    init.knownOf ?? (async () => []),
  );
  const byArgument = [...Map.groupBy(byFile, (_, i) => files[i]?.argument).values()];
  const isOnePerson =
    everybody.length > 1 &&
    byArgument.every((people) => isAtMostOne(people.flat())) &&
    mayBeThePatient(everybody) &&
    [...idsBySource.values()].every((ids) => isAtMostOne(selectPeople(everybody, [...ids])));
  const judged = (people: FilePerson[]): FilePerson[] =>
    isOnePerson ? people.map((one) => ({ ...one, isTaken: one.isOther !== true })) : people;
  return { everybody: judged(everybody), byFile: byFile.map(judged), reportDates, isOnePerson };
}

/** Two ids in one source are two people, unless both are known to be the patient's. */
const isAtMostOne = (people: readonly FilePerson[]): boolean =>
  new Set(people.map(({ id, isOther }) => (isOther === false ? undefined : id))).size <= 1;

/** Each hospital has its own id for a patient, and may know her by an earlier family name or give no name at all. */
function mayBeThePatient(people: readonly FilePerson[]): boolean {
  if (people.some(({ isOther, isUnsure, born }) => isOther && !(isUnsure && born))) return false;
  const details = people.map(({ name = '', born }) => {
    const [given, ...family] = name.split(' ');
    return { name: [{ given: [given], family: family.join(' ') }], birthDate: born };
  });
  const isDoubted = (i: number): boolean => people[i]?.isOther !== false;
  return details.every((one, i) => !isDoubted(i) || details.every((other) => isSamePerson(one, other)));
}

/** Adds people's ids to `--about`. Its own values stay, because they may name somebody in a table. */
export const withPeople = ({ people = [] }: ImportAnswers, taken: readonly FilePerson[]): string[] => [
  ...new Set([...people, ...filePersonIds(taken)]),
];

/** Undefined if everybody's records are taken. */
export const ownershipIn = (
  files: readonly ImportInputFile[],
  init: ImportFileOptions,
  everybody: readonly FilePerson[],
  taken: readonly FilePerson[],
): Promise<Ownership | undefined> =>
  findOwnership(openersOf(files, init), init.subject, choosePeople(everybody, filePersonIds(taken)));

function openersOf(files: readonly ImportInputFile[], init: ImportFileOptions) {
  const { people: _, stepDays: __, ownership: ___, ...everybody } = init;
  return files.map(
    (file) => (more: Partial<ImportFileOptions>) => openImportFile(file, { ...everybody, ...more }),
  );
}
