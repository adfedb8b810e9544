/** Sets unreadable entries aside; see `../reading/entries/unreadable-records.ts`. Loaded on demand. */
import { DAY_MS } from '#base';
import { toHex, utf8 } from '#crypto';
import { ClientError, errorFor } from '#node/api';
import { chunks, uniqueBy } from '../network/collections.ts';
import { withView } from '../network/ledger/proven-view.ts';
import { unlogged, type CallOptions } from '../network/transport/call-options.ts';
import { bestEffort } from '../reading/emergency/summary-updater.ts';
import type { ChartRecords } from '../reading/entries/chart-records.ts';
import { requireClinician, type ChartContext } from '../reading/entries/context.ts';
import type { RecordQuery } from '../reading/entries/source.ts';
import {
  SET_ASIDE_RECORDS_MAX,
  setAsideNote,
  UnreadableRecords,
} from '../reading/entries/unreadable-records.ts';
import { isWithheld } from '../records/marks/marks.ts';
import { isOwner } from '../records/patient/owner-resource.ts';
import { periodsAround } from '../records/search/search-compartments.ts';
import type { Hit } from '../records/search/search.ts';
import type { OpenedRecord } from '../records/store/open-record.ts';
import { resourceRecord, tryParseResource } from '../records/store/resource-record.ts';
import type { UploadedRecord, UploadRecord } from '../records/store/seal-and-upload.ts';
import {
  buildDisplayContext,
  correctionChains,
  isReplaced,
  parseRecordResource,
} from '../records/store/versions.ts';
import type { ChartClient } from './chart-client.ts';
import { isSummary } from '../reading/emergency/summary-document.ts';
import {
  CATEGORIES,
  displayResource,
  headPhrase,
  parseJsonKeepingDecimals,
  parseResource,
  withExactDecimals,
  withReinstatedTag,
  type Phrase,
  type Resource,
} from '#client/clinical';

const YEAR_MS = 366 * DAY_MS;

/** See `Chart.setAside`. */
export async function setAside(
  context: ChartContext<ChartClient>,
  ids: readonly Uint8Array[],
  options: CallOptions,
): Promise<UploadedRecord[]> {
  const { client, records: chart } = context;
  const patient = await requireClinician(context, options);
  const { hits: all } = await chart.source.search({}, options);
  const wanted = new Set(ids.map((id) => toHex(id)));
  const hits = all.filter(({ recordId }) => wanted.has(toHex(recordId)));
  if (hits.length < wanted.size) throw new ClientError('not-found', { what: 'record' });
  await chart.openReadable(hits, options);
  if (!hits.every((hit) => chart.unreadable.has(hit)))
    throw new ClientError('input-invalid', { what: 'only an entry that cannot be read can be set aside' });
  const open = await chart.unreadable.outstanding(hits, options);
  const notes = await planNotes(context, hits, options);
  if (notes.length === 0) return [];

  const marks = await client.records.marks({ patient, withEvidence: true }, options);
  const displaced = [...(await findDisplaced(chart, all, open, options)).values()];
  // The unreadable version may have stopped the medicine.
  const hasMedicine = displaced.some(isMedicine);
  if (hasMedicine && (await client.people.find(client.keys.id, options))?.role !== 'doctor')
    throw errorFor('not-permitted', { what: 'only a doctor can enter a medicine again' });
  const restored: UploadRecord[] = [];
  for (const earlier of displaced)
    restored.push({
      ...copyOf(earlier, client.keys.id),
      ...(isWithheld(marks, earlier.hit.recordId) && { mark: 'restricted' }),
    });
  // The notes go last, so that the warning stays until everything is restored.
  const written = await client.records.upload(
    { patient, records: [...restored, ...notes], through: chart },
    options,
  );
  if (options.summary !== 'later') await bestEffort(client.emergencies.refresh(patient, options));
  return written.slice(restored.length);
}

/**
 * The notes that these records lack. A reader looks for one only where she has found the record, which can be filed under
 * several categories and months. The months that are read by themselves are those of the last year.
 */
