/**
 * Parts: a Binary or a Medication has no date and states nothing by itself. It belongs to the entries that refer
 * to it, and whoever may read one of them may read it.
 */
import { originOf } from './identity/origin.ts';
import { parseReference } from './identity/reference.ts';
import { createRecordContext } from './meaning/record-context.ts';
import { objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from './resource.ts';

export const PART_TYPES: readonly string[] = ['Binary', 'Medication'];

export const isPart = (resource: unknown): boolean => PART_TYPES.includes(resourceTypeOf(resource));

/** The members whose references name a Medication, even if they are only a UUID. */
const DRUG_MEMBER = /^(medication|item|product)Reference$/;
const ATTACHMENT_MEMBER = /attachment$|^(content|presentedForm|photo|image)$/i;

/** The references of an R4 resource that may lead to a part. */
export function partReferencesOf(resource: JsonObject): string[] {
  // The entries of a Bundle refer to each other.
  const pending: [string, JsonObject][] = resourceTypeOf(resource) === 'Bundle' ? [] : [['', resource]];
  const found = new Set<string>();
  for (const [member, element] of pending) {
    const [reference, url] = [textOf(element['reference']), textOf(element['url'])];
    if (reference && (DRUG_MEMBER.test(member) || PART_TYPES.includes(parseReference(reference).type ?? '')))
      found.add(reference);
    // Some servers give a full URL that merely ends in the Binary's id.
    if (url && ATTACHMENT_MEMBER.test(member))
      found.add(/^(urn:|data:|#)|Binary\//.test(url) ? url : `Binary/${url.split('/').at(-1)}`);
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
 * @param urls further names of the parts
 */
export function partFinder(
  parts: readonly Resource[],
  urls: ReadonlyMap<string, Resource> = new Map(),
): (entry: Resource) => { parts: Resource[]; missing: string[] } {
  const context = createRecordContext(parts, { nowMs: 0, urls });
  return (entry) => {
    const found = new Set([entry]);
    const missing: string[] = [];
    for (const from of found)
      for (const reference of partReferencesOf(from)) {
        const targets = context.candidatesFor(reference, from);
        if (targets.length === 0) missing.push(reference);
        for (const target of targets) found.add(target);
      }
    return { parts: [...found].slice(1), missing };
  };
}
