import { utf8 } from '#crypto';
import { categoryOf } from '../category.ts';
import { PERIOD_ALL } from '../clinical-month.ts';
import { isFromMessage } from '../codes/hl7-names.ts';
import { isShared } from './subjects.ts';
import { isServerWrite, SERVER_TAG_SYSTEM } from '../meaning/feed-result.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import type { StoredForm } from '../identity/origin.ts';
import { isAccountReference, referencesIn } from '../identity/reference.ts';
import { contentDigest } from '../identity/source-version.ts';

/**
 * Names the empty record that the erasure of a FHIR server's write leaves. It ignores references, because their stored
 * form depends on their targets. Undefined without an identifier or the sender's id, since an equal entry may be new.
 * @param bytes the resource's JSON
 */
export function writeMarkerOf(resource: Resource, bytes: Uint8Array): StoredForm | undefined {
  if (!isServerWrite(resource) || isFromMessage(resource) || isShared(resource)) return undefined;
  const hasChosenId = isIdChosen(resource);
  if (resource.resourceType === 'Patient' || (!hasChosenId && resource['identifier'] === undefined))
    return undefined;
  return markerOf(bytes, hasChosenId ? textOf(resource['id']) : '');
}

/** Names the empty record that an erasure leaves of a resource which is served under its sender's id. */
export const servedMarkerOf = (resource: Resource): StoredForm | undefined =>
  isIdChosen(resource) && !isShared(resource) && resource.resourceType !== 'Patient'
    ? idMarkerOf(resource)
    : undefined;

/**
 * What tells whether a resource that our FHIR server answered with has been erased since. Its id is that of its first
 * record, unless its sender chose one. Undefined for any other resource.
 */
export function servedTracesOf(
  resource: Resource,
  bytes: Uint8Array,
): { readonly record: string | undefined; readonly markers: StoredForm[] } | undefined {
  const id = textOf(resource['id']);
  const isServed = at(resource, 'meta', 'versionId') && referencesIn(resource).some(isAccountReference);
  if (id === undefined || !isServed) return undefined;
  // Releases up to 0.10.0 left only the marker of the write.
  const markers = [idMarkerOf(resource), markerOf(bytes, id)];
  return {
    record: /^[0-9a-f]{64}$/.exec(id)?.[0],
    markers: markers.map((one) => ({ ...one, outlastsUndo: true })),
  };
}

const isIdChosen = (resource: Resource): boolean =>
  objectsOf(at(resource, 'meta', 'tag')).some(
    ({ system, code }) => system === SERVER_TAG_SYSTEM && code === 'chosen-id',
  );

const idMarkerOf = (resource: Resource): StoredForm => ({
  resource: utf8(`served ${resource.resourceType}/${textOf(resource['id'])}`),
  category: categoryOf(resource),
  month: PERIOD_ALL,
  isMarker: true,
});

function markerOf(bytes: Uint8Array, chosenId: string | undefined): StoredForm {
  const unlinked = JSON.parse(new TextDecoder().decode(bytes), (name, value: unknown) =>
    name === 'reference' && typeof value === 'string' ? '' : value,
  ) as Resource;
  const name = `${SERVER_TAG_SYSTEM} ${chosenId} ${contentDigest(unlinked)}`;
  return { resource: utf8(name), category: categoryOf(unlinked), month: PERIOD_ALL, isMarker: true };
}
