import { utf8 } from '#crypto';
import { categoryOf } from '../category.ts';
import { PERIOD_ALL } from '../clinical-month.ts';
import { isFromMessage } from '../codes/hl7-names.ts';
import { isShared } from './subjects.ts';
import { isServerWrite, SERVER_TAG_SYSTEM } from '../meaning/feed-result.ts';
import { at, objectsOf, textOf, type Resource } from '../resource.ts';
import type { StoredForm } from '../identity/origin.ts';
import { contentDigest } from '../identity/source-version.ts';

/**
 * Names the empty record that the erasure of a FHIR server's write leaves. It ignores references, because their stored
 * form depends on their targets. Undefined without an identifier or the sender's id, since an equal entry may be new.
 * @param bytes the resource's JSON
 */
export function writeMarkerOf(resource: Resource, bytes: Uint8Array): StoredForm | undefined {
  if (!isServerWrite(resource) || isFromMessage(resource) || isShared(resource)) return undefined;
  const hasChosenId = objectsOf(at(resource, 'meta', 'tag')).some(
    ({ system, code }) => system === SERVER_TAG_SYSTEM && code === 'chosen-id',
  );
  if (resource.resourceType === 'Patient' || (!hasChosenId && resource['identifier'] === undefined))
    return undefined;
  const unlinked = JSON.parse(new TextDecoder().decode(bytes), (name, value: unknown) =>
    name === 'reference' && typeof value === 'string' ? '' : value,
  ) as Resource;
  const name = `${SERVER_TAG_SYSTEM} ${hasChosenId ? textOf(resource['id']) : ''} ${contentDigest(unlinked)}`;
  return { resource: utf8(name), category: categoryOf(unlinked), month: PERIOD_ALL, isMarker: true };
}
