/**
 * Decides which references must point to a resource about the same patient. A mismatch means that the
 * reference or the subject is wrong.
 */
import { hasSeveralSubjects, objectsOf, subjectReferences, textOf, type Resource } from '#client/clinical';
import { listReferences } from '../format/exact-json.ts';

/** Types for people, and for resources that a family shares. */
const FAMILY_TYPES: ReadonlySet<string> = new Set(['Account', 'Coverage', 'Patient', 'RelatedPerson']);

/**
 * Elements that link two patients on purpose, such as a donor's result or a newborn's stay within the
 * mother's.
 */
const LINKING_ELEMENTS: ReadonlySet<string> = new Set(['Encounter.partOf', 'Observation.focus']);

/** Whether a reference in this resource, to a target of this type, must stay within its patient's record. */
export function mustStayInRecord(resource: Resource, reference: string, targetType: string): boolean {
  if (targetType === 'Binary') return true;
  if (targetType === 'Patient') return containedSubjects(resource).includes(reference);
  return (
    !FAMILY_TYPES.has(targetType) &&
    Object.entries(resource).some(
      ([name, value]) =>
        name !== 'extension' &&
        !LINKING_ELEMENTS.has(`${resource.resourceType}.${name}`) &&
        listReferences(value).has(reference),
    )
  );
}

const containedSubjects = ({ contained }: Resource): string[] =>
  (objectsOf(contained) as Resource[])
    .filter(({ resourceType }) => !FAMILY_TYPES.has(resourceType) && !hasSeveralSubjects(resourceType))
    .flatMap(subjectReferences)
    .flatMap(({ reference }) => textOf(reference) ?? []);
