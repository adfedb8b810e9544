/**
 * The tag for prescriptions written by staff. Nodes cannot read records, so they cannot prevent such writes;
 * readers add this tag instead.
 */
import { concatBytes, utf8 } from '#crypto';
import { findJsonMember, jsonValueSpan, tryParseJson, withoutBom } from './json-bytes.ts';
import { RecordsError } from './records-error.ts';
import { isObject, objectsOf, resourceTypeOf, textOf, type JsonObject, type Resource } from './resource.ts';

const STAFF_TAG = {
  system: 'urn:phr-mesh:writer',
  code: 'staff',
  display: 'Entered by staff, not by a doctor',
};
const PRESCRIPTION_TYPES = new Set([
  'MedicationRequest',
  'MedicationOrder',
  'MedicationPrescription',
  'VisionPrescription',
]);
/**
 * Intents that are not marked as `reported`, because a reported plan would look like a medicine that the
 * patient takes.
 */
const NOT_ORDERS = new Set<string | undefined>(['proposal', 'plan', 'option']);

const metaOf = ({ meta }: JsonObject): JsonObject => (isObject(meta) ? meta : {});

const isStaffTag = ({ system, code }: JsonObject): boolean =>
  system === STAFF_TAG.system && code === STAFF_TAG.code;

export const isStaffEntry = (resource: JsonObject): boolean =>
  objectsOf(metaOf(resource)['tag']).some(isStaffTag);

const isOrder = (resource: JsonObject): boolean =>
  resourceTypeOf(resource) === 'MedicationRequest' && !NOT_ORDERS.has(textOf(resource['intent']));

/**
 * Marks a record written by staff when it is read. A prescription gains a tag, and a medication order becomes
 * `reported`, FHIR's term for a secondary record. All other bytes are unchanged.
 */
export function markStaffEntry(stored: Uint8Array): Uint8Array {
  let bytes = withoutBom(stored);
  const resource = tryParseJson(bytes);
  if (!isObject(resource) || !PRESCRIPTION_TYPES.has(resourceTypeOf(resource))) return stored;
  const meta = metaOf(resource);
  if (!isStaffEntry(resource))
    bytes = withMember(bytes, 'meta', { ...meta, tag: [...objectsOf(meta['tag']), STAFF_TAG] });
  return isOrder(resource) && !isObject(resource['reportedReference'])
    ? withMember(bytes, 'reportedBoolean', true)
    : bytes;
}

/** Removes what `markStaffEntry` adds, for a version that a doctor orders. */
export function unmarkStaffEntry(resource: Resource): Resource {
  if (!isStaffEntry(resource)) return resource;
  const { reportedBoolean: _, ...unreported } = resource;
  const { tag: tags, ...meta } = metaOf(resource);
  const tag = objectsOf(tags).filter((one) => !isStaffTag(one));
  return { ...(isOrder(resource) ? unreported : resource), meta: tag.length === 0 ? meta : { ...meta, tag } };
}

/** Sets one member of a JSON object, and keeps all other bytes. */
export function withMember(bytes: Uint8Array, name: string, value: unknown): Uint8Array {
  const splice = (start: number, end: number, text: string): Uint8Array =>
    concatBytes(bytes.subarray(0, start), utf8(text), bytes.subarray(end));
  try {
    const member = findJsonMember(bytes, jsonValueSpan(bytes, 0), name);
    if (member !== undefined) return splice(member.start, member.end, JSON.stringify(value));
  } catch (error) {
    // The member is duplicated or too deeply nested. Append it below instead, since parsers use the last
    // occurrence.
    if (!(error instanceof RecordsError)) throw error;
  }
  const end = bytes.lastIndexOf('}'.charCodeAt(0));
  return splice(end, end, `,"${name}":${JSON.stringify(value)}`);
}
