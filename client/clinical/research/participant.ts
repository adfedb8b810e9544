/** Reads one participant's entries as the chart does, and decides for each whether it is exported. */
import { sha256, toHex, utf8 } from '#crypto';
import { categoryOf } from '../category.ts';
import { deathOf } from '../datatypes/person.ts';
import { otherSubject } from '../display/other-subject.ts';
import { hasCorrectionTag, type AuthorKind } from '../identity/authorship.ts';
import { originOf } from '../identity/origin.ts';
import { isAccountReference, referenceKeyOf, resourceKeyOf } from '../identity/reference.ts';
import { versionKeyOf } from '../identity/versions.ts';
import { absenceStatement } from '../meaning/absence.ts';
import {
  createRecordContext,
  isEnteredInError,
  isSamePerson,
  resourceSubject,
  type RecordContext,
} from '../meaning/record-context.ts';
import { parentsOf } from '../meaning/result-parents.ts';
import { hasOnlyKnownModifiers, isDoNotPerform } from '../meaning/status.ts';
import { effectiveOf } from '../measurement/interpret.ts';
import { coveredBy } from '../measurement/repeated-readings.ts';
import { lookupOwn, objectsOf, textOf, type Resource } from '../resource.ts';
import { knownWord } from './codes.ts';
import type { Converted, Converter } from './conversion.ts';
import type { DateRule } from './dates.ts';
import { convertProcedure, convertVaccination, convertVisit } from './events.ts';
import { convertAllergy, convertCondition } from './findings.ts';
import { convertObservation } from './measurements.ts';
import { convertMedicine } from './medicines.ts';
import type { OmissionReason } from './tables.ts';
import { textDoubts } from './text-doubts.ts';
import { mayBeOtherPatient } from '../identity/undone-merge.ts';

/** The current version of an entry. Ids are hex. */
export interface SourceEntry {
  readonly id: string;
  readonly resource: Resource;
  readonly writer: string;
  readonly author?: AuthorKind | undefined;
  readonly category?: string;
  /** The clinician's entry that this one corrects. */
  readonly corrects?: string | undefined;
}

/** The few facts about a participant that a study gets in place of her personal details. */
export interface PersonFacts {
  readonly sex?: string | undefined;
  /** A year. */
  readonly born?: string | undefined;
  /** The date of death, or empty if only the death is known. */
  readonly died?: string | undefined;
  /** Digests of the references to other people in her chart, such as her baby. */
  readonly others?: readonly string[] | undefined;
}

export interface ParticipantSource {
  /** The entries are read several times, so that a wearable's need not fit in memory. */
  readonly entries: () => AsyncIterable<SourceEntry> | Iterable<SourceEntry>;
  /** Recognises the Patient resource of her account. */
  readonly isOwner?: (resource: Resource) => boolean;
  readonly facts?: PersonFacts | undefined;
}

const CONVERTERS: Readonly<Record<string, Converter>> = {
  Observation: convertObservation,
  Condition: convertCondition,
  AllergyIntolerance: convertAllergy,
  MedicationRequest: convertMedicine,
  MedicationStatement: convertMedicine,
  MedicationAdministration: convertMedicine,
  MedicationDispense: convertMedicine,
  Immunization: convertVaccination,
  Procedure: convertProcedure,
  Encounter: convertVisit,
};

const isPatient = ({ resourceType }: Resource): boolean => resourceType === 'Patient';
const digestOf = (reference: string): string => toHex(sha256(utf8(reference))).slice(0, 8);
const namesOf = (one: Resource): string[] =>
  [resourceKeyOf(one), referenceKeyOf(originOf(one).fullUrl)].filter((name) => name !== undefined);

const isHers = (person: Resource, { patient }: RecordContext): boolean =>
  person === patient ||
  (patient !== null && originOf(person).about !== 'other' && isSamePerson(person, patient));

/** Merges the Patient resources that describe the chart's patient. */
export function personFacts(chart: RecordContext): PersonFacts {
  const people = [chart.patient ?? [], chart.resources.filter(isPatient)].flat();
  const { hers = [], others = [] } = Object.groupBy(people, (one) =>
    isHers(one, chart) ? 'hers' : 'others',
  );
  const deaths = hers.flatMap((one) => deathOf(one) ?? []);
  return {
    sex: hers.flatMap(({ gender }) => knownWord(gender, 'female male other unknown') ?? [])[0],
    born: hers.flatMap(({ birthDate }) => /^\d{4}/.exec(textOf(birthDate) ?? '') ?? [])[0],
    died: deaths[0] && (deaths.flatMap(({ date }) => /^\d{4}(?:-\d\d){0,2}/.exec(date ?? '') ?? [])[0] ?? ''),
    others: [...new Set(others.flatMap(namesOf))].filter((name) => chart.isSomebodyElse(name)).map(digestOf),
  };
}

/** Whether a reading needs no other entry to be understood, and explains none. */
const standsAlone = (resource: Resource): boolean =>
  resource.resourceType === 'Observation' &&
  effectiveOf(resource) !== undefined &&
  (resource['hasMember'] ?? resource['contained']) === undefined &&
  (resource['valueSampledData'] !== undefined ||
    categoryOf(resource) === 'vital-signs' ||
    knownWord(resource['category'], 'activity') !== undefined);

/** The result of the first pass over a participant's entries. */
export interface Survey {
  readonly chart: RecordContext;
  readonly facts: PersonFacts;
  /** Whether her Patient resource is among the entries. */
  readonly hasDetails: boolean;
  /** The resources of `chart`, by entry. */
  readonly held: ReadonlyMap<string, Resource>;
  /** The device segments that a day's record repeats, as `writer/id`. */
  readonly covered: ReadonlySet<string>;
  readonly disputed: ReadonlySet<string | undefined>;
  /** The subjects that the entries name, and whether an import confirmed each as the participant. */
  readonly subjects: ReadonlyMap<string, boolean>;
}

