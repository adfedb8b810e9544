/** The elements that say whose resource something is. The import and the FHIR server both follow them. */
import { isObject, objectsOf, SUBJECT_MEMBERS, type JsonObject, type Resource } from '../resource.ts';
import { elementsOf } from './structure.ts';

/** Types that name their patient elsewhere than in one of the usual members. */
const SUBJECT_PATHS: ReadonlyMap<string, string> = new Map([
  ['Appointment', 'participant.actor'],
  ['AppointmentResponse', 'actor'],
  ['AuditEvent', 'entity.what'],
  ['Binary', 'securityContext'],
  ['Group', 'member.entity'],
  ['MessageHeader', 'focus'],
  ['Provenance', 'target'],
  ['SupplyRequest', 'deliverTo'],
]);

const SHARED_TYPES: ReadonlySet<string> = new Set([
  'Device',
  'DeviceMetric',
  'Endpoint',
  'Location',
  'Medication',
  'Organization',
  'Practitioner',
  'PractitionerRole',
  'Substance',
]);

export const subjectPathOf = (type: string): string | undefined =>
  SUBJECT_PATHS.get(type) ?? SUBJECT_MEMBERS.find((member) => elementsOf(type)?.has(member));

/** Whether this type's subject element can list other participants as well as the patient. */
export const hasSeveralSubjects = (type: string): boolean =>
  ['Appointment', 'AuditEvent', 'Group', 'MessageHeader', 'Provenance'].includes(type);

export function subjectReferences(resource: Resource): JsonObject[] {
  const path = subjectPathOf(resource.resourceType);
  const descend = (here: JsonObject[], step: string): JsonObject[] =>
    here.flatMap((one) => objectsOf(one[step]));
  return path?.split('.').reduce(descend, [resource]) ?? [];
}

/** A copy in which each subject is replaced by what `map` returns. */
export function mapSubjects(resource: Resource, map: (subject: JsonObject) => JsonObject): Resource {
  const visit = (value: unknown, steps: readonly string[]): unknown => {
    if (Array.isArray(value)) return value.map((one) => visit(one, steps));
    if (!isObject(value)) return value;
    const [step, ...rest] = steps;
    if (step === undefined) return map(value);
    return step in value ? { ...value, [step]: visit(value[step], rest) } : value;
  };
  const path = subjectPathOf(resource.resourceType);
  return path === undefined ? resource : (visit(resource, path.split('.')) as Resource);
}

export const isSharedType = (type: string): boolean => SHARED_TYPES.has(type);

/** A Device is the only shared type that can belong to a patient. */
export const isNeverPersonal = (type: string): boolean => isSharedType(type) && type !== 'Device';

/**
 * Whether a resource belongs to no patient. Every record that refers to such a resource holds a copy under
 * the same id.
 */
export const isShared = (resource: Resource): boolean =>
  isSharedType(resource.resourceType) && resource['patient'] === undefined;
