/** Adds the extracts of the documents that a delegate cannot open to the sources of his key information. */
import { equalBytes, toHex } from '#crypto';
import {
  extractSectionOf,
  isFromImport,
  isInterimNotice,
  isNotice,
  isPictureNotice,
  type AuthorKind,
} from '#client/clinical';
import type { ChartRecords } from '../entries/chart-records.ts';
import { openingGaps, recordGaps, type ChartGap } from '../entries/gaps.ts';
import { authorKindOf, oldestFirst, parseRecordResource } from '../../records/store/versions.ts';
import { uniqueBy } from '../../network/collections.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { entryIdOf } from '../../records/store/refiled.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { findExtracts, isOutdated, withSources, type StoredExtract } from './find-extracts.ts';

/** Only a key holder can withdraw an extract, although the ledger lets a treating colleague name it as a predecessor. */
export async function findCurrentExtracts(chart: ChartRecords, options: CallOptions): Promise<Hit[]> {
  const hits = await findExtracts(chart, options);
  const delegated = hits.some(({ amendedBy }) => amendedBy) ? await chart.delegatedVersions(options) : [];
  return hits.flatMap((found) => {
    const hit = delegated.includes(toHex(found.recordId)) ? { ...found, previous: null } : found;
    if (hit.amendedBy === null) return hit;
    return delegated.includes(toHex(hit.amendedBy)) ? { ...hit, amendedBy: null } : [];
  });
}

/** @param opened the other sources of the key information */
export async function readExtracts(
  chart: ChartRecords,
  hits: readonly Hit[],
  opened: readonly Pick<OpenedRecord, 'hit'>[],
  options: CallOptions,
): Promise<{ records: OpenedRecord[]; gaps: ChartGap[] }> {
  if (hits.length === 0) return { records: [], gaps: [] };
  const { records, ...lacking } = await chart.openAvailable(hits.toSorted(oldestFirst), options);
  const held = new Set(opened.map(({ hit }) => entryIdOf(hit)));
  const isNeeded = (one: StoredExtract): boolean => {
    const [document] = one.sources;
    if (document === undefined) return true;
    // The writer of a corrected note has its next version, which came with notices of its own.
    const isOwnEarlier =
      document.amendedBy !== null && chart.isByReader(one.hit) && isInterimNotice(parseRecordResource(one));
    return !isOwnEarlier && !held.has(toHex(document.id));
  };
  const needed = (await withSources(chart, records, options)).filter(isNeeded);
  const { current = [], outdated = [] } = Object.groupBy(needed, (one) =>
    isOutdated(one) ? 'outdated' : 'current',
  );
  const hasNotice = current.some((one) => isNotice(parseRecordResource(one)));
  return {
    records: await withAuthors(chart, uniqueBy(current, topicOf), options),
    gaps: [
      ...openingGaps(lacking),
      ...recordGaps(
        'replaced',
        outdated.map(({ hit }) => hit),
      ),
      ...(hasNotice ? [{ reason: 'not-shared' as const, records: [] }] : []),
    ],
  };
}

/** Credits each extract to its document's writer on the ledger, and names whoever else copied the text. */
async function withAuthors(
  chart: ChartRecords,
  extracts: readonly StoredExtract[],
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const roles = await chart.writerRoles(
    extracts.flatMap(({ hit, sources }) => [hit, ...sources]),
    options,
  );
  const kindOf = (record: Parameters<typeof authorKindOf>[0]): AuthorKind =>
    authorKindOf(record, roles.get(toHex(record.writer)) ?? 'patient');
  return extracts.map((extract) => {
    const { writerRole: _, sources, ...record } = extract;
    const { hit } = record;
    const document = sources[0] ?? hit;
    return {
      ...record,
      // Resources are cached by their bytes, with their authors.
      resource: record.resource.subarray(),
      quotedAuthorship: {
        kind: kindOf(document),
        writer: toHex(document.writer),
        isImported: isFromImport(parseRecordResource(extract)),
        record: toHex(hit.recordId),
        timeMs: document.timeMs,
        ...(!equalBytes(document.writer, hit.writer) && { refiledBy: kindOf(hit) }),
      },
    };
  });
}

/** The same for the copies of one extract in several months. An extract that says something else is no copy. */
function topicOf(extract: StoredExtract): string {
  const resource: Readonly<Record<string, unknown>> = parseRecordResource(extract) ?? {};
  return [
    extractSectionOf(resource),
    isPictureNotice(resource),
    isNotice(resource) || [
      ...extract.sources.map(({ id }) => toHex(id)),
      JSON.stringify(resource['section']),
    ],
  ].join();
}
