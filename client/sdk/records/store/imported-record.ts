/** Prepares records for an import, and skips those that are copies from the patient's own export. */
import { equalBytes, fromHex, sha256, toHex } from '#crypto';
import {
  clinicalMonthOf,
  compactJson,
  LIST_CATEGORIES,
  PERIOD_ALL,
  searchableMonth,
  referencesIn,
  servedTracesOf,
  type ImportItem,
} from '#client/clinical';
import { isOutsideScope } from '#node/api';
import type { Connection } from '../../network/connection.ts';
import { findUnavailable } from '../../network/journal/lost-records.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { UnanchoredInit } from './deduplicate.ts';
import type { Records } from './records.ts';
import { asHistory, resourceRecord, tryParseResource, type ResourceRecordInit } from './resource-record.ts';
import type { UploadRecord } from './seal-and-upload.ts';
import { skippingUnreadable } from './open-record.ts';

/** Prepares an item of `openRecords` for `records.uploadOnce`, with its original bytes and its origin. */
export function importedRecord(
  {
    resource,
    bytes,
    origin,
    servedFrom,
    copyOf = servedFrom,
    earlierForms,
    originals,
    unread,
  }: Extract<ImportItem, { kind: 'record' }>,
  init: Pick<ResourceRecordInit, 'author' | 'labels'> = {},
): UploadRecord {
  const month =
    origin?.date === undefined
      ? undefined
      : searchableMonth(clinicalMonthOf({ date: origin.date }), Date.now());
  const served = servedTracesOf(resource, bytes);
  return {
    ...asHistory(resourceRecord(resource, { ...init, bytes, month, isImported: true })),
    // Mark the month as derived, so that the record gets the same id as in earlier releases.
    ...(month !== undefined && { derivedMonth: month }),
    ...(origin && { origin }),
    ...(earlierForms && { earlierForms }),
    ...(originals && { originals }),
    ...(served && { originals: [...(originals ?? []), ...served.markers] }),
    ...(served?.record !== undefined && { versionOf: fromHex(served.record) }),
    ...(unread && { unread: resourceRecord(unread) }),
    ...(copyOf !== undefined && { copyOf: fromHex(copyOf) }),
  };
}

type RecordReader = Pick<Records, 'anchored' | 'search' | 'openEach' | 'withoutLost'>;

/** Skips the records whose export refers to a record that this patient still has, or has erased. */
export async function withoutNamedCopies(
  connection: Connection,
  reader: RecordReader,
  { patient, records, isRestoring, except }: UnanchoredInit,
  options: CallOptions,
): Promise<readonly UploadRecord[]> {
  const ids = records.flatMap(({ copyOf, versionOf }) => copyOf ?? versionOf ?? []);
  if (ids.length === 0) return records;
  const entries = await reader.anchored(ids, options).catch((error: unknown) => {
    // The export is another account's, such as the one that she had before she lost her keys.
    if (isOutsideScope(error)) return [];
    throw error;
  });
  const { stored = [], erased = [] } = Object.groupBy(ids, (_, i) => {
    const entry = entries[i];
    if (!entry || !equalBytes(entry.patient, patient)) return 'foreign';
    return entry.erasedHeight === null ? 'stored' : 'erased';
  });
  const lost = await findUnavailable(connection, stored, options);
  // An undo brings back only what the import itself had stored.
  const staying = isRestoring === true && except === undefined ? [] : erased;
  const gone = new Set(staying.map((id) => toHex(id)));
  const skipped = new Set([...stored.map((id) => toHex(id)).filter((id) => !lost.has(id)), ...gone]);
  return records.filter(({ copyOf, versionOf }) =>
    copyOf ? !skipped.has(toHex(copyOf)) : !(versionOf && gone.has(toHex(versionOf))),
  );
}

/**
 * Whether an imported FHIR file names this same account, which marks it as an export of the record that it is
 * imported into.
 */
export function namesAccount(records: readonly UploadRecord[], patient: Uint8Array): boolean {
  const id = toHex(patient);
  return records.some((record) => {
    const resource = record.origin && tryParseResource(record);
    return (
      resource !== undefined && (resource['id'] === id || referencesIn(resource).includes(`Patient/${id}`))
    );
  });
}

/**
 * Skips the records whose content the patient already has. An NDJSON export cannot carry record ids, and
 * manually entered records have random nonces, so the stored records of the same category and month are
 * opened and compared.
 */
export async function withoutEqualContent(
  reader: RecordReader,
  { patient, records }: { readonly patient: Uint8Array; readonly records: readonly UploadRecord[] },
  options: CallOptions,
): Promise<UploadRecord[]> {
  const digestOf = ({ resource }: Pick<UploadRecord, 'resource'>): string =>
    toHex(sha256(compactJson(resource)));
  const compared = records.filter(({ origin }) => origin !== undefined && origin.server === undefined);
  const stored = new Set<string>();
  for (const [category, group] of Map.groupBy(compared, (record) => record.category)) {
    const months = [...new Set([PERIOD_ALL, ...group.map(({ month }) => month)])];
    // A list entry can be filed under any month in which somebody entered it, and a Binary under that of its entry.
    const hasBinary = group.some(({ keywords }) => keywords.includes('type:binary'));
    const scope = LIST_CATEGORIES.includes(category) || hasBinary ? {} : { months };
    const { hits } = await reader.search(
      { patient, categories: [category], ...scope, keywords: '*' },
      options,
    );
    const kept = await reader.withoutLost(hits, options);
    for await (const record of reader.openEach(kept, skippingUnreadable(options)))
      stored.add(digestOf(record));
  }
  const copies = new Set(compared.filter((record) => stored.has(digestOf(record))));
  return records.filter((record) => !copies.has(record));
}
