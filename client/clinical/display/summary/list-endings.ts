/** Pairs the ends of medicines, allergies and conditions with the entries that read as current without them. */
import { isCurrentListEntry, isListEntry } from '../../filing.ts';
import { areDistinct, isEnteredInError, versionKeyOf } from '../../identity/versions.ts';
import type { RecordContext } from '../../meaning/record-context.ts';
import type { Resource } from '../../resource.ts';
import { displayResource } from '../display-resource.ts';
import { findEnded } from './endings.ts';
import { groupByName, type Entry } from './entry.ts';
import { medicationEntry } from './medication-state.ts';

const isMedicine = ({ resourceType }: Resource): boolean => resourceType.startsWith('Medication');

const entryOf = (resource: Resource, context: RecordContext): Entry => ({
  resource,
  display: displayResource(resource, context),
});

/** Whether a closed list entry can end another one. A finished course says nothing about other prescriptions. */
export function mayEndAnother(resource: Resource, context: RecordContext): boolean {
  if (!isListEntry(resource) || isCurrentListEntry(resource, context.nowMs)) return false;
  if (isEnteredInError(resource)) return false;
  if (!isMedicine(resource) || resource['priorPrescription'] !== undefined) return true;
  return medicationEntry(entryOf(resource, context), context).state === 'stopped';
}

/**
 * Maps each closed list entry among `candidates` to the open entries that it ends, and to its own open versions.
 * An entry that ends nothing, such as a medicine that the chart never held as current, is left out.
 */
export function findListEndings(
  context: RecordContext,
  candidates: readonly Resource[] = context.resources,
): Map<Resource, Resource[]> {
  const open = context.resources.filter((one) => isCurrentListEntry(one, context.nowMs));
  const { current = [], superseded = [] } = Object.groupBy(open, (one) =>
    context.isSuperseded(one) ? 'superseded' : 'current',
  );
  const versions = Map.groupBy(superseded, versionKeyOf);
  const endedBy = (end: Resource): Resource[] => {
    if (!mayEndAnother(end, context)) return [];
    if (end.resourceType !== 'AllergyIntolerance')
      return findEnded(end, { ...context, resources: current }).filter((one) => current.includes(one));
    // The allergy list marks a substance as disputed whatever the dates of its entries.
    const allergies = [end, ...current.filter(({ resourceType }) => resourceType === end.resourceType)];
    const entries = allergies.map((one) => entryOf(one, context));
    const [line = []] = groupByName(entries, () => undefined);
    return line.slice(1).map(({ resource }) => resource);
  };
  const endings = new Map<Resource, Resource[]>();
  for (const end of candidates) {
    if (!isListEntry(end) || open.includes(end) || context.isSuperseded(end)) continue;
    const earlier = versions.get(versionKeyOf(end))?.filter((one) => !areDistinct(one, end)) ?? [];
    const ended = [...earlier, ...endedBy(end)];
    if (ended.length > 0) endings.set(end, ended);
  }
  return endings;
}
