/** Finds the patients whom a file is about, so that the user can choose whose records to import. */
import { at, objectsOf, SUBJECT_MEMBERS, textOf, type JsonObject, type Resource } from '../resource.ts';
import type { ImportItem } from './import-item.ts';
import { matchPatients } from './patient-match.ts';

type ImportRecord = Extract<ImportItem, { kind: 'record' }>;

/** Somebody whom records of a file are about. */
export interface FilePerson {
  /** Id of the Patient in the file, without the place where it comes from. */
  readonly id: string;
  /** By which records of the file name her as well. */
  readonly otherIds?: readonly string[];
  readonly name?: string;
  readonly born?: string;
  readonly records: number;
  /** She is not the patient whose record this is; left out where nothing tells. */
  readonly isOther?: boolean;
  /** Her records are taken without a word of the person who imports. */
  readonly isTaken: boolean;
}

/** What a Patient or a reference says of who she is. */
interface Named {
  readonly id: string;
  readonly patient: JsonObject;
}

const namedBy = (patient: JsonObject, id: string | undefined): Named | undefined => {
  const known = id ?? nameOf(patient);
  if (known === undefined) return undefined;
  const { name, birthDate, identifier } = patient;
  return { id: known, patient: { name, birthDate, identifier } };
};

/** The Patient whom a resource is about, by its id in the file; one inside the resource, or without an id, by the name. */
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

/** Type and id of a reference or an address; `urn:uuid:` names no type, and subjects are patients. */
function placeOf(reference: string): { type: string; id?: string } {
  const [, type = 'Patient', id] =
    /(?:([A-Z][A-Za-z]+)\/|urn:uuid:)([^/]+)(?:\/_history\/.*)?$/.exec(reference) ?? [];
  return { type, ...(id === undefined ? {} : { id }) };
}

export const subjectPatientId = (resource: Resource): string | undefined => subjectOf(resource)?.id;

function nameOf(patient: JsonObject): string | undefined {
  const [name] = objectsOf(patient['name']);
  if (name === undefined) return undefined;
  const given = Array.isArray(name['given']) ? name['given'].filter((one) => typeof one === 'string') : [];
  const parts = [...given, textOf(name['family']) ?? ''].filter((part) => part !== '');
  return textOf(name['text']) ?? (parts.length === 0 ? undefined : parts.join(' '));
}

/** Who the records of a file, or of several, are about, with what their Patients say of them. */
export class FilePeople {
  readonly #people = new Map<string, { patient: JsonObject; isOwn: boolean; records: number }>();
  /** Of tables: "Papa" and "User 1" tell nobody apart, so they are named and not judged. */
  readonly #called = new Map<string, number>();
  /** The id of a Patient by the one in the address that a Bundle gives it. */
  readonly #ids = new Map<string, string>();

  /** A record of a file, with what its place there says of whom it is about. */
  add({ resource, url, person: called }: Pick<ImportRecord, 'resource' | 'url' | 'person'>): void {
    if (called !== undefined) {
      this.#called.set(called, (this.#called.get(called) ?? 0) + 1);
      return;
    }
    const person = subjectOf(resource);
    if (person === undefined) return;
    const { id, patient } = person;
    const isOwn = resource.resourceType === 'Patient';
    const inUrl = isOwn && url !== undefined ? placeOf(url).id : undefined;
    if (inUrl !== undefined && inUrl !== id) this.#ids.set(inUrl, id);
    const known = this.#people.get(id) ?? { patient, isOwn, records: 0 };
    this.#people.set(id, known);
    known.records += 1;
    // Her own Patient knows her better than a reference.
    if (isOwn || (!known.isOwn && nameOf(known.patient) === undefined))
      Object.assign(known, { patient, isOwn });
  }

  /** Takes over what the Patients of other files say: bulk data has them in a file of their own. */
  learnFrom(others: FilePeople): void {
    for (const [id, person] of this.#people) {
      const { patient, isOwn = false } = others.#people.get(id) ?? {};
      if (isOwn && !person.isOwn) Object.assign(person, { patient, isOwn });
    }
  }

  /** `Anna Muster (born 1971-03-14)`, or the id where the file has no name. */
  label(id: string): string {
    const { patient = {} } = this.#people.get(this.#ids.get(id) ?? id) ?? {};
    const born = textOf(patient['birthDate']);
    return `${nameOf(patient) ?? `Patient/${id}`}${born === undefined ? '' : ` (born ${born})`}`;
  }

  /**
   * @param known Patients that say whose record it is
   * @param own id of who imports, by which the import itself names her
   */
  list(known: readonly JsonObject[] = [], own?: string): FilePerson[] {
    const all = [...this.#people].filter(([id]) => id !== own && !this.#ids.has(id));
    const standings = matchPatients(
      all.map(([, { patient }]) => patient),
      known,
    );
    const called = [...this.#called].map(([id, records]) => ({ id, name: id, records, isTaken: true }));
    const named = all.map(([id, { patient, records }], i) => {
      const { isPatient, isTaken = false } = standings[i] ?? {};
      const otherIds = [...this.#ids].flatMap(([other, same]) => (same === id ? [other] : []));
      const [name, born] = [nameOf(patient), textOf(patient['birthDate'])];
      return {
        id,
        ...(otherIds.length === 0 ? {} : { otherIds }),
        ...(name === undefined ? {} : { name }),
        ...(born === undefined ? {} : { born }),
        records: otherIds.reduce((sum, other) => sum + (this.#people.get(other)?.records ?? 0), records),
        ...(isPatient === undefined ? {} : { isOther: !isPatient }),
        isTaken,
      };
    });
    return [...named, ...called];
  }
}

/** Whose records are taken: of those whom somebody named, by id or name; else of those who need no word. */
export const selectPeople = (people: readonly FilePerson[], named?: readonly string[]): FilePerson[] =>
  people.filter((person) =>
    named === undefined
      ? person.isTaken
      : [...filePersonIds([person]), person.name ?? person.id].some((one) => named.includes(one)),
  );

/** Every id by which a file names these people, for `ImportAnswers.people`. */
export const filePersonIds = (people: readonly FilePerson[]): string[] =>
  people.flatMap(({ id, otherIds = [] }) => [id, ...otherIds]);
