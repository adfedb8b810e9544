/** Identifies the people in files, before anything is stored. */
import {
  compareStated,
  FilePeople,
  filePersonIds,
  Ownership,
  RecordsError,
  selectPeople,
  statedPersonId,
  subjectIdsOf,
  subjectNumberOf,
  type FilePerson,
  type ImportFormat,
  type ImportItem,
  type JsonObject,
  type OpenedFile,
  type OpenRecordsOptions,
  type StatedPerson,
} from '#client/clinical';

/**
 * How each format says whom it is about: by Patients and subjects, or only by details beside its readings, without which
 * it is taken to be the patient's. FHIR with sorted keys can pass for an app's JSON.
 */
const NAMED_BY: Readonly<Record<ImportFormat, 'subjects' | 'details'>> = {
  bundle: 'subjects',
  ndjson: 'subjects',
  'fhir-xml': 'subjects',
  cda: 'subjects',
  hl7: 'subjects',
  zip: 'subjects',
  folder: 'subjects',
  json: 'details',
  csv: 'details',
  xlsx: 'details',
  'apple-health': 'details',
  ecg: 'details',
};
const ACCOUNT_ID = /^[0-9a-f]{64}$/;

/** Opens a file for one pass. */
type Opener = (more: Pick<OpenRecordsOptions, 'onRecord'>) => Promise<OpenedFile>;

/**
 * Lists the people in an import, and whether they match the patient. Bulk data has its Patients in one file and their
 * records in others, so the files are judged together.
 * @param subject the patient's FHIR reference
 * @param knownOf loads the Patient resources that identify her; only called if a file names somebody
 */
export async function findPeopleInFiles(
  files: readonly Opener[],
  subject: string,
  knownOf: () => Promise<readonly JsonObject[]>,
): Promise<{ everybody: FilePerson[]; byFile: FilePerson[][] }> {
  const all = new FilePeople();
  let loading: ReturnType<typeof knownOf> | undefined;
  const known = () => (loading ??= knownOf());
  const isStranger = async (person: StatedPerson) => compareStated(person, await known()) === 'different';
  const counts: Map<string | undefined, number>[] = [];
  for (const open of files) {
    const inFile = new Map<string | undefined, number>();
    counts.push(inFile);
    for await (const item of itemsIn(() => open({}), isStranger)) {
      if (item.kind === 'reject') all.addSkipped(item);
      if (item.kind !== 'record') continue;
      all.add(item);
      const label = item.stated ? statedPersonId(item.stated) : item.person;
      for (const id of [label, subjectNumberOf(item.resource), ...subjectIdsOf(item)])
        inFile.set(id, (inFile.get(id) ?? 0) + 1);
    }
  }
  const own = idIn(subject);
  const everybody = all.list(all.namesAnybody(own) ? await known() : [], own);
  const places = Map.groupBy(
    everybody.flatMap((person, place) => filePersonIds([person]).map((id) => ({ id, person, place }))),
    ({ id }): string | undefined => id,
  );
  const byFile = counts.map((inFile) => {
    const found = [...inFile.keys()]
      .flatMap((id) => places.get(id) ?? [])
      .toSorted((a, b) => a.place - b.place);
    return [...Map.groupBy(found, ({ person }) => person)].map(([person, ids]) => ({
      ...person,
      records: ids.reduce((sum, { id }) => sum + (inFile.get(id) ?? 0), 0),
    }));
  });
  return { everybody, byFile };
}

/** Reads the files again if some of their people are left out, to learn whose the entries without a patient are. */
export async function findOwnership(
  files: readonly Opener[],
  subject: string,
  people: readonly FilePerson[],
): Promise<Ownership | undefined> {
  const others = filePersonIds(people.filter(({ isTaken }) => !isTaken));
  if (others.length === 0) return undefined;
  const ownership = new Ownership([idIn(subject), ...filePersonIds(selectPeople(people))], others);
  for (const open of files)
    for await (const _ of itemsIn(() => open({ onRecord: (item, file) => ownership.add(item, file) })));
  ownership.settle();
  return ownership;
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

const idIn = (reference: string): string => reference.replace(/^.*\//, '');

/**
 * The items of a file that may name people.
 * @param isStranger decides whether the rest of a phone's export, which can be huge and has one owner, must be counted
 */
async function* itemsIn(
  open: () => Promise<OpenedFile>,
  isStranger?: (person: StatedPerson) => Promise<boolean>,
): AsyncGenerator<ImportItem> {
  try {
    const { format, items } = await open();
    for await (const item of items) {
      if (NAMED_BY[format] === 'subjects') yield item;
      else if (item.kind !== 'record') continue;
      // Only FHIR records have an origin.
      else if (item.origin) yield item;
      else if (item.stated) {
        // A label alone gives nobody to choose.
        const { person: _, ...unlabelled } = item;
        yield unlabelled;
        if (format === 'apple-health' && !(await isStranger?.(item.stated))) break;
      }
      // The first reading shows that a file has no such details.
      else if (!item.isAmongStated) break;
    }
  } catch (error) {
    // The import itself will report what is wrong with the file.
    if (!(error instanceof RecordsError)) throw error;
  }
}
