/** Leaves an empty record for each HL7 message or FHIR write that is erased, by whose id a resend is recognised. */
import { equalBytes, utf8 } from '#crypto';
import { erasureMarkerOf, writeMarkerOf } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { EntryCopy } from '../../reading/entries/entry-copies.ts';
import { ERASED_KEYWORD, FILE_PART_KEYWORD } from '../../records/search/tag-match.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { ErasureContext } from './plan.ts';

export async function markErasedMessages(
  { client, records: chart, patient }: ErasureContext,
  copies: readonly EntryCopy[],
  versions: readonly OpenedRecord[],
  { onProgress: _progress, ...options }: CallOptions,
): Promise<void> {
  const markers = versions.flatMap((version) => {
    if (!copies.some(({ id }) => equalBytes(id, version.hit.recordId))) return [];
    const resource = parseRecordResource(version);
    return (resource && (erasureMarkerOf(resource) ?? writeMarkerOf(resource, version.resource))) ?? [];
  });
  for (const { id } of copies.filter(({ kind }) => kind === 'original')) {
    const resource = parseRecordResource(await chart.get(id, options));
    const marker = resource && erasureMarkerOf(resource);
    if (marker) markers.push(marker);
  }
  const named = markers.map((marker): UploadRecord => ({
    ...marker,
    keywords: [ERASED_KEYWORD, FILE_PART_KEYWORD],
    isUnlisted: true,
    labels: [],
  }));
  if (named.length === 0) return;
  // The message's content only determines the nonce, and is not stored.
  const { fresh } = await client.records.withoutAnchored({ patient, records: named }, options);
  const records = fresh.map((one) => ({ ...one, resource: utf8('{"resourceType":"Basic"}') }));
  if (records.length > 0) await client.records.upload({ patient, records }, { ...options, summary: 'later' });
}
