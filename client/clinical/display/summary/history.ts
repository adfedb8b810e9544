/**
 * Separates a record's history from the entries that the key information currently needs. History means
 * entries that the key information only counts and will never show again: resolved conditions, finished
 * courses, repeated stops and procedures, and documents that it cannot quote. The remaining entries plus the counts
 * (`RecordContext.history`) produce the same key information.
 */
import { fhirDateStartMs } from '../../datatypes/date.ts';
import { originOf } from '../../identity/origin.ts';
import { isGloballyUnique, parseReference, referencesIn, resourceKeyOf } from '../../identity/reference.ts';
import { versionKeyOf } from '../../identity/versions.ts';
import { textOf, type Resource } from '../../resource.ts';
import { displayResource } from '../display-resource.ts';
import { isEnteredInError, type RecordContext } from '../../meaning/record-context.ts';
import { storedResourceOf } from '../../meaning/contained-results.ts';
import { xmlOriginalsOf } from '../../cda/attached-cda.ts';
import { buildGroups, sourcesToOpen, type KeyInformationGroup } from './key-information.ts';
import { findRepeatedStops, isFinishedCourse } from './medication-list.ts';
import type { HistoryCount, KeyInformationSectionId, OmissionReason } from '../../meaning/sections.ts';

export interface HistorySplit {
  readonly history: ReadonlySet<Resource>;
  /** Includes any counts already in the context. */
  readonly counts: readonly HistoryCount[];
  /** Resources that are not history themselves, but affect how history is counted or hide some of it. */
  readonly pivots: ReadonlySet<Resource>;
  /** The resources that the patient's identity and allergy section need, without history. */
  readonly banner: ReadonlySet<Resource>;
}

/** The omission reasons that qualify as history. Allergies, directives and alerts never qualify. */
export const HISTORY_REASONS: Readonly<Partial<Record<KeyInformationSectionId, readonly OmissionReason[]>>> =
  {
    conditions: ['ended', 'ruled-out', 'finding'],
    drugs: ['ended', 'dispensed'],
    procedures: ['earlier', 'not-done'],
    immunizations: ['earlier', 'not-done'],
    allergies: ['unread-document'],
    other: ['unread-document'],
  };

/**
 * Types that the key information's keywords match in large numbers, but that usually belong to no section.
 */
const UNLISTED_TYPES: ReadonlySet<string> = new Set(['ServiceRequest', 'Encounter']);

interface Candidate {
  readonly section: KeyInformationSectionId;
  readonly reason: OmissionReason;
  readonly resource: Resource;
}

/** @param pinned resources that the caller always needs */
export function splitHistory(context: RecordContext, pinned: readonly Resource[] = []): HistorySplit {
  const groups = buildGroups(context);
  const places = Map.groupBy(groups.flatMap(resourcesIn), (resource) => resource);
  const counted = groups
    .flatMap(({ section, omitted }) =>
      omitted.flatMap(({ reason, resource }) => (resource ? { section, reason, resource } : [])),
    )
    .filter((one) => places.get(one.resource)?.length === 1);
  const repeats = findRepeatedStops(
    counted
      .filter(({ section, reason }) => section === 'drugs' && reason === 'ended')
      .map(({ resource }) => ({ resource, display: displayResource(resource, context) })),
    context,
  );
  const candidates = counted.filter((one) => repeats.has(one.resource) || isHistory(one, context));
  const isSilent = (resource: Resource): boolean =>
    !places.has(resource) &&
    resource.resourceType !== 'Patient' &&
    (context.isSuperseded(resource) ||
      isEnteredInError(resource) ||
      UNLISTED_TYPES.has(resource.resourceType));
  const examples = [...examplesOf(candidates, context), ...new Set(repeats.values())];
  const removable = new Set([
    ...candidates.map(({ resource }) => resource),
    ...context.resources.filter(isSilent),
  ]);
  const linked = groups.flatMap((group) => sourcesToOpen(group, context)).map(({ resource }) => resource);
  const needed = [
    ...context.resources.filter((one) => !removable.has(one)),
    ...examples,
    ...linked,
    ...pinned,
  ];
  const kept = withRelated(needed, context);
  const counts = [
    ...(context.history ?? []),
    ...candidates.filter(({ resource }) => !kept.has(resource)).map((one) => ({ ...one, count: 1 })),
  ];
  const inSections = (...sections: KeyInformationSectionId[]): Resource[] =>
    groups
      .filter(({ section }) => sections.includes(section))
      .flatMap(resourcesIn)
      .filter((one) => kept.has(one));
  const ofType = (type: string): Resource[] => context.resources.filter((one) => one.resourceType === type);
  const allergies = [...ofType('Patient'), ...inSections('allergies')];
  return {
    history: new Set(context.resources.filter((one) => !kept.has(one))),
    counts: sumCounts(counts),
    pivots: new Set([...allergies, ...inSections('procedures', 'immunizations'), ...examples, ...pinned]),
    banner: withRelated(
      allergies.some((one) => xmlOriginalsOf(one).length > 0)
        ? [...allergies, ...ofType('Binary')]
        : allergies,
      context,
    ),
  };
}

