/**
 * The parts of an entry: the one list of links that filing, withholding and erasure follow. A Binary or a Medication has
 * no date and states nothing by itself, so it is filed with the entries that refer to it. The other parts are entries of
 * their own.
 */
import { originOf } from './identity/origin.ts';
import { mayCollide, parseReference } from './identity/reference.ts';
import { ReferenceResolver } from './identity/resolver.ts';
import { findVersions } from './identity/versions.ts';
import { lookupOwn, objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from './resource.ts';

/** For each type of part, the types of the entries that can have one. */
export const OWNER_TYPES = {
  Binary: [
    ...'DocumentReference DiagnosticReport Media Consent Composition DocumentManifest'.split(' '),
    ...'QuestionnaireResponse BodyStructure Patient RelatedPerson Communication CommunicationRequest'.split(
      ' ',
    ),
  ],
  Medication: [
    ...'MedicationRequest MedicationOrder MedicationStatement MedicationAdministration MedicationDispense'.split(
      ' ',
    ),
    ...'AdverseEvent CarePlan Procedure Composition List SupplyRequest SupplyDelivery'.split(' '),
  ],
  Observation: ['DiagnosticReport', 'Observation'],
  Media: ['DiagnosticReport'],
  ImagingStudy: ['DiagnosticReport'],
  Specimen: ['DiagnosticReport', 'Observation'],
} as const satisfies Record<string, readonly string[]>;
export type PartType = keyof typeof OWNER_TYPES;

/** A reference from an entry to a part that is stored apart from it. */
export interface PartLink {
  readonly type: PartType;
  readonly reference: string;
}

/** The parts that are filed with their entries. */
export const PART_TYPES: readonly string[] = ['Binary', 'Medication'] satisfies PartType[];

export const isPart = (resource: unknown): boolean => PART_TYPES.includes(resourceTypeOf(resource));

/** The type of part that an element refers to, by the element's parent and name. */
const LINKED_TYPES: Readonly<Record<string, PartType>> = {
  'DiagnosticReport.result': 'Observation',
  'DiagnosticReport.imagingStudy': 'ImagingStudy',
  'DiagnosticReport.specimen': 'Specimen',
  'Observation.hasMember': 'Observation',
  'Observation.specimen': 'Specimen',
  'media.link': 'Media',
};
/** The members whose references name a Medication, even if they are only a UUID. */
const DRUG_MEMBER = /^(medication|item|product)Reference$/;
const ATTACHMENT_MEMBER = /attachment$|^(content|presentedForm|photo|image)$/i;

/**
 * The reference by which an attachment's address may lead to a Binary. Some servers give an address that merely ends in
 * the Binary's id, but a short id there is as likely to be a viewer's number for a study.
 */
export function attachmentReferenceOf(url: string): string {
  const id = url.slice(url.lastIndexOf('/') + 1);
  return /^(urn:|data:|#)|Binary\//.test(url) || (id !== url && mayCollide(id)) ? url : `Binary/${id}`;
}

/** The references of an R4 resource, and of those that it contains, that may lead to a part. */
export function partLinksOf(resource: JsonObject): PartLink[] {
  // The entries of a Bundle refer to each other.
  const pending: [parent: string, member: string, JsonObject][] =
    resourceTypeOf(resource) === 'Bundle' ? [] : [['', '', resource]];
  const found = new Map<string, PartType>();
  for (const [parent, member, element] of pending) {
    const [reference, url] = [textOf(element['reference']), textOf(element['url'])];
    const type = reference && linkedType(parent, member, reference);
    if (reference && type) found.set(reference, type);
    if (url && ATTACHMENT_MEMBER.test(member)) found.set(attachmentReferenceOf(url), 'Binary');
    for (const [name, value] of Object.entries(element))
      for (const inner of objectsOf(value)) pending.push([resourceTypeOf(element) || member, name, inner]);
  }
  return [...found].flatMap(([reference, type]) =>
    /^(#|data:|urn:phr-mesh:)/.test(reference) ? [] : { type, reference },
  );
}

function linkedType(parent: string, member: string, reference: string): PartType | undefined {
  const { type } = parseReference(reference);
  if (type === 'Binary' || type === 'Medication') return type;
  if (DRUG_MEMBER.test(member)) return 'Medication';
  if (member === 'contentReference' && reference.startsWith('urn:')) return 'Binary';
  return lookupOwn(LINKED_TYPES, `${parent}.${member}`);
}

/** The references that may lead to a part which is filed with the resource. */
export const partReferencesOf = (resource: JsonObject): string[] =>
  partLinksOf(resource).flatMap(({ type, reference }) => (PART_TYPES.includes(type) ? reference : []));

/** The types of the entries that need a part. A Composition only lists what other entries need. */
export const userTypesOf = (part: PartType): string[] =>
  OWNER_TYPES[part].filter((type) => type !== 'Composition');

/** The ids by which a part is known, and those of the parts that a resource refers to. Equal ids may be linked. */
export function partIdsOf(resource: Resource): string[] {
  const own = isPart(resource) ? [textOf(resource['id']), originOf(resource).fullUrl] : [];
  const names = [...own, ...partReferencesOf(resource)].filter((name) => name !== undefined);
  return [...new Set(names.map((name) => parseReference(name).key.replace(/^.*[/:]/s, '')))];
}

/**
 * Returns a function that finds an entry's parts among `parts`, with the ingredients of a compounded drug.
 * @param stored the parts by their record ids, if they are all that the chart has. Only then can a drug from another file
 * be known to be the one that the entry's file repeated.
 */
export function partFinder(
  parts: readonly Resource[],
  stored?: ReadonlyMap<string, Resource>,
): (entry: Resource) => { parts: Resource[]; missing: string[] } {
  const { successors, corrections } = findVersions(parts);
  const resolver = new ReferenceResolver(parts, new Map([...successors, ...corrections]));
  for (const [url, part] of stored ?? []) resolver.add(url, part);
  const targetsOf = (reference: string, from: Resource): readonly Resource[] => {
    const { targets, isRepeated } = resolver.resolve(reference, from);
    const isOnlyDrug = stored && targets.length === 1 && targets[0]?.resourceType === 'Medication';
    return isRepeated && !isOnlyDrug ? [] : targets;
  };
  return (entry) => {
    const found = new Set([entry]);
    const missing: string[] = [];
    for (const from of found)
      for (const reference of partReferencesOf(from)) {
        const targets = targetsOf(reference, from);
        if (targets.length === 0) missing.push(reference);
        for (const target of targets) found.add(target);
      }
    return { parts: [...found].slice(1), missing };
  };
}
