/**
 * Files the end of a medicine, allergy or condition under the months of the entries that it ends. Exactly those who
 * can open such an entry then get its end, whoever writes it. The month of the end or of its arrival would also open
 * it to shares that never had the entry.
 *
 * The repair step serves the cases that this leaves out; see `../../writing/repair/endings.ts`.
 */
import { toHex } from '#crypto';
import {
  categoryOf,
  changeOf,
  createRecordContext,
  findListEndings,
  mayEndAnother,
  withholdingOf,
  type Resource,
} from '#client/clinical';
import type { Connection } from '../../network/connection.ts';
import { grantListFor } from './grant-list.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { hidesEntry, isWithheld, MarkReader, type Marks } from '../marks/marks.ts';
import type { FilingSource } from '../store/filing-source.ts';
import type { OpenedRecord } from '../store/open-record.ts';
import { distinct, monthsOf, placed, placementOfQueued } from '../store/placement.ts';
import { entryIdOf } from '../store/refiled.ts';
import type { QueuedRecord } from '../store/seal-and-upload.ts';
import { isReplaced, oldestFirst, parseRecordResource, withoutRepeats } from '../store/versions.ts';
import { hasLiveGrants } from './given-shares.ts';

/** The list entries, and the Medications that name their drugs. */
const LIST_KEYWORDS =
  'AllergyIntolerance Condition MedicationRequest MedicationOrder MedicationStatement Medication'
    .split(' ')
    .map((type) => `type:${type}`);

interface Upload {
  readonly patient: Uint8Array;
  readonly records: readonly QueuedRecord[];
  /** The resource of each record that is filed by rule. */
  readonly resources: readonly (Resource | undefined)[];
}

/** Returns the records in the same order. A chart that nobody reads through a share is left as it is. */
export async function fileEndings(
  connection: Connection,
  source: FilingSource,
  { patient, records, resources }: Upload,
  options: CallOptions,
): Promise<QueuedRecord[]> {
  const nowMs = connection.clock.now();
  const own = createRecordContext(resources, { nowMs });
  const ends = records.flatMap((record, i) => {
    const resource = resources[i];
    return resource && mayFollowEntries(record, resource) && mayEndAnother(resource, own) ? [resource] : [];
  });
  const all = ends.length === 0 ? [] : await grantListFor(connection, 'grants-of').current(patient, options);
  const grants = all.filter((grant) => hasLiveGrants([grant], nowMs));
  if (grants.length === 0) return [...records];

  const query = { categories: distinct(ends.map(categoryOf)), anyOf: LIST_KEYWORDS, isByPeople: true };
  const hits = (await source.find(patient, query, options)).filter((hit) => !isReplaced(hit));
  const stored = await source.open(patient, hits.toSorted(oldestFirst), options);
  const entries = new Map(
    withoutRepeats(stored).map((one) => [parseRecordResource(one), entryIdOf(one.hit)]),
  );
  const endings = findListEndings(createRecordContext([...entries.keys(), ...resources], { nowMs }), ends);
  if (endings.size === 0) return [...records];

  const reader = new MarkReader(connection.state);
  const marks = await Promise.all(grants.map(({ id }) => reader.read({ patient, grant: id }, options)));
  const versions = Map.groupBy(
    stored.filter((one) => marks.every((some) => isShared(one, some))),
    ({ hit }) => entryIdOf(hit),
  );
  // The marks of this upload are derived later, from its labels and from the entries that are withheld already.
  const mayGetMarks =
    marks.some((some) => [...some.all.values()].some(hidesEntry)) ||
    records.some(({ mark, withheldFrom = [] }) => hidesEntry(mark) || withheldFrom.length > 0) ||
    resources.some((one) => withholdingOf(one) === 'restricted');
  const monthsOfEntry = (entry: Resource): readonly string[] => {
    const queued = records[resources.indexOf(entry)];
    if (queued === undefined) return versions.get(entries.get(entry) ?? '')?.flatMap(monthsOf) ?? [];
    return mayGetMarks || queued.category !== categoryOf(entry) ? [] : placementOfQueued(queued).months;
  };
  return records.map((record, i) => {
    const ended = resources[i] && endings.get(resources[i]);
    return distinct(ended?.flatMap(monthsOfEntry) ?? [])
      .toSorted()
      .reduceRight(withMonth, record);
  });
}

/** Each further category or study label would be paired with the added months, and so reach other readers. */
function mayFollowEntries(record: QueuedRecord, resource: Resource): boolean {
  const { categories, labels } = placementOfQueued(record);
  // `stopMedication` and its siblings write a version of every entry on the line.
  const isWholeLine = record.amends !== undefined && changeOf(resource) !== undefined;
  return !isWholeLine && labels.length === 0 && categories.every((name) => name === categoryOf(resource));
}

/** A restricted entry that an earlier release stored may not have its mark yet. */
const isShared = (record: OpenedRecord, marks: Marks): boolean =>
  !isWithheld(marks, record.hit.recordId) &&
  (marks.all.has(toHex(record.hit.recordId)) || withholdingOf(parseRecordResource(record)) === undefined);

/** Adds a month unless the record would lose another one for it. */
function withMonth(record: QueuedRecord, month: string): QueuedRecord {
  const placement = placementOfQueued(record);
  const wider = placed(record, { ...placement, months: [...placement.months, month] });
  return placementOfQueued(wider).months.length > placement.months.length ? wider : record;
}
