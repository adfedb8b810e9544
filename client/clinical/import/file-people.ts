/** Finds the patients whom a file is about, so that the user can choose whose records to import. */
import {
  isAccountReference,
  parseReference,
  referenceTextOf,
  resourceSubject,
} from '../identity/reference.ts';
import { mayFollowDocument, sectionEntries } from '../identity/subjects.ts';
import { at, objectsOf, SUBJECT_MEMBERS, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { ImportItem } from './import-item.ts';
import { matchPatient, matchPatients } from './patient-match.ts';

type ImportRecord = Extract<ImportItem, { kind: 'record' }>;

/** A person who is the subject of records in a file. */
export interface FilePerson {
  /** The Patient's id in the file, without its server. */
  readonly id: string;
  /** Other ids by which the file refers to this person. */
  readonly otherIds?: readonly string[];
  readonly name?: string;
  readonly born?: string;
  readonly records: number;
  /** Whether this is somebody other than the record's patient; omitted if unknown. */
  readonly isOther?: boolean;
  /** Set with `isOther` if only the name differs, so this person may still be the patient. */
  readonly isUnsure?: true;
  /** Whether this person's records are imported without confirmation. */
  readonly isTaken: boolean;
}

/** The identity given by a Patient resource or a reference. */
interface Named {
  readonly id: string;
  readonly patient: JsonObject;
}

const namedBy = (patient: JsonObject, id: string | undefined): Named | undefined => {
  const known = id ?? nameOf(patient);
  if (known === undefined) return undefined;
  const { name, birthDate, identifier, gender, multipleBirthInteger } = patient;
  return {
    id: known,
    patient: { resourceType: 'Patient', name, birthDate, identifier, gender, multipleBirthInteger },
  };
};

/**
 * The subject of a resource, identified by its id in the file, or by name if the Patient is contained or has
 * no id.
 */
function subjectOf(resource: Resource): Named | undefined {
  if (resource.resourceType === 'Patient') return namedBy(resource, textOf(resource['id']));
  for (const member of SUBJECT_MEMBERS) {
    const [reference, display] = [
      textOf(at(resource, member, 'reference')),
      textOf(at(resource, member, 'display')),
    ];
    const patient = display === undefined ? {} : { name: [{ text: display }] };
    if (reference === undefined && display === undefined) continue;
    if (reference === undefined) return { id: display ?? '', patient };
    if (reference.startsWith('#')) {
      const inside = objectsOf(resource['contained']).find((one) => one['id'] === reference.slice(1));
      return inside?.['resourceType'] === 'Patient' ? namedBy(inside, undefined) : undefined;
    }
    const { type, id } = placeOf(reference);
    return type === 'Patient' && id !== undefined ? { id, patient } : undefined;
  }
  return undefined;
}

/** The type and id in a reference or URL. `urn:uuid:` has no type, so Patient is assumed. */
function placeOf(reference: string): { type: string; id?: string } {
  const [, type = 'Patient', id] =
    /(?:([A-Z][A-Za-z]+)\/|urn:uuid:)([^/]+)(?:\/_history\/.*)?$/.exec(reference) ?? [];
  return { type, ...(id === undefined ? {} : { id }) };
}

export const subjectPatientId = (resource: Resource): string | undefined => subjectOf(resource)?.id;

/**
 * The ids of an item's subject: its full URL if a server is known, then its bare id. Two servers may use one
 * id for different people.
 */
export function subjectIdsOf({ resource, origin }: Pick<ImportRecord, 'resource' | 'origin'>): string[] {
  const id = subjectPatientId(resource);
  if (id === undefined) return [];
  const { server = origin?.server } = parseReference(referenceTextOf(resourceSubject(resource)) ?? '');
  return server === undefined ? [id] : [`${server}/Patient/${id}`, id];
}

/** The data collected for one patient id on one server. */
interface Entry extends Named {
  /** Whether the file contains the Patient resource, and not only references to it. */
  readonly isOwn: boolean;
  readonly records: number;
  readonly otherIds?: readonly string[];
}

/** Merges several entries into one person with the id of `main`. */
const joined = (main: Entry, all: readonly Entry[]): Entry => ({
  ...main,
  records: all.reduce((sum, { records }) => sum + records, 0),
  otherIds: [...new Set(all.flatMap(({ id, otherIds = [] }) => [id, ...otherIds]))].filter(
    (id) => id !== main.id,
  ),
});

/** The entry with the most identifying details. */
const fullest = (all: readonly Entry[]): Entry | undefined =>
  all.find(({ isOwn }) => isOwn) ?? all.find(({ patient }) => nameOf(patient) !== undefined) ?? all[0];

function nameOf(patient: JsonObject): string | undefined {
  const [name] = objectsOf(patient['name']);
  if (name === undefined) return undefined;
  const given = Array.isArray(name['given']) ? name['given'].filter((one) => typeof one === 'string') : [];
  const parts = [...given, textOf(name['family']) ?? ''].filter((part) => part !== '');
  return textOf(name['text']) ?? (parts.length === 0 ? undefined : parts.join(' '));
}

/**
 * Collects the subjects of the records in one or more files, with the details from their Patient resources.
 */
export class FilePeople {
  /** Keyed by the first id from `subjectIdsOf`. */
  readonly #people = new Map<string, Entry>();
  /**
   * Names from tables. Labels such as "Papa" or "User 1" identify nobody, so they are listed but not compared
   * with the patient.
   */
  readonly #called = new Map<string, number>();
  /** Maps the id in a Patient's full URL to the Patient's own id. */
  readonly #ids = new Map<string, string>();
  /** The subject of the document that lists an entry, by the entry's id. */
  readonly #listedFor = new Map<string | undefined, string>();
  /**
   * For each subject id, the person whose documents list every entry with that subject, or null if there is
   * no such person.
   */
  readonly #loose = new Map<string, string | null>();
  /**
   * Whether the file is an export of one account, in which each source may use a different id for the
   * patient.
   */
  #isExport = false;

  /** Adds a record, using its context in the file to determine its subject. */
  add(item: Pick<ImportRecord, 'resource' | 'url' | 'person' | 'origin' | 'copyOf'>): void {
    const { resource, url, person: called } = item;
    if (called !== undefined) {
      this.#called.set(called, (this.#called.get(called) ?? 0) + 1);
      return;
    }
    const person = subjectOf(resource);
    const [key] = subjectIdsOf(item);
    if (person === undefined || key === undefined) return;
    const isOwn = resource.resourceType === 'Patient';
    this.#noteListing(item, person.id);
    const inUrl = isOwn && url !== undefined ? placeOf(url).id : undefined;
    if (inUrl !== undefined && inUrl !== person.id) this.#ids.set(inUrl, person.id);
    this.#isExport ||=
      item.copyOf !== undefined || (item.origin !== undefined && isAccountReference(`Patient/${person.id}`));
    const before = this.#people.get(key);
    const entry = { ...person, isOwn, records: 1 };
    const best = isOwn || before === undefined ? entry : (fullest([before, entry]) ?? entry);
    this.#people.set(key, { ...best, records: (before?.records ?? 0) + 1 });
  }

  /**
   * Records the subject of each entry that a Composition lists. A document's Composition comes before its
   * entries.
   */
  #noteListing({ resource, origin }: Pick<ImportRecord, 'resource' | 'origin'>, id: string): void {
    if (resource.resourceType === 'Composition')
      for (const entry of sectionEntries(resource)) {
        const listed = placeOf(referenceTextOf(entry) ?? '').id;
        if (listed !== undefined) this.#listedFor.set(listed, id);
      }
    const owner =
      this.#listedFor.get(textOf(resource['id'])) ?? this.#listedFor.get(placeOf(origin?.fullUrl ?? '').id);
    const follows = owner !== undefined && resource.resourceType !== 'Patient' && mayFollowDocument(resource);
    const before = this.#loose.get(id);
    this.#loose.set(id, follows && (before === undefined || before === owner) ? owner : null);
  }

  /** Copies Patient details from other files, since bulk data keeps Patients in a separate file. */
  learnFrom(others: FilePeople): void {
    this.#isExport ||= others.#isExport;
    for (const [key, person] of this.#people) {
      const other = others.#people.get(key);
      if (other?.isOwn === true && !person.isOwn)
        this.#people.set(key, { ...other, records: person.records });
    }
  }

  /** Returns a label such as `Anna Muster (born 1971-03-14)`, or the id if the file has no name. */
  label(id: string): string {
    const named = this.#ids.get(id) ?? id;
    const { patient = {} } = fullest([...this.#people.values()].filter((one) => one.id === named)) ?? {};
    const born = textOf(patient['birthDate']);
    return `${nameOf(patient) ?? `Patient/${id}`}${born === undefined ? '' : ` (born ${born})`}`;
  }

  /**
   * @param known Patient resources that identify the record's owner
   * @param own the importer's id, which resources generated by the import use as their subject
   */
  list(known: readonly JsonObject[] = [], own?: string): FilePerson[] {
    const distinct = this.#distinct().filter(({ id }) => id !== own);
    const all = this.#isExport ? joinExported(distinct, known) : distinct;
    const matches = matchPatients(
      all.map(({ patient }) => patient),
      known,
    );
    const called = [...this.#called].map(([id, records]) => ({ id, name: id, records, isTaken: true }));
    const named = all.map(({ id, patient, records, otherIds = [] }, i): FilePerson => {
      const { match = 'unknown', isTaken = false } = matches[i] ?? {};
      const [name, born] = [nameOf(patient), textOf(patient['birthDate'])];
      return {
        id,
        ...(otherIds.length === 0 ? {} : { otherIds }),
        ...(name === undefined ? {} : { name }),
        ...(born === undefined ? {} : { born }),
        records,
        ...(match === 'unknown' ? {} : { isOther: match !== 'same' }),
        ...(match === 'unsure' && { isUnsure: true }),
        isTaken,
      };
    });
    return [...named, ...called];
  }

  /**
   * One entry per id. If servers use the same id for different people, those people are keyed by full URL
   * instead.
   */
  #distinct(): Entry[] {
    const byId = Map.groupBy(this.#people, ([, { id, isOwn }]) => {
      const meant = (isOwn || this.#ids.has(id) ? undefined : this.#loose.get(id)) ?? id;
      return this.#ids.get(meant) ?? meant;
    });
    return [...byId.values()].flatMap((group) => {
      const entries = group.map(([, entry]) => entry);
      const main = fullest(entries);
      if (main === undefined) return [];
      const isOne = entries.every(
        ({ isOwn, patient }) => !isOwn || ['same', 'unknown'].includes(matchPatient(patient, [main.patient])),
      );
      return isOne ? [joined(main, entries)] : group.map(([id, entry]) => ({ ...entry, id }));
    });
  }
}

/**
 * Merges the people in one of our exports. An export is one patient's record, so everybody in it is that
 * patient unless their birth date differs.
 */
function joinExported(people: readonly Entry[], known: readonly JsonObject[]): readonly Entry[] {
  const byRecords = people.toSorted((a, b) => b.records - a.records);
  const main =
    byRecords.find(({ patient }) => matchPatient(patient, known) === 'same') ??
    byRecords.find(({ id, isOwn }) => isOwn && isAccountReference(`Patient/${id}`)) ??
    fullest(byRecords);
  if (main === undefined) return people;
  const others = people.filter(({ patient }) => matchPatient(patient, [main.patient]) === 'different');
  const hers = people.filter((one) => !others.includes(one));
  return [joined(main, hers), ...others];
}

/**
 * Classifies each person as the patient or somebody else, for `openRecords` to store with their records. A
 * person who differs from the patient only by name stays undecided, and those records are shown with a
 * warning.
 */
export function settleSubjects(taken: readonly FilePerson[]): Map<string, 'patient' | 'other'> {
  return new Map(
    taken.flatMap((person) => {
      const { isOther, isUnsure, name, born } = person;
      const isSettled = isOther === undefined ? name === undefined && born === undefined : isUnsure !== true;
      const about = isOther === true ? 'other' : 'patient';
      return isSettled ? filePersonIds([person]).map((id) => [id, about] as const) : [];
    }),
  );
}

/**
 * The people whose records are imported: those selected by id or name, or else those who need no
 * confirmation.
 */
export const selectPeople = (people: readonly FilePerson[], named?: readonly string[]): FilePerson[] =>
  people.filter((person) =>
    named === undefined
      ? person.isTaken
      : [...filePersonIds([person]), person.name ?? person.id].some((one) => named.includes(one)),
  );

/** Every id by which a file names these people, for `ImportAnswers.people`. */
export const filePersonIds = (people: readonly FilePerson[]): string[] =>
  people.flatMap(({ id, otherIds = [] }) => [id, ...otherIds]);