async function planNotes(
  { records: chart, now }: ChartContext,
  hits: readonly Hit[],
  given: CallOptions,
): Promise<UploadRecord[]> {
  const options = withView(unlogged(given));
  const ids = new Set(hits.map(({ recordId }) => toHex(recordId)));
  const find = async (query: RecordQuery): Promise<Hit[]> =>
    (await chart.source.search(query, options)).hits.filter(({ recordId }) => ids.has(toHex(recordId)));
  const filed = [...hits];
  for (const category of hits.length === 0 ? [] : CATEGORIES) {
    const found = await find({ categories: [category] });
    filed.push(...found);
    for (const month of found.length === 0 ? [] : periodsAround(now() - YEAR_MS, now()))
      filed.push(...(await find({ categories: [category], months: [month] })));
  }
  const notes: UploadRecord[] = [];
  for (const same of Map.groupBy(
    filed,
    ({ compartment }) => `${compartment.category} ${compartment.period}`,
  ).values()) {
    // The chart's own list would answer with a note from another category.
    const unnoted = await new UnreadableRecords(chart.source).outstanding(
      uniqueBy(same, ({ recordId }) => toHex(recordId)),
      options,
    );
    for (const some of chunks(unnoted, SET_ASIDE_RECORDS_MAX))
      if (some[0]) notes.push(setAsideNote(some[0].compartment, some));
  }
  return notes;
}

/**
 * Opens the newest readable version that each of these unreadable records has replaced.
 * @param all the hits among which their earlier versions are
 */
export async function findDisplaced(
  chart: ChartRecords,
  all: readonly Hit[],
  unreadable: readonly Hit[],
  options: CallOptions,
): Promise<Map<Hit, OpenedRecord>> {
  const chains = new Map(correctionChains(all).map((chain) => [chain.at(-1)?.recordId.join(), chain]));
  const displaced = new Map<Hit, OpenedRecord>();
  for (const hit of unreadable) {
    const earlier = await chart.openReadable(chains.get(hit.recordId.join())?.slice(0, -1) ?? [], options);
    const newest = earlier.findLast(tryParseResource);
    // A summary is rewritten from its sources instead.
    if (newest && isReplaced(newest.hit) && !isSummary(newest)) displaced.set(hit, newest);
  }
  return displaced;
}

/** A version that becomes current again, as a dialog names it. */
export interface ReturningEntry {
  /** Its record's hex id. */
  readonly id: string;
  readonly title: Phrase;
  /** The unreadable version may have stopped it. */
  readonly isMedicine: boolean;
}

/** Names displaced versions. A prescription's drug may be another record. */
export async function describeReturning(
  chart: ChartRecords,
  versions: readonly OpenedRecord[],
  options: CallOptions,
): Promise<ReturningEntry[]> {
  const query = { keywords: ['type:Medication'], isByPeople: true };
  const needsDrugs = versions.some((one) => parseRecordResource(one)?.['medicationReference'] !== undefined);
  const hits = needsDrugs ? (await chart.find(query, options)).hits : [];
  const context = buildDisplayContext((await chart.openAvailable(hits, options)).records, undefined);
  return versions.map((record) => ({
    id: toHex(record.hit.recordId),
    title: headPhrase(displayResource(parseRecordResource(record), context)),
    isMedicine: isMedicine(record),
  }));
}

const isMedicine = ({ hit }: OpenedRecord): boolean => hit.compartment.category === 'medication';

/** A new entry with a version's content. With the same id, it could supersede the unreadable one for those who can read that. */
function copyOf(record: OpenedRecord, author: Uint8Array): UploadRecord {
  const { patient, compartment } = record.hit;
  const stored = parseJsonKeepingDecimals(new TextDecoder().decode(record.resource)) as Resource;
  const copy = isOwner(stored, patient) ? stored : withReinstatedTag({ ...stored, id: crypto.randomUUID() });
  const bytes = utf8(JSON.stringify(withExactDecimals(copy)));
  const init = { bytes, category: compartment.category, author: toHex(author) };
  // The entry was checked for urgent values when it was first written.
  return { ...resourceRecord(parseResource(bytes), init), urgent: [], isDerived: true };
}
