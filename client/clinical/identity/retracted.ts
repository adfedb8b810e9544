/** Decides which stored resources a source's deletion or retraction means, and what they become. */
import { at, isObject, lookupOwn, objectsOf, textOf, type JsonObject, type Resource } from '../resource.ts';
import { areDistinct, differInDrug, isEnteredInError, isSameServer, topicOf } from './versions.ts';

/** A resource that its source retracted: its type and id, plus its last state if the file has one. */
export type RetractedResource = Resource;

const updatedOf = (resource: Resource): number =>
  Date.parse(textOf(at(resource, 'meta', 'lastUpdated')) ?? '');

/**
 * Whether a stored resource can be the retracted one. Two hospitals may both have an Observation/1, so it
 * must come from the same server, or at least not be known to differ. Resources written after the retraction
 * are kept.
 */
export function isRetractedBy(stored: Resource, withdrawn: RetractedResource): boolean {
  if (stored.resourceType !== withdrawn.resourceType || stored['id'] !== withdrawn['id']) return false;
  const isSameTopic =
    [undefined, topicOf(stored)].includes(topicOf(withdrawn)) && !differInDrug(stored, withdrawn);
  const isSame = isSameServer(stored, withdrawn) || (isSameTopic && !areDistinct(stored, withdrawn));
  return isSame && !isEnteredInError(stored) && !(updatedOf(stored) > updatedOf(withdrawn));
}

/** The stored resources that a retraction applies to. Empty if the retraction is ambiguous. */
export function retractedAmong(stored: readonly Resource[], withdrawn: RetractedResource): Resource[] {
  const candidates = stored.filter((one) => isRetractedBy(one, withdrawn));
  if (stored.some((one) => one['id'] === withdrawn['id'] && isSameServer(one, withdrawn)))
    return candidates.filter((one) => isSameServer(one, withdrawn));
  const [first] = candidates;
  const isOneThing = candidates.every(
    (one) => first && topicOf(one) === topicOf(first) && !areDistinct(one, first),
  );
  return isOneThing ? candidates : [];
}

/** Types that mark entered-in-error with a member other than `status`. */
const ENTERED_IN_ERROR_MEMBERS: Readonly<Record<string, JsonObject>> = {
  AllergyIntolerance: inError('allergyintolerance-verification'),
  Condition: inError('condition-ver-status'),
  Goal: { lifecycleStatus: 'entered-in-error' },
};

function inError(system: string): JsonObject {
  const coding = { system: `http://terminology.hl7.org/CodeSystem/${system}`, code: 'entered-in-error' };
  return { verificationStatus: { coding: [coding] } };
}

/** A copy of the stored resource marked as entered in error, so that readers still see what was retracted. */
export function enteredInErrorCopy(stored: Resource, { meta }: RetractedResource): Resource {
  const struck = lookupOwn(ENTERED_IN_ERROR_MEMBERS, stored.resourceType);
  // FHIR R4, ait-2 and con-5: a resource that was entered in error has no clinical status.
  const { clinicalStatus: _, ...kept } = stored;
  return {
    ...(struck !== undefined && 'verificationStatus' in struck ? kept : stored),
    meta: { ...(isObject(stored['meta']) ? stored['meta'] : {}), ...objectsOf(meta)[0] },
    ...(struck ?? { status: 'entered-in-error' }),
  } as Resource;
}
