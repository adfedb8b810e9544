/**
 * Finds the extracts of a chart's documents. They are unlisted, like the parts of a file, so no other search
 * or earlier release meets them.
 */
import { equalBytes, fromHex, toHex } from '#crypto';
import { EXTRACT_CATEGORIES, extractSources, monthAt, monthsBetween } from '#client/clinical';
import type { RecordEntry } from '#consensus/ledger';
import type { ChartRecords } from '../entries/chart-records.ts';
import { recordGaps, type ChartGap } from '../entries/gaps.ts';
import { parseRecordResource } from '../../records/store/versions.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Hit } from '../../records/search/search.ts';
import { EXTRACT_KEYWORD } from '../../records/search/tag-match.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';

export interface StoredExtract extends OpenedRecord {
  /** The ledger's entries of the records that it was made from, beginning with its document's. */
  readonly sources: readonly RecordEntry[];
}

const CATEGORIES = [...new Set(Object.values(EXTRACT_CATEGORIES))];

/** A key holder also finds the withheld ones. */
export async function findExtracts(chart: ChartRecords, options: CallOptions): Promise<readonly Hit[]> {
  const query = { categories: CATEGORIES, keywords: [EXTRACT_KEYWORD], isByPeople: true };
  const { hits, matched } = await chart.find(query, options);
  if (matched === 'device' || chart.share) return hits;
  // Without the log, a search of all months looks only where there are listed records.
  const times = (await chart.find({ isByPeople: true }, options)).hits.map(({ timeMs }) => timeMs);
  const [first, last] = [Math.min, Math.max].map((pick) => times.reduce((a, b) => pick(a, b), Date.now()));
  const months = monthsBetween(monthAt(first ?? 0), monthAt(last ?? 0));
  return (await chart.find({ ...query, months }, options)).hits;
}

/**
 * Opens extracts for their upkeep. Nothing of them is shown, so they are neither cached nor logged.
 * @param gaps receives the extracts that the node cannot fetch
 */
export async function openExtracts(
  chart: ChartRecords,
  hits: readonly Hit[],
  options: CallOptions,
  gaps?: ChartGap[],
): Promise<StoredExtract[]> {
  if (hits.length === 0) return [];
  const { records, unavailable, unreadable } = await chart.source.open(
    hits,
    { ...options, reports: 'on-disclosure' },
    true,
  );
  gaps?.push(...recordGaps('unavailable', unavailable));
  // A damaged extract names no source, so it counts as outdated and is withdrawn.
  const empty = unreadable.map((hit) => ({ hit, mediaType: '', resource: new Uint8Array(), keywords: [] }));
  return await withSources(chart, [...records, ...empty], options);
}

export async function withSources(
  chart: ChartRecords,
  extracts: readonly OpenedRecord[],
  options: CallOptions,
): Promise<StoredExtract[]> {
  const idsOf = (extract: OpenedRecord): string[] => extractSources(parseRecordResource(extract));
  const entries = await chart.ledgerEntries([...new Set(extracts.flatMap(idsOf))].map(fromHex), options);
  const byId = new Map(entries.map((entry) => [toHex(entry.id), entry]));
  return extracts.map((extract) => ({
    ...extract,
    sources: idsOf(extract).flatMap((id) => byId.get(id) ?? []),
  }));
}

/** Whether a record whose content the extract repeats was erased. Its later versions do not count. */
export const hasErasedSource = ({ sources }: StoredExtract): boolean =>
  sources.some(
    ({ id, erasedHeight }) =>
      erasedHeight !== null && !sources.some(({ amendedBy }) => amendedBy && equalBytes(amendedBy, id)),
  );

/** Whether the ledger shows a change to a source. Programs of earlier releases make such changes unaware of extracts. */
export function isOutdated(extract: StoredExtract): boolean {
  const ids = new Set(extract.sources.map(({ id }) => toHex(id)));
  return (
    ids.size === 0 ||
    hasErasedSource(extract) ||
    extract.sources.some(({ amendedBy }) => amendedBy !== null && !ids.has(toHex(amendedBy)))
  );
}
