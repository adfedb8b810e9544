import { categoryOf } from '../../category.ts';
import { resourceTypeOf, type Resource } from '../../resource.ts';
import { fhirDateStartMs } from '../datatypes/date.ts';
import type { DisplayMessages } from '../english.ts';
import {
  buildKeyInformation,
  keyInformationPhrases,
  keyInformationSectionFor,
  type KeyInformationGroup,
  type KeyInformationSectionId,
} from './key-information.ts';
import { renderDisplayLine } from '../line.ts';
import { renderPhraseInline } from '../phrase.ts';
import { displayResource, otherSubject } from '../display-resource.ts';
import type { ResourceDisplay } from '../types.ts';
import type { RecordContext } from '../record-context.ts';

/** A section of an International Patient Summary. */
export interface SummarySection {
  readonly title: string;
  /** LOINC code of the section (International Patient Summary, 2.0). */
  readonly code: string;
  readonly lines: readonly string[];
  readonly resources: readonly Resource[];
  /** Why it has no resource: somebody said that there is none, or the record is silent. */
  readonly empty: 'nilknown' | 'unavailable' | null;
}

const SECTIONS: readonly (readonly [title: string, code: string, of: readonly KeyInformationSectionId[]])[] =
  [
    ['Medication summary', '10160-0', ['drugs']],
    ['Allergies and intolerances', '48765-2', ['allergies']],
    ['Problem list', '11450-4', ['conditions']],
    ['Advance directives', '42348-3', ['directives']],
    ['Alerts', '104605-1', ['alerts']],
    ['Medical devices', '46264-8', ['devices']],
    ['Pregnancy', '10162-6', ['pregnancy']],
    ['Immunizations', '11369-6', ['immunizations']],
    ['History of procedures', '47519-4', ['procedures']],
    ['Family history', '10157-6', ['family']],
  ];

/** Laboratories that are no part of a hospital's system often name no category. */
const isResult = (resource: Resource): boolean =>
  resourceTypeOf(resource) === 'DiagnosticReport' ||
  (resourceTypeOf(resource) === 'Observation' &&
    (categoryOf(resource) === 'laboratory' ||
      (categoryOf(resource) === 'other' && resource['category'] === undefined)));
const isVital = (resource: Resource): boolean =>
  resourceTypeOf(resource) === 'Observation' && categoryOf(resource) === 'vital-signs';

/**
 * What a stranger should know of a person, by the sections of an International Patient Summary: the key information, then
 * the newest of each result and sign. The three that the IPS requires are there even when they are empty.
 */
export function patientSummarySections(context: RecordContext, words: DisplayMessages): SummarySection[] {
  const groups = new Map(buildKeyInformation(context).map((group) => [group.section, group]));
  const held = SECTIONS.flatMap(([title, code, of]): SummarySection[] => {
    const found = of.flatMap((section) => groups.get(section) ?? []);
    if (found.length === 0) return [];
    const resources = found.flatMap(({ items }) => items.map(({ resource }) => resource));
    const lines = found.flatMap((group) =>
      keyInformationPhrases(group).map((phrase) => renderPhraseInline(phrase, words)),
    );
    return [{ title, code, lines, resources, empty: resources.length > 0 ? null : emptyOf(found) }];
  });
  const bloodGroups = groups.get('blood-group')?.items ?? [];
  const known = new Set([...groups.values()].flatMap(({ items }) => items.map(({ resource }) => resource)));
  // A directive that a newer one took back is no result either.
  const isOther = (one: Resource): boolean =>
    isResult(one) && !known.has(one) && keyInformationSectionFor(one, context) !== 'directives';
  const results = [...bloodGroups, ...newestOfEach(context, isOther)];
  return [
    ...held,
    ...sectionOf('Diagnostic results', '30954-2', results, words),
    ...sectionOf('Vital signs', '8716-3', newestOfEach(context, isVital), words),
  ];
}

const emptyOf = (groups: readonly KeyInformationGroup[]): 'nilknown' | 'unavailable' =>
  groups.every(({ absence }) => absence?.kind === 'none' && absence.isWhole) ? 'nilknown' : 'unavailable';

type Item = KeyInformationGroup['items'][number];

const sectionOf = (
  title: string,
  code: string,
  items: readonly Item[],
  words: DisplayMessages,
): SummarySection[] =>
  items.length === 0
    ? []
    : [
        {
          title,
          code,
          lines: items.map(({ display }) => renderDisplayLine(display, words)),
          resources: items.map(({ resource }) => resource),
          empty: null,
        },
      ];

/** The newest finding under each name; what was cancelled, struck or is of somebody else is none. */
function newestOfEach(context: RecordContext, isMeant: (resource: Resource) => boolean): Item[] {
  const whenOf = ({ time }: ResourceDisplay): number => fhirDateStartMs(time?.start ?? time?.end) ?? 0;
  const seen = new Set<string>();
  return context.resources
    .filter((resource) => isMeant(resource) && otherSubject(resource, context) === null)
    .map((resource) => ({ resource, display: displayResource(resource, context) }))
    .filter(({ display }) => display.standing === 'current' && display.isSafe && display.isBelieved)
    .toSorted((a, b) => whenOf(b.display) - whenOf(a.display))
    .filter(({ display: { statement, qualifiers } }) => {
      const name = JSON.stringify([statement, qualifiers]);
      return !seen.has(name) && seen.add(name);
    });
}
