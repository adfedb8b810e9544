/**
 * Files each part of an upload, a Binary or a Medication, with the entries that refer to it. An entry or a part that
 * cannot be filed with the other is marked as loose, so that running shares are repaired. An orphan is a loose part to
 * which no entry refers yet.
 */
import { isPart, partFinder, partReferencesOf, type Resource } from '#client/clinical';
import {
  distinct,
  LINKED_PART_KEYWORD,
  linkKeywords,
  placed,
  placementOfQueued,
  type Placement,
  type Version,
} from './placement.ts';
import type { QueuedRecord } from './seal-and-upload.ts';

/** An entry with more parts finds the others through the repair step. */
const LINKS_MAX = 4;

/**
 * @param resources the resource of each record that is filed by rule
 * @param findStored opens the stored records that have one of these keywords
 */
export async function placeParts(
  records: readonly QueuedRecord[],
  resources: readonly (Resource | undefined)[],
  findStored: (anyOf: readonly string[]) => Promise<readonly Version[]>,
): Promise<QueuedRecord[]> {
  const drafts = records.map((record, i) => ({
    record,
    resource: resources[i],
    placement: placementOfQueued(record),
  }));
  const parts = resources.flatMap((one) => (one && isPart(one) ? one : []));
  const partsOf = partFinder(parts);
  const owners = new Map(parts.map((part): [Resource, Placement[]] => [part, []]));
  const adopt = ({ resource, placement }: Version): void => {
    for (const part of resource && !isPart(resource) ? partsOf(resource).parts : [])
      owners.get(part)?.push(placement);
  };
  for (const draft of drafts) adopt(draft);
  const unclaimed = parts.filter((part) => owners.get(part)?.length === 0).flatMap(linkKeywords);
  for (const stored of unclaimed.length === 0 ? [] : await findStored(unclaimed)) adopt(stored);

  return drafts.map(({ record, resource, placement }) => {
    if (resource === undefined) return record;
    const entries = owners.get(resource);
    if (entries === undefined && partReferencesOf(resource).length === 0) return record;
    const keywords = [
      ...(entries ? [LINKED_PART_KEYWORD] : []),
      ...linkKeywords(resource).slice(0, LINKS_MAX),
      ...record.keywords,
    ];
    if (entries === undefined)
      return {
        ...placed({ ...record, keywords }, placement),
        ...(partsOf(resource).missing.length > 0 && { loose: 'entry' }),
      };
    if (record.amends) return placed({ ...record, keywords }, placement);
    if (entries.length === 0) return { ...placed({ ...record, keywords }, placement), loose: 'orphan' };
    const filed = placed({ ...record, keywords }, placementWith(entries, resource, placement));
    return entries.every((entry) => covers(placementOfQueued(filed), entry))
      ? filed
      : { ...filed, loose: 'part' };
  });
}

/**
 * A record's slots pair each of its categories with each of its months. A part therefore takes the months of only
 * those entries that have the categories of its newest one. The repair step serves the others when a share needs it.
 */
function placementWith(entries: readonly Placement[], part: Resource, own: Placement): Placement {
  const latest = ({ months }: Placement): string => months.toSorted().at(-1) ?? '';
  const { categories } = entries.reduce((a, b) => (latest(b) > latest(a) ? b : a));
  const months = entries
    .filter((entry) => covers(entry, { categories, months: [] }))
    .flatMap((entry) => entry.months);
  return {
    // A team with the summary scope must be able to name a drug that is prescribed later.
    categories: part.resourceType === 'Medication' ? [...own.categories, ...categories] : categories,
    labels: own.labels,
    months: distinct(months).toSorted().toReversed(),
  };
}

const covers = (outer: Placement, { categories, months }: Omit<Placement, 'labels'>): boolean =>
  categories.every((one) => outer.categories.includes(one)) &&
  months.every((one) => outer.months.includes(one));
