/** Adds the extracts of the documents that a delegate cannot open to the sources of his key information. */
import { toHex } from '#crypto';
import { extractSectionOf, isNotice } from '#client/clinical';
import type { ChartRecords } from '../chart/chart-records.ts';
import { recordGaps, type ChartGap } from '../chart/gaps.ts';
import { oldestFirst, parseRecordResource } from '../chart/versions.ts';
import { uniqueBy } from '../collections.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { findExtracts, isOutdated, withSources, type StoredExtract } from './find-extracts.ts';

/** @param opened the other sources of the key information */
export async function readExtracts(
  chart: ChartRecords,
  opened: readonly OpenedRecord[],
  options: CallOptions,
): Promise<{ records: OpenedRecord[]; gaps: ChartGap[] }> {
  const hits = (await findExtracts(chart, options)).filter(({ amendedBy }) => amendedBy === null);
  if (hits.length === 0) return { records: [], gaps: [] };
  const { records, unavailable } = await chart.openAvailable(hits.toSorted(oldestFirst), options);
  const held = new Set(opened.flatMap(({ hit }) => [hit.recordId, hit.previous ?? hit.recordId]).map(toHex));
  const needed = (await withSources(chart, records, options)).filter(
    ({ sources: [document] }) => document === undefined || !held.has(toHex(document.id)),
  );
  const { current = [], outdated = [] } = Object.groupBy(needed, (one) =>
    isOutdated(one) ? 'outdated' : 'current',
  );
  const hasNotice = current.some((one) => isNotice(parseRecordResource(one)));
  return {
    records: uniqueBy(current, topicOf),
    gaps: [
      ...recordGaps('unavailable', unavailable),
      ...recordGaps(
        'replaced',
        outdated.map(({ hit }) => hit),
      ),
      ...(hasNotice ? [{ reason: 'not-shared' as const, records: [] }] : []),
    ],
  };
}

/** The same for the copies of one extract in several months. */
function topicOf(extract: StoredExtract): string {
  const resource = parseRecordResource(extract) ?? {};
  return [
    extractSectionOf(resource),
    isNotice(resource) || extract.sources.map(({ id }) => toHex(id)),
  ].join();
}