/**
 * Whether adding resources to a context can change its history counts. A Patient may reveal that some entries
 * belong to another person, and an allergy's date determines which unread documents might mention a newer
 * allergy.
 */
export function affectsHistory(added: readonly Resource[], context: RecordContext): boolean {
  if (added.some(({ resourceType }) => resourceType === 'Patient')) return true;
  if (added.length === 0 || !context.history?.some(({ section }) => section === 'allergies')) return false;
  const allergies = buildGroups(context).filter(({ section }) => section === 'allergies');
  const stated = new Set(
    allergies.flatMap((group) =>
      resourcesIn({ ...group, omitted: group.omitted.filter(({ reason }) => reason !== 'unread-document') }),
    ),
  );
  return added.some((one) => stated.has(one));
}

/** The entries that the medication list shows. A pivot among them may bring its repeats out of the history. */
export function shownMedicines(context: RecordContext): Resource[] {
  if (!context.history?.some(({ section }) => section === 'drugs')) return [];
  return buildGroups(context)
    .filter(({ section }) => section.startsWith('drugs'))
    .flatMap(({ items }) => items.flatMap(({ entries }) => entries.map(({ resource }) => resource)));
}

/** The names that a resource shares with its other versions, and by which others refer to it. */
export function ownNamesOf(resource: Resource): string[] {
  const { fullUrl } = originOf(resource);
  const keys = [versionKeyOf(resource), resourceKeyOf(resource), fullUrl && parseReference(fullUrl).key];
  return [...new Set(keys.flatMap((key) => (key ? canonicalName(key) : [])))];
}

/** The names of the resources that this one refers to. */
export const referredNamesOf = (resource: Resource): string[] =>
  referencesIn(resource).map((text) => canonicalName(parseReference(text).key));

/** `Condition/<uuid>` and `urn:uuid:<uuid>` name the same resource. */
function canonicalName(key: string): string {
  const id = key.replace(/^urn:uuid:|^[A-Za-z]+\//, '');
  return isGloballyUnique(id) ? id : key;
}

const resourcesIn = ({ items, quotes, absence, omitted }: KeyInformationGroup): Resource[] =>
  [
    ...items.flatMap(({ entries }) => entries.map(({ resource }) => resource)),
    ...quotes.map(({ resource }) => resource),
    ...(absence?.resources ?? []),
    ...omitted.flatMap(({ resource }) => resource ?? []),
  ].map(storedResourceOf);

function isHistory({ section, reason, resource }: Candidate, context: RecordContext): boolean {
  if (!HISTORY_REASONS[section]?.includes(reason)) return false;
  // The original of a CDA document may arrive later, and its sections are then quoted.
  if (reason === 'unread-document')
    return resource.resourceType === 'DocumentReference' && xmlOriginalsOf(resource).length === 0;
  // A condition that ended today is still current for a reader further west.
  if (section === 'conditions' && reason === 'ended')
    return displayResource(resource, { ...context, calendar: 'everywhere' }).standing !== 'current';
  if (section !== 'drugs' || reason === 'dispensed') return true;
  return isFinishedCourse({ resource, display: displayResource(resource, context) }, context);
}

/**
 * Keeps the newest candidate of each kind and source. A section's wording depends on whether such an entry
 * exists, on the date of the last dispense, and on the number of sources.
 */
function examplesOf(candidates: readonly Candidate[], context: RecordContext): Resource[] {
  const timeOf = ({ reason, resource }: Candidate): number =>
    reason === 'dispensed' ? (fhirDateStartMs(textOf(resource['whenHandedOver'])) ?? Number.MAX_VALUE) : 0;
  const kinds = Map.groupBy(candidates, ({ section, reason, resource }) =>
    [section, reason, context.sourceOf(resource)].join(),
  );
  return [...kinds.values()].flatMap(
    (same) => same.toSorted((a, b) => timeOf(b) - timeOf(a))[0]?.resource ?? [],
  );
}

/** These resources, with their other versions and everything that they refer to. */
function withRelated(start: readonly Resource[], context: RecordContext): Set<Resource> {
  const byName = Map.groupBy(
    context.resources.flatMap((resource) => ownNamesOf(resource).map((name) => ({ name, resource }))),
    ({ name }) => name,
  );
  const found = new Set(start);
  for (const resource of found)
    for (const name of [...ownNamesOf(resource), ...referredNamesOf(resource)])
      for (const related of byName.get(name) ?? []) found.add(related.resource);
  return found;
}

function sumCounts(counts: readonly HistoryCount[]): HistoryCount[] {
  const sums = new Map<string, HistoryCount>();
  for (const { section, reason, count } of counts) {
    const name = `${section} ${reason}`;
    sums.set(name, { section, reason, count: count + (sums.get(name)?.count ?? 0) });
  }
  return [...sums.values()];
}
