/**
 * Leaves an empty record for each erased HL7 message, FHIR write, table row or file in a resource, by which it is
 * recognised if it comes again as other bytes.
 */
import { equalBytes, utf8 } from '#crypto';
import {
  attachmentsIn,
  binaryContents,
  decidedTraces,
  erasureMarkerOf,
  isHl7Original,
  rowReadingOf,
  servedMarkerOf,
  writeMarkerOf,
  type Resource,
  type RowTrace,
  type StoredForm,
} from '#client/clinical';
import { unlogged, type CallOptions } from '../../network/transport/call-options.ts';
import { bestEffort } from '../../reading/emergency/summary-updater.ts';
import type { EntryCopy } from '../../reading/entries/entry-copies.ts';
import { inlineKeyword } from '../../records/files/manifest.ts';
import { ERASED_KEYWORD, FILE_PART_KEYWORD } from '../../records/search/tag-match.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { UploadRecord } from '../../records/store/seal-and-upload.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import { fileMarkerOf, identifyFile } from '../import/documents.ts';
import type { ErasureContext, ErasurePlan } from './plan.ts';

export async function markErasures(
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
      if (resource === undefined) return [];
      const own = erasureMarkerOf(resource) ?? writeMarkerOf(resource, version.resource);
      return [own, servedMarkerOf(resource)].filter((one) => one !== undefined);
    }),
    ...originals.flatMap((resource) => erasureMarkerOf(resource) ?? []),
  ];
  markers.push(...(await findEmbeddedFiles(chart, copies, versions, options)).map(fileMarkerOf));
  const rows = versions.flatMap((version) => rowMarkersOf(version, 'erased'));
  await leaveMarkers({ client, patient }, [...markers, ...rows], options);
}

/**
 * The marker of a decision about a table's row. One with an empty text says that its month has such markers.
 * @param decision `erased`, or for a withheld row that an undo erases, its grant as in `byGrant`
 */
export const rowMarkerOf = (
  { text, category, month }: Omit<RowTrace, 'isWeak'>,
  decision: string,
): StoredForm => ({ resource: utf8(`row ${decision} ${text}`), category, month });

export function rowMarkersOf(record: OpenedRecord, decision: string): StoredForm[] {
  const reading = rowReadingOf(parseRecordResource(record));
  if (reading === undefined) return [];
  const traces = decidedTraces(reading);
  return [...traces, { ...traces[0], text: '' }].map((one) => rowMarkerOf(one, decision));
}

/** Erases exactly these records. Their markers come afterwards, because the ledger may refuse the erasure. */
export async function eraseMarkingRows<T>(
  context: ErasureContext,
  ids: readonly Uint8Array[],
  erase: () => Promise<T>,
  given: CallOptions,
): Promise<T> {
  const { records } = context;
  const { onProgress: _progress, ...options } = unlogged(given);
  const markers: StoredForm[] = [];
  const find = async (): Promise<void> => {
    const { hits } = await records.find({ keywords: ['type:Observation'], isByPeople: true }, options);
    const going = hits.filter(({ recordId }) => ids.some((id) => equalBytes(id, recordId)));
    for (const one of await records.openReadable(going, options))
      markers.push(...rowMarkersOf(one, 'erased'));
  };
  await bestEffort(find());
  const erased = await erase();
  await bestEffort(leaveMarkers(context, markers, options));
  return erased;
}

export async function leaveMarkers(
  { client, patient }: Pick<ErasureContext, 'client' | 'patient'>,
  markers: readonly StoredForm[],
  options: CallOptions,
): Promise<void> {
  const named = markers.map((marker): UploadRecord => ({
    ...marker,
    keywords: [ERASED_KEYWORD, FILE_PART_KEYWORD],
    isUnlisted: true,
    labels: [],
  }));
  if (named.length === 0) return;
  // A marker's content only determines the nonce, and is not stored.
  const { fresh } = await client.records.withoutAnchored({ patient, records: named }, options);
  const records = fresh.map((one) => ({ ...one, resource: utf8('{"resourceType":"Basic"}') }));
  if (records.length > 0) await client.records.upload({ patient, records }, { ...options, summary: 'later' });
}

/** The hex ids of the files whose contents these records hold. An upload's Binary already has its id as a keyword. */
async function findEmbeddedFiles(
  chart: ErasureContext['records'],
  copies: readonly EntryCopy[],
  versions: readonly OpenedRecord[],
  options: CallOptions,
): Promise<string[]> {
  const ids = copies.filter(({ kind }) => kind === 'file');
  const { hits } = ids.length === 0 ? { hits: [] } : await chart.find({ keywords: ['type:Binary'] }, options);
  const binaries = hits.filter(({ recordId }) => ids.some(({ id }) => equalBytes(id, recordId)));
  const files = new Set<string>();
  for (const record of [...versions, ...(await chart.openReadable(binaries, options))]) {
    const resource = parseRecordResource(record);
    if (resource === undefined || isHl7Original(resource)) continue;
    for (const holder of resource.resourceType === 'Binary' ? [resource] : attachmentsIn(resource)) {
      const contents = binaryContents(holder);
      const file = contents?.size ? await identifyFile(contents, options) : undefined;
      if (file && !record.keywords.some(({ keyword }) => keyword === inlineKeyword(file))) files.add(file);
    }
  }
  return [...files];
}
