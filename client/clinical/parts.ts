/**
 * Parts: a Binary or a Medication has no date and states nothing by itself. It belongs to the entries that refer
 * to it, and whoever may read one of them may read it.
 */
import { originOf } from './identity/origin.ts';
import { mayCollide, parseReference } from './identity/reference.ts';
import { ReferenceResolver } from './identity/resolver.ts';
import { findVersions } from './identity/versions.ts';
import { objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from './resource.ts';

export const PART_TYPES: readonly string[] = ['Binary', 'Medication'];

export const isPart = (resource: unknown): boolean => PART_TYPES.includes(resourceTypeOf(resource));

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

/** The references of an R4 resource that may lead to a part. */
export function partReferencesOf(resource: JsonObject): string[] {
  // The entries of a Bundle refer to each other.
  const pending: [string, JsonObject][] = resourceTypeOf(resource) === 'Bundle' ? [] : [['', resource]];
  const found = new Set<string>();
  for (const [member, element] of pending) {
    const [reference, url] = [textOf(element['reference']), textOf(element['url'])];
    if (reference && (DRUG_MEMBER.test(member) || PART_TYPES.includes(parseReference(reference).type ?? '')))
      found.add(reference);
    if (url && ATTACHMENT_MEMBER.test(member)) found.add(attachmentReferenceOf(url));
    for (const [name, value] of Object.entries(element))
      for (const inner of objectsOf(value)) pending.push([name, inner]);
  }
  return [...found].filter((one) => !/^(#|data:|urn:phr-mesh:)/.test(one));
}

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
