import {
  at,
  isObject,
  objectsOf,
  resourceTypeOf,
  SUBJECT_MEMBERS,
  textOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { conceptCodes } from './datatypes/codeable-concept.ts';
import { decimalOf } from './datatypes/decimal.ts';
import { fhirDateStartMs } from './datatypes/date.ts';

/** What the rest of a record says about one resource of it. */
export interface RecordContext {
  /** Whose record it is; null when no Patient in it says so. */
  readonly patient: Resource | null;
  readonly resources: readonly Resource[];
  /** Language of the reader, for names that come in several. */
  readonly language: string;
  readonly nowMs: number;
  /** What a reference leads to: a resource of the record, or one that `from` contains. */
  resolve(reference: unknown, from?: JsonObject): Resource | undefined;
  /** Whether a reference is to somebody who is not the patient. */
  isSomebodyElse(reference: unknown, from?: JsonObject): boolean;
  /** A newer version of the same resource is there. */
  isSuperseded(resource: unknown): boolean;
  /** A short name for the hospital, server or file that a resource came from; undefined when that is not known. */
  sourceOf(resource: unknown): string | undefined;
}

export interface RecordContextInit {
  readonly nowMs: number;
  readonly language?: string;
  /** Resources by the full URL that a Bundle gives them. */
  readonly urls?: ReadonlyMap<string, Resource>;
  /**
   * All of it comes from one system, so that another reference is another person. A record that several hospitals wrote
   * names the same person in as many ways; there somebody is another one only when her own Patient says so.
   */
  readonly isOneSource?: boolean;
  /** Who the patient is by her account, as a Patient: then no file of somebody else makes the record hers. */
  readonly known?: Resource | undefined;
}

/** `Type/id` of a reference, whatever stands before and behind it; `urn:uuid:` as it is. */
function keyOf(reference: unknown): string | undefined {
  const text = typeof reference === 'string' ? reference : textOf(at(reference, 'reference'));
  if (text === undefined) return undefined;
  const match = /([A-Z][A-Za-z]+\/[^/\s]+)(?:\/_history\/[^/]+)?$/.exec(text);
  return match?.[1] ?? text;
}

const ownKey = (resource: JsonObject): string | undefined => {
  const id = textOf(resource['id']);
  return id === undefined ? undefined : `${resourceTypeOf(resource)}/${id}`;
};

/** Whether two references name the same thing. */
export const isSameReference = (a: unknown, b: unknown): boolean =>
  keyOf(a) !== undefined && keyOf(a) === keyOf(b);

/** Whom a resource names as its subject. */
export const resourceSubject = (resource: JsonObject): unknown =>
  SUBJECT_MEMBERS.map((member) => resource[member]).find(
    (one) => keyOf(one) !== undefined || textOf(at(one, 'display')) !== undefined,
  );

/** Reads a whole record once: who it is about, what replaces what. */
export function createRecordContext(resources: readonly unknown[], init: RecordContextInit): RecordContext {
  const all = resources.filter((one): one is Resource => resourceTypeOf(one) !== '');
  const superseded = supersededIn(all);
  const byKey = new Map<string, Resource>();
  for (const [url, resource] of init.urls ?? []) byKey.set(url, resource);
  for (const resource of all) {
    const key = ownKey(resource);
    if (key === undefined || superseded.has(resource)) continue;
    byKey.set(key, resource);
    byKey.set(`urn:uuid:${textOf(resource['id'])}`, resource);
  }
  const resolve = (reference: unknown, from?: JsonObject): Resource | undefined => {
    const text = typeof reference === 'string' ? reference : textOf(at(reference, 'reference'));
    if (text === undefined) return undefined;
    const inside = objectsOf(from?.['contained']) as Resource[];
    if (text.startsWith('#')) return inside.find(({ id }) => id === text.slice(1) || id === text);
    return byKey.get(text) ?? byKey.get(keyOf(text) ?? '');
  };
  const patient = init.known === undefined ? patientOf(all, resolve) : sameIn(all, init.known);
  const home =
    patient === null ? mostCommon(all.flatMap((one) => keyOf(resourceSubject(one)) ?? [])) : undefined;
  const isSomebodyElse = (reference: unknown, from?: JsonObject): boolean => {
    const key = keyOf(reference);
    const found = resolve(reference, from);
    if (found !== undefined && found.resourceType !== 'Patient') return true;
    if (found !== undefined && patient !== null) return !isSamePerson(found, patient);
    const type = /^([A-Z][A-Za-z]+)\//.exec(key ?? '')?.[1];
    if (type !== undefined && type !== 'Patient') return true;
    if (patient === null)
      return home !== undefined && key !== undefined && key !== home && init.isOneSource === true;
    const display = textOf(at(reference, 'display'));
    if (
      key !== undefined &&
      init.isOneSource === true &&
      ownKey(patient) !== undefined &&
      !key.startsWith('#')
    )
      return true;
    return display !== undefined && !sharesName(wordsOf(display), personWords(patient));
  };
  const urlOf = new Map([...(init.urls ?? [])].map(([url, resource]) => [resource as unknown, url]));
  return {
    patient,
    resources: all,
    language: init.language ?? 'en',
    nowMs: init.nowMs,
    resolve,
    isSomebodyElse,
    isSuperseded: (resource) => isObject(resource) && superseded.has(resource),
    sourceOf: (resource) => hostOf(urlOf.get(resource)) ?? hostOf(textOf(at(resource, 'meta', 'source'))),
  };
}

const hostOf = (url: string | undefined): string | undefined => /^https?:\/\/([^/?#]+)/.exec(url ?? '')?.[1];

/** The Patient of most records; a document says itself whom it is about. */
function patientOf(all: readonly Resource[], resolve: RecordContext['resolve']): Resource | null {
  const people = all.filter(({ resourceType }) => resourceType === 'Patient');
  const composition = all.find(({ resourceType }) => resourceType === 'Composition');
  const counts = new Map<Resource, number>(people.map((person) => [person, 0]));
  for (const resource of all) {
    const found = resolve(resourceSubject(resource), resource);
    // Somebody inside one resource is the patient only where no other is named.
    if (found?.resourceType !== 'Patient' || (people.length > 0 && !people.includes(found))) continue;
    const weight = resource === composition ? all.length : 1;
    counts.set(found, (counts.get(found) ?? 0) + weight);
  }
  const newest = newestFirst(people);
  const [first] = [...counts].toSorted(
    ([a, countA], [b, countB]) => countB - countA || newest.indexOf(a) - newest.indexOf(b),
  );
  if (first === undefined) return null;
  // The same person from several systems: the newest says who she is.
  return newest.find((person) => isSamePerson(person, first[0])) ?? first[0];
}

/** The record's newest word of who she is; else what is known of her. */
const sameIn = (all: readonly Resource[], known: Resource): Resource =>
  newestFirst(all.filter(({ resourceType }) => resourceType === 'Patient')).find((person) =>
    isSamePerson(person, known),
  ) ?? known;

const newestFirst = (all: readonly Resource[]): Resource[] =>
  all.toSorted((a, b) => writtenMs(b) - writtenMs(a));
const writtenMs = (resource: JsonObject): number =>
  fhirDateStartMs(textOf(at(resource, 'meta', 'lastUpdated'))) ?? 0;

function mostCommon(keys: readonly string[]): string | undefined {
  const counts = new Map<string, number>();
  for (const key of keys) counts.set(key, (counts.get(key) ?? 0) + 1);
  return [...counts].toSorted((a, b) => b[1] - a[1])[0]?.[0];
}

/** Without accents, which one of two systems may leave out. */
const wordsOf = (text: string): string[] =>
  text
    .normalize('NFKD')
    .replaceAll(/\p{M}/gu, '')
    .toLowerCase()
    .match(/\p{L}{2,}/gu) ?? [];
const personWords = (person: JsonObject): string[] =>
  objectsOf(person['name']).flatMap((name) =>
    wordsOf(
      [name['text'], name['given']]
        .flat()
        .filter((part) => typeof part === 'string')
        .join(' '),
    ),
  );
const isLatin = (words: readonly string[]): boolean => words.some((word) => /\p{Script=Latin}/u.test(word));
/** Names in two scripts cannot be compared. */
const sharesName = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === 0 || b.length === 0 || isLatin(a) !== isLatin(b) || a.some((word) => b.includes(word));

/** By a common number, else by birth date and given name. */
export function isSamePerson(a: JsonObject, b: JsonObject): boolean {
  if (a === b) return true;
  const numbers = (person: JsonObject): string[] =>
    objectsOf(person['identifier']).flatMap(({ system, value }) =>
      typeof value === 'string' && typeof system === 'string' ? [`${system}|${value}`] : [],
    );
  if (numbers(a).some((number) => numbers(b).includes(number))) return true;
  const [bornA, bornB] = [textOf(a['birthDate']), textOf(b['birthDate'])];
  // One may know the year alone.
  if (bornA !== undefined && bornB !== undefined && !bornA.startsWith(bornB) && !bornB.startsWith(bornA))
    return false;
  return sharesName(personWords(a), personWords(b));
}

/** Older versions of the same resource. */
function supersededIn(all: readonly Resource[]): Set<JsonObject> {
  const versions = new Map<string, Resource[]>();
  const superseded = new Set<JsonObject>();
  for (const resource of all) {
    const key = ownKey(resource);
    if (key === undefined) continue;
    // Two hospitals may both have an Observation/1; they do not have the same Patient/1.
    const identity = `${key} ${keyOf(resourceSubject(resource)) ?? ''}`;
    versions.set(identity, [...(versions.get(identity) ?? []), resource]);
  }
  // What was withdrawn may say no more than its id: it is the one version there is of it, whoever's that was.
  for (const [identity, withdrawn] of versions) {
    const others = identity.endsWith(' ')
      ? [...versions.keys()].filter((one) => one !== identity && one.startsWith(identity))
      : [];
    const [other] = others;
    if (other === undefined || others.length > 1 || !withdrawn.every(isEnteredInError)) continue;
    versions.set(other, [...(versions.get(other) ?? []), ...withdrawn]);
    versions.delete(identity);
  }
  for (const same of versions.values())
    for (const older of same.toSorted(byVersion).slice(0, -1)) superseded.add(older);
  return superseded;
}

/** Oldest first. Where nothing tells them apart, what was withdrawn counts, then what stands later. */
function byVersion(a: Resource, b: Resource): number {
  const version = (one: Resource): number => decimalOf(at(one, 'meta', 'versionId')) ?? 0;
  return (
    writtenMs(a) - writtenMs(b) ||
    version(a) - version(b) ||
    Number(isEnteredInError(a)) - Number(isEnteredInError(b))
  );
}

/** Entered in error, wherever the type says so. */
export function isEnteredInError(resource: JsonObject): boolean {
  const members = ['status', 'verificationStatus', 'docStatus', 'lifecycleStatus'];
  return members.some((member) =>
    conceptCodes(resource[member]).some((code) => /^entered[- ]in[- ]error$/i.test(code)),
  );
}