function subjectKey(resource: Resource): string {
  const subject = resourceSubject(resource);
  return subject === undefined || isAccountReference(subject)
    ? ''
    : (referenceKeyOf(subject) ?? JSON.stringify(subject));
}

export async function surveyParticipant(source: ParticipantSource, nowMs: number): Promise<Survey> {
  const held = new Map<string, Resource>();
  const [covered, disputed] = [new Set<string>(), new Set<string | undefined>()];
  const subjects = new Map<string, boolean>();
  const [seen, repeated] = [new Set<string>(), new Set<string | undefined>()];
  for await (const { id, resource, writer, corrects } of source.entries()) {
    if (!standsAlone(resource)) held.set(id, resource);
    const version = versionKeyOf(resource);
    if (version !== undefined) (seen.has(version) ? repeated : seen).add(version);
    for (const segment of coveredBy({ writer, resource })) covered.add(segment);
    disputed.add(corrects);
    const key = subjectKey(resource);
    if (Object.hasOwn(CONVERTERS, resource.resourceType) && !subjects.get(key))
      subjects.set(key, key === '' || originOf(resource).about === 'patient');
  }
  const members = new Set(
    [...held.values()].flatMap(({ result, hasMember }) =>
      objectsOf(result ?? hasMember).flatMap((one) => referenceKeyOf(one) ?? []),
    ),
  );
  const heldNames = new Set([...held.values()].flatMap(namesOf));
  // Readings with the same id may be versions of each other, and a report or a panel explains its members.
  if (repeated.size > 0 || [...members].some((name) => !name.startsWith('#') && !heldNames.has(name)))
    for await (const { id, resource } of source.entries())
      if (repeated.has(versionKeyOf(resource)) || namesOf(resource).some((name) => members.has(name)))
        held.set(id, resource);
  const resources = [...held.values()];
  const stated = { resourceType: 'Patient', gender: source.facts?.sex, birthDate: source.facts?.born };
  const people = resources.filter((one) => isPatient(one) && originOf(one).about !== 'other');
  const owner = people.find((one) => source.isOwner?.(one));
  const alike = people.filter((one) => isSamePerson(one, stated));
  const hasDetails = owner !== undefined || alike.length > 0;
  const known = owner ?? (hasDetails ? source.facts && alike[0] : stated);
  const chart = createRecordContext(resources, { nowMs, known });
  const read = personFacts(chart);
  const facts = hasDetails
    ? {
        ...source.facts,
        sex: read.sex ?? stated.gender,
        born: read.born ?? stated.birthDate,
        died: read.died,
      }
    : { ...source.facts, sex: read.sex };
  return { chart, facts, hasDetails, held, covered, disputed, subjects };
}

export type ConvertedResource = Converted & { readonly type: string };

/** Converts an entry. A report gives one outcome for each result that it contains. */
export function convertEntry(
  entry: SourceEntry,
  survey: Survey,
  dates: DateRule,
): (ConvertedResource | OmissionReason)[] {
  const { chart } = survey;
  const resource = survey.held.get(entry.id) ?? entry.resource;
  if (isPatient(resource)) return [isHers(resource, chart) ? 'merged' : 'other-person'];
  if (resource.resourceType === 'Medication') return ['merged'];
  if (survey.covered.has(`${entry.writer}/${entry.id}`)) return ['repeated'];
  const contained = (objectsOf(resource['contained']) as Resource[]).filter(
    ({ resourceType }) => resourceType === 'Observation' && (resource['result'] ?? resource['hasMember']),
  );
  const parts = [resource, ...contained].flatMap((part) => {
    const convert = lookupOwn(CONVERTERS, part.resourceType);
    return convert ? { part, convert } : [];
  });
  if (parts.length === 0) return ['other-type'];
  const reason = exclusionOf(resource, survey);
  if (reason !== undefined) return [reason];
  const { isSubjectUnsure, hasIdClash } = chart.doubtsAbout(resource);
  // Without her details, only the references show that the entries may be about several people.
  const isUnconfirmed =
    !survey.hasDetails && survey.subjects.size > 1 && survey.subjects.get(subjectKey(resource)) === false;
  const doubts = [
    (isSubjectUnsure || isUnconfirmed) && 'subject',
    hasIdClash && 'version',
    survey.disputed.has(entry.id) && 'disputed',
  ] as const;
  return parts.map(({ part, convert }) => {
    const converted =
      (part === resource ? undefined : exclusionOf(part, survey)) ?? convert(part, { chart, dates });
    if (typeof converted === 'string') return converted;
    const all = new Set([
      ...doubts,
      ...textDoubts(part, parentsOf(part, chart)),
      ...(converted.doubts ?? []),
    ]);
    return { ...converted, type: part.resourceType, doubts: [...all] };
  });
}

function exclusionOf(resource: Resource, { chart, facts }: Survey): OmissionReason | undefined {
  if (hasCorrectionTag(resource)) return 'correction';
  if (isEnteredInError(resource)) return 'entered-in-error';
  if (chart.isSuperseded(resource)) return 'replaced';
  const isListedOther =
    originOf(resource).about !== 'patient' && facts.others?.includes(digestOf(subjectKey(resource)));
  if (isListedOther || mayBeOtherPatient(resource) || otherSubject(resource, chart) !== null)
    return 'other-person';
  const isNegated = isDoNotPerform(resource) && resource.resourceType !== 'MedicationRequest';
  if (isNegated || !hasOnlyKnownModifiers(resource)) return 'not-understood';
  return absenceStatement(resource) && 'absence';
}
