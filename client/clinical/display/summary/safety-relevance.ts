import { containedKeyResults } from '../../meaning/contained-results.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import { keyInformationSectionFor, mentionsAllergy } from '../../meaning/sections.ts';
import type { Resource } from '../../resource.ts';
import { documentSections, isDocument } from './document-sections.ts';

export const SAFETY_SECTIONS: ReadonlySet<string | undefined> = new Set([
  'allergies',
  'drugs',
  'directives',
  'alerts',
]);

/** Whether a resource states an allergy, a medicine, a directive or an alert, so that withholding it needs a warning. */
export function isSafetyRelevant(resource: Resource | undefined, context: RecordContext): boolean {
  if (resource === undefined) return false;
  if (SAFETY_SECTIONS.has(keyInformationSectionFor(resource)) || mentionsAllergy(resource)) return true;
  if (containedKeyResults(resource).some((result) => isSafetyRelevant(result, context))) return true;
  const sections = isDocument(resource) ? documentSections(resource, context) : undefined;
  return sections?.some(({ section }) => SAFETY_SECTIONS.has(section)) ?? false;
}
