/** Reads and screens the records of one upload together. */
import { DAY_MS } from '#base';
import {
  createRecordContext,
  isBedsideCharting,
  isGlucoseDiary,
  LETTER_TYPES,
  observationsIn,
  screenRecord,
  toR4,
  withLocalCodes,
  type LocalCodes,
  type RecordContext,
  type RecordScreening,
  type Resource,
  type WriterLimits,
} from '#client/clinical';
import { LISTING_KEYWORD } from '../../records/search/tag-match.ts';
import { fitWordsLast, placementOfQueued } from '../../records/store/placement.ts';
import { tryParseResource } from '../../records/store/resource-record.ts';
import type { QueuedRecord } from '../../records/store/seal-and-upload.ts';
import { typeKeywords } from '../../records/store/version-keywords.ts';

/**
 * Maximum age of vital signs that are screened. Older ones are not parsed, which keeps the import of a long
 * history fast.
 */
const SCREENED_MS = 62 * DAY_MS;
/** The categories in which an older result may have been reported only now. */
const LATE_CATEGORIES = new Set(['laboratory', 'imaging', 'procedure', 'other']);
/** The keywords of the reports and documents, of which the same is true. Tags ignore case. */
const LATE_TYPES = new Set(
  typeKeywords(['DiagnosticReport', ...LETTER_TYPES]).map((one) => one.toLowerCase()),
);

/**
 * All records of an upload, screened together because a result may take its date and specimen from an
 * accompanying report.
 */
export interface Batch {
  /** For each record, its resource if that is recent or may have been issued late. */
  readonly resources: readonly (Resource | undefined)[];
  /** For each record, its resource if that holds results. */
  readonly results: readonly (Resource | undefined)[];
  /** For each record, whether it is part of a glucose diary, or the institution's local codes call it bedside charting. */
  readonly routine: readonly boolean[];
  readonly context: RecordContext;
}

export async function readBatch(
  records: readonly QueuedRecord[],
  nowMs: number,
  loadLocalCodes: () => Promise<LocalCodes | undefined>,
): Promise<Batch> {
  const firstMonth = new Date(nowMs - SCREENED_MS).toISOString().slice(0, 7);
  const isOld = ({ month }: QueuedRecord): boolean => month !== 'all' && month < firstMonth;
  const hasResults = (resource: Resource | undefined): resource is Resource =>
    resource !== undefined &&
    (observationsIn(resource).length > 0 || resource.resourceType === 'DiagnosticReport');
  const isSign = ({ category }: QueuedRecord): boolean => category === 'vital-signs';
  // Skip a gateway's segments: they are large, and the gateway has already screened them.
  const wanted = records.map((record) =>
    (!isOld(record) && record.urgent === undefined) ||
    LATE_CATEGORIES.has(record.category) ||
    record.keywords.some((keyword) => LATE_TYPES.has(keyword))
      ? parse(record)
      : undefined,
  );
  const local = wanted.some(hasResults) || records.some(isSign) ? await loadLocalCodes() : undefined;
  const resources = records.map((record, i) => {
    const resource = wanted[i] ?? (local !== undefined && isSign(record) ? parse(record) : undefined);
    return resource && withLocalCodes(resource, local);
  });
  const results = resources.map((resource) => (hasResults(resource) ? resource : undefined));
  const known = results.some(Boolean) ? resources.filter((resource) => resource !== undefined) : [];
  const context = createRecordContext(known, { nowMs });
  const isDiary = isGlucoseDiary(known);
  const routine = results.map(
    (one, i) =>
      one !== undefined &&
      ((isDiary && records[i]?.category === 'laboratory') || isBedsideCharting(one, context, local)),
  );
  return { resources, results, routine, context };
}

function parse({
  resource,
  origin,
  mediaType = 'application/fhir+json',
}: QueuedRecord): Resource | undefined {
  if (!mediaType.includes('json') || !(resource instanceof Uint8Array)) return undefined;
  return toR4(tryParseResource({ resource, ...(origin && { origin }) }));
}

/** Undefined for a record without results, and for one that its writer has screened itself. */
export function screenBatch(
  { results, context }: Batch,
  records: readonly QueuedRecord[],
  { limits, birthDate = context.birthDate }: WriterLimits = { limits: {} },
): (RecordScreening | undefined)[] {
  const patient = { ...context, limits, birthDate };
  return results.map((resource, i) =>
    resource && records[i]?.urgent === undefined ? screenRecord(resource, patient) : undefined,
  );
}

export const isAlertKeyword = (keyword: string): boolean => keyword.startsWith('alert:');

/** Adds keywords, at the cost of the last ones if the record is full. A search for a word then opens it. */
export function withKeywords(record: QueuedRecord, added: readonly string[]): QueuedRecord {
  if (added.length === 0) return record;
  const { categories, labels, months } = placementOfQueued(record);
  const slots = (categories.length + labels.length) * months.length;
  const all = fitWordsLast(record, [LISTING_KEYWORD, ...added, ...record.keywords], slots);
  return { ...record, keywords: all.filter((keyword) => keyword !== LISTING_KEYWORD) };
}
