/**
 * The tag on an entry that was copied from a duplicate whose merge has been undone. The SDK adds it when it opens the
 * record, so exports and FHIR clients get it too.
 */
import { utf8 } from '#crypto';
import { tryParseJson, withoutBom } from '../json-bytes.ts';
import { isObject, objectsOf, type JsonObject } from '../resource.ts';
import { withMember } from '../staff-entry.ts';

export const OTHER_PATIENT_TAG = {
  system: 'urn:phr-mesh:merge',
  code: 'undone',
  display: 'May belong to another patient: copied by a merge that was undone',
};

const isTag = ({ system, code }: JsonObject): boolean =>
  system === OTHER_PATIENT_TAG.system && code === OTHER_PATIENT_TAG.code;

export const mayBeOtherPatient = (resource: unknown): boolean =>
  isObject(resource) && isObject(resource['meta']) && objectsOf(resource['meta']['tag']).some(isTag);

/** Whether the first resource may be another patient's, and so cannot replace or end the second, which is her own. */
export const isForeignTo = (resource: unknown, other: unknown): boolean =>
  mayBeOtherPatient(resource) && !mayBeOtherPatient(other);

/** Adds or removes the tag. All other bytes are unchanged, and so is anything but a FHIR resource. */
export function setOtherPatientTag(stored: Uint8Array, isTagged: boolean): Uint8Array {
  const bytes = withoutBom(stored);
  const resource = tryParseJson(bytes);
  if (!isObject(resource) || !resource['resourceType'] || mayBeOtherPatient(resource) === isTagged)
    return stored;
  const { tag: tags, ...rest } = isObject(resource['meta']) ? resource['meta'] : {};
  const tag = isTagged
    ? [...objectsOf(tags), OTHER_PATIENT_TAG]
    : objectsOf(tags).filter((one) => !isTag(one));
  const changed = withMember(bytes, 'meta', tag.length === 0 ? rest : { ...rest, tag });
  // FHIR has no empty objects.
  return isTagged
    ? changed
    : utf8(new TextDecoder().decode(changed).replace(/,\s*"meta"\s*:\s*\{\}|"meta"\s*:\s*\{\}\s*,/, ''));
}
