/** Handles entries of a file that delete an earlier record or mark it as entered in error. */
import { isEnteredInError } from '../display/record-context.ts';
import {
  at,
  isObject,
  lookupOwn,
  objectsOf,
  SUBJECT_MEMBERS,
  textOf,
  type JsonObject,
  type Resource,
} from '../resource.ts';
import { bundleEntryKey } from './fhir/bundle-entries.ts';
import type { ImportItem } from './import-item.ts';

/** What a source took back: the type and id of a resource, with its last state as far as the file has one. */
export type RetractedResource = Resource;

/** What an entry deletes; its id is all that a deletion has to say. */
export function deletedResource(entry: JsonObject): RetractedResource | undefined {
  const [resourceType, id] = bundleEntryKey(entry)?.split('/') ?? [];
  if (resourceType === undefined || id === undefined) return undefined;
  const lastUpdated = textOf(at(entry, 'response', 'lastModified'));
  return { resourceType, id, meta: lastUpdated === undefined ? {} : { lastUpdated } };
}

const subjectOf = (resource: Resource): string | undefined =>
  SUBJECT_MEMBERS.map((member) => textOf(at(resource, member, 'reference'))).find((one) => one !== undefined);
const updatedOf = (resource: Resource): number =>
  Date.parse(textOf(at(resource, 'meta', 'lastUpdated')) ?? '');

/**
 * Whether a stored resource is one that was taken back: by type and id, and by subject where both name one, since two
 * hospitals may both have an Observation/1. What was written after the withdrawal stays.
 */
export function isRetractedBy(stored: Resource, withdrawn: RetractedResource): boolean {
  if (stored.resourceType !== withdrawn.resourceType || stored['id'] !== withdrawn['id']) return false;
  const [subject, other] = [subjectOf(stored), subjectOf(withdrawn)];
  const isSame = subject === undefined || other === undefined || subject === other;
  return isSame && !isEnteredInError(stored) && !(updatedOf(stored) > updatedOf(withdrawn));
}

/** Types that say otherwise than by `status` that they were entered in error. */
const ENTERED_IN_ERROR_MEMBERS: Readonly<Record<string, JsonObject>> = {
  AllergyIntolerance: inError('allergyintolerance-verification'),
  Condition: inError('condition-ver-status'),
  Goal: { lifecycleStatus: 'entered-in-error' },
};

function inError(system: string): JsonObject {
  const coding = { system: `http://terminology.hl7.org/CodeSystem/${system}`, code: 'entered-in-error' };
  return { verificationStatus: { coding: [coding] } };
}

/** The stored resource as it holds from now on: everybody who finds it still reads what was taken back. */
export function enteredInErrorCopy(stored: Resource, { meta }: RetractedResource): Resource {
  const struck = lookupOwn(ENTERED_IN_ERROR_MEMBERS, stored.resourceType);
  // FHIR R4, ait-2 and con-5: what was entered in error has no clinical status.
  const { clinicalStatus: _, ...kept } = stored;
  return {
    ...(struck !== undefined && 'verificationStatus' in struck ? kept : stored),
    meta: { ...(isObject(stored['meta']) ? stored['meta'] : {}), ...objectsOf(meta)[0] },
    ...(struck ?? { status: 'entered-in-error' }),
  } as Resource;
}

/** What an item of an import takes back. */
export function retractionIn(item: ImportItem): RetractedResource | undefined {
  if (item.kind === 'reject') return item.withdraws;
  return item.kind === 'record' &&
    textOf(item.resource['id']) !== undefined &&
    isEnteredInError(item.resource)
    ? item.resource
    : undefined;
}
