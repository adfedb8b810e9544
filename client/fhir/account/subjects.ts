/** The elements that identify the patient of a resource. */
import { isObject, type JsonObject, type Resource } from '#client/clinical';
import { valuesAtPath } from '../search/element-values.ts';
import { searchParametersFor } from '../search/parameters.ts';

/** Types that have a subject but no `patient` search parameter. */
const SUBJECT_PATHS: ReadonlyMap<string, string> = new Map([
  ['AdverseEvent', 'subject'],
  ['Binary', 'securityContext'],
  ['MessageHeader', 'focus'],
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
  SUBJECT_PATHS.get(type) ?? searchParametersFor(type).get('patient')?.paths[0];

/** Whether this type's subject element can list other participants as well as the patient. */
export const hasSeveralSubjects = (type: string): boolean =>
  ['Appointment', 'MessageHeader', 'Provenance'].includes(type);

export function subjectReferences(resource: Resource): JsonObject[] {
  const path = subjectPathOf(resource.resourceType);
  return path === undefined ? [] : valuesAtPath(resource, path).filter(isObject);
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
