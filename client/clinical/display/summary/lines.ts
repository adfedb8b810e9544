/** Which entries a reader takes for one line of the key information, and which summaries list them. */
import { referencesIn } from '../../identity/reference.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import {
  keyInformationSectionFor,
  mentionsAllergy,
  SUMMARY_TYPES,
  type KeyInformationSectionId,
} from '../../meaning/sections.ts';
import type { Resource } from '../../resource.ts';
import { isEmptyPhrase, type Phrase } from '../../wording/phrase.ts';
import { displayResource } from '../display-resource.ts';
import { documentSections } from './document-sections.ts';
import { comparable, contentPhrase, distinctPhrases, nameOf } from './entry.ts';
import { SAFETY_SECTIONS } from './safety-relevance.ts';

/** Sections in which a name alone tells what a line is about. In the others, the whole content must be equal. */
const NAMED: ReadonlySet<KeyInformationSectionId> = new Set([
  'allergies',
  'drugs',
  'conditions',
  'procedures',
  'immunizations',
  'pregnancy',
]);

/** The types that can share a line, with those from which they take their names. */
const LINE_TYPES: Partial<Record<KeyInformationSectionId, readonly string[]>> = {
  allergies: ['AllergyIntolerance', 'Condition', 'Flag', 'AdverseEvent', 'Observation'],
  drugs: ['MedicationRequest', 'MedicationStatement', 'MedicationOrder', 'MedicationDispense', 'Medication'],
  alerts: ['Medication'],
  devices: ['Device', 'DeviceUseStatement'],
};

/** The sections that list an entry. */
export function sectionsOf(resource: Resource): KeyInformationSectionId[] {
  const own = keyInformationSectionFor(resource);
  if (own === undefined) return [];
  return own !== 'directives' && mentionsAllergy(resource) ? [own, 'allergies'] : [own];
}

/** The types that `lineKeysOf` needs to find this entry's repeats. Empty for an entry that is on no line. */
export const lineTypesOf = (resource: Resource): string[] =>
  sectionsOf(resource).flatMap((section) => [resource.resourceType, ...(LINE_TYPES[section] ?? [])]);

/**
 * Entries that have a key in common repeat each other. The keys ignore status and certainty, because last month's course
 * or a suspected twin would take the place of a line that is gone.
 */
export function lineKeysOf(resource: Resource, context: RecordContext): string[] {
  return sectionsOf(resource).flatMap((section) => {
    const display = displayResource(resource, context);
    const name = nameOf(display);
    if (NAMED.has(section) && name !== undefined) return `${section} ${name}`;
    // These lists give each unnamed entry a line of its own.
    if (section === 'allergies' || section === 'drugs') return [];
    return `${section} ${comparable(contentPhrase(display))}`;
  });
}

/** The references to the entries that a Composition or a List is made of, without its subject, authors and visit. */
export const listedIn = ({ resourceType, section, entry, event }: Resource): string[] =>
  SUMMARY_TYPES.includes(resourceType) ? referencesIn({ section, entry, event }) : [];

/**
 * What a document says about allergies, medicines, directives and alerts beyond the names of its entries.
 * @param context must have those entries
 */
export const statedOnlyIn = (document: Resource, context: RecordContext): Phrase[] =>
  distinctPhrases(
    (documentSections(document, context) ?? [])
      .filter(({ section }) => SAFETY_SECTIONS.has(section))
      .map((part) => {
        if (part.kind === 'listed') return contentPhrase(displayResource(part.resource, context));
        return part.kind === 'text' ? (part.rest ?? part.text) : '';
      })
      .filter((text) => !isEmptyPhrase(text)),
  );
