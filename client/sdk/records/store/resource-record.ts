import { utf8 } from '#crypto';
import {
  at,
  categoryOf,
  clinicalMonthOf,
  filingMonthOf,
  isAddresseeKeyword,
  isListEntry,
  isNestedTooDeeply,
  KEYWORDS_MAX,
  keywordsOf,
  MORE_WORDS_KEYWORD,
  originOf,
  parseResource,
  withDocumentWords,
  withOrigin,
  type Origin,
  type Resource,
} from '#client/clinical';
import type { UploadRecord } from './seal-and-upload.ts';

/** Details of a record that its resource does not supply. */
export interface ResourceRecordInit extends Pick<UploadRecord, 'labels'> {
  /** Default: `categoryOf(resource)`. */
  readonly category?: string;
  /** Default: the month of entry for a current allergy, medicine or condition, and otherwise `clinicalMonthOf(resource)`. */
  readonly month?: string | undefined;
  /** The bytes to store, if the resource was parsed from a file. Default: the resource as compact JSON. */
  readonly bytes?: Uint8Array;
  /** The writer's account id in hex, which makes the record searchable by `author:`. */
  readonly author?: string;
  /** The patient's Patient resource, so that abnormal values are flagged for her age and sex. */
  readonly patient?: unknown;
  /** Keywords to add to the derived ones, as far as there is room. */
  readonly keywords?: readonly string[] | undefined;
  /** A lower limit, for a writer that adds keywords afterwards. @internal */
  readonly keywordsMax?: number;
  /** @internal */
  readonly isImported?: boolean;
}

/**
 * Prepares a FHIR resource for `records.upload`. It derives the category, the month and the search keywords from
 * the bytes that will be stored, so every program files and finds a resource the same way.
 *
 * @example
 * const records = resources.map((resource) => resourceRecord(resource));
 * await client.records.uploadOnce({ patient, records });
 */
export function resourceRecord(resource: unknown, init: ResourceRecordInit = {}): UploadRecord {
  const bytes = init.bytes ?? utf8(JSON.stringify(resource));
  // The caller's object may hold what no reader will see: a `Date`, or a decimal such as 5.0 as raw JSON.
  const stored = tryParseResource({ resource: bytes, origin: originOf(resource) });
  return recordOf(stored ?? resource, bytes, init);
}

function recordOf(resource: unknown, bytes: Uint8Array, init: ResourceRecordInit): UploadRecord {
  const {
    category = categoryOf(resource),
    month = filingMonthOf(resource, { nowMs: Date.now() }),
    labels,
  } = init;
  // Each label, and the second category of an unclassified result, adds a lane with the same keywords, and all lanes share the record's tags.
  const categories = category === 'other' && at(resource, 'resourceType') === 'Observation' ? 2 : 1;
  const keywordsMax = Math.floor((init.keywordsMax ?? KEYWORDS_MAX) / (categories + new Set(labels).size));
  // A date search uses the clinical date, whichever month the record is filed under.
  const searchMonth = init.month === undefined && isListEntry(resource) ? clinicalMonthOf(resource) : month;
  // The second category must not cost the writer's own keywords their room, or drop words unnoticed.
  const reserved = categories === 1 ? 0 : 1 + Math.min(init.keywords?.length ?? 0, keywordsMax >> 1);
  const derived = keywordsOf(resource, {
    ...init,
    category,
    month: searchMonth,
    keywordsMax: keywordsMax - reserved,
  });
  const marker = reserved > 0 && derived.length >= keywordsMax - reserved ? [MORE_WORDS_KEYWORD] : [];
  const keywords = withDocumentWords(
    resource,
    [...derived, ...marker, ...(init.keywords ?? [])],
    keywordsMax,
    init.isImported,
  );
  return {
    resource: bytes,
    category,
    month,
    keywords,
    ...(labels && { labels }),
    ...(init.month === undefined && { derivedMonth: month }),
  };
}

/** An imported or copied record is addressed to nobody, because its signer is not its author. */
export const asHistory = (record: UploadRecord): UploadRecord => ({
  ...record,
  keywords: record.keywords.filter((keyword) => !isAddresseeKeyword(keyword)),
});

/** Whether the filing rule chose a record's month, and its writer has not changed it since. */
export const isFiledByRule = ({
  month,
  derivedMonth,
}: Pick<UploadRecord, 'month' | 'derivedMonth'>): boolean => month === derivedMonth;

/**
 * Returns undefined for anything but a FHIR resource, so that one malformed record does not block reading the
 * others.
 */
export function tryParseResource({
  resource,
  origin,
}: {
  readonly resource: Uint8Array;
  readonly origin?: Origin;
}): Resource | undefined {
  if (isNestedTooDeeply(resource)) return undefined;
  try {
    return withOrigin(parseResource(resource), origin);
  } catch {
    return undefined;
  }
}
