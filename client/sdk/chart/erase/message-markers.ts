/** Leaves an empty record for each HL7 message or FHIR write that is erased, by whose id a resend is recognised. */
import { equalBytes, utf8 } from '#crypto';
import { erasureMarkerOf, writeMarkerOf, type Resource } from '#client/clinical';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { EntryCopy } from '../../reading/entries/entry-copies.ts';
import { ERASED_KEYWORD, FILE_PART_KEYWORD } from '../../records/search/tag-match.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { ErasureContext, ErasurePlan } from './plan.ts';

export async function markErasedMessages(
  { client, records: chart, patient }: ErasureContext,
  copies: readonly EntryCopy[],
  { opened = [], kept }: ErasurePlan,
  { onProgress: _progress, ...options }: CallOptions,
): Promise<void> {
  const openOriginals = async (some: readonly EntryCopy[]): Promise<Resource[]> => {
    const resources: Resource[] = [];
    for (const { id } of some.filter(({ kind }) => kind === 'original')) {
      const resource = parseRecordResource(await chart.get(id, options));
      if (resource) resources.push(resource);
    }
    return resources;
  };
  const versions = opened.filter(({ hit }) => copies.some(({ id }) => equalBytes(id, hit.recordId)));
  const originals = await openOriginals(copies);
  // A message stays while it has other orders. Without this order's report, nothing would show a resend for what it is.
  const losesReport = [...versions.map(parseRecordResource), ...originals].some(
    (one) => one?.resourceType === 'DiagnosticReport',
  );
  if (losesReport) originals.push(...(await openOriginals(kept)));
  const markers = [
    ...versions.flatMap((version) => {
      const resource = parseRecordResource(version);
      return (resource && (erasureMarkerOf(resource) ?? writeMarkerOf(resource, version.resource))) ?? [];
    }),
    ...originals.flatMap((resource) => erasureMarkerOf(resource) ?? []),
  ];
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
