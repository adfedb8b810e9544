/** Which entries a reader takes for one line of the key information, and which summaries list them. */
import { referencesIn } from '../../identity/reference.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import {
  keyInformationSectionFor,
  mentionsAllergy,
  SUMMARY_TYPES,
  type KeyInformationSectionId,
} from '../../meaning/sections.ts';
import { at, codingsOf, type Resource } from '../../resource.ts';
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

const RXNORM = /rxnorm\/?$|113883\.6\.88$/i;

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
    const codes = section === 'drugs' ? drugCodeKeys(resource, context) : [];
    if (NAMED.has(section) && name !== undefined) return [`${section} ${withoutSpacing(name)}`, ...codes];
    // These lists give each unnamed entry a line of its own.
    if (section === 'allergies' || section === 'drugs') return codes;
    return `${section} ${comparable(contentPhrase(display))}`;
  });
}

/** Drops the spaces and punctuation that senders vary. Those inside a number stay, so that 2.5 mg is not 25 mg. */
const withoutSpacing = (name: string): string =>
  name.replaceAll(/(?<!\d)[ ,]|[ ,.](?!\d)|[()]|(?<=[\p{L}\d])-(?=\p{L})/gu, '');

/**
 * A key for all of a drug's RxNorm codes together, because two combinations can have one ingredient's code in common.
 * Other systems have codes for whole classes, and for whatever a sender cannot code.
 */
function drugCodeKeys(resource: Resource, context: RecordContext): string[] {
  const concept =
    resource['medicationCodeableConcept'] ??
    at(resource, 'medication', 'concept') ??
    context.resolve(resource['medicationReference'], resource)?.['code'];
  const codes = codingsOf(concept).flatMap(({ system, code }) =>
    RXNORM.test(system) && /^[1-9]\d*$/.test(code) ? code : [],
  );
  return codes.length === 0 ? [] : [`rxnorm ${[...new Set(codes)].toSorted().join()}`];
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
