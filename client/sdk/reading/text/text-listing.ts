/** Lists the records whose text a search reads, and finds their files. Nothing here depends on the search's words. */
import { equalBytes, scopeOfCategory, toHex } from '#crypto';
import { displayedFiles, PERIOD_ALL, type DisplayedFile } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { linkKeywords } from '../../records/store/placement.ts';
import { buildDisplayContext, isReplaced, oldestFirst } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { findCurrentExtracts } from '../extracts/read-extracts.ts';
import { shownResource } from './entry-text.ts';

/** The part of a chart to search. `anyOf` may name types. */
export interface TextScope extends Pick<RecordQuery, 'categories' | 'months' | 'anyOf'> {
  /** Includes the versions that a correction has replaced, for a list that shows them struck out. */
  readonly withReplaced?: boolean;
}

/** The records that the reader may open now, without those of streaming devices. */
export interface VisibleRecords {
  readonly inScope: FoundRecords;
  readonly all: readonly Hit[];
  /** For a delegate, the quotes from documents that he cannot open. */
  readonly extracts: readonly Hit[];
  /** Changes whenever one of these lists does. */
  readonly version: string;
}

export interface TextListing {
  /** The records to read, with the likeliest to hold prose first. It includes those that lend their names to others. */
  readonly entries: readonly Hit[];
  /** Vital signs that a person wrote or imported. Few have a note, and an import can bring thousands. */
  readonly readings: readonly Hit[];
  readonly binaries: readonly Hit[];
}

const BINARY_KEYWORD = 'type:binary';
/** The types whose names other entries show. */
const NAMED = ['medication', 'practitioner', 'practitionerrole', 'organization', 'location', 'device'];

export const idOf = ({ recordId }: Pick<Hit, 'recordId'>): string => toHex(recordId);

export async function findVisible(
  chart: ChartRecords,
  { withReplaced: _, ...scope }: TextScope,
  options: CallOptions,
): Promise<VisibleRecords> {
  const { categories, months, anyOf } = scope;
  const [inScope, all, found] = await Promise.all([
    chart.find({ ...scope, isByPeople: true }, options),
    (categories ?? months ?? anyOf) && chart.find({ isByPeople: true }, options),
    chart.share && !anyOf ? findCurrentExtracts(chart, options) : [],
  ]);
  const extracts = found.filter(
    ({ compartment: { category, period } }) =>
      (categories?.includes(category) ?? true) && (months?.includes(period) ?? true),
  );
  const { hits } = all ?? inScope;
  const version = [...hits, ...extracts].map((hit) => idOf(hit) + (isReplaced(hit) ? '-' : '')).join('');
  return { inScope, all: hits, extracts, version };
}

export async function listTexts(
  chart: ChartRecords,
  { inScope, all, extracts }: VisibleRecords,
  { withReplaced = false }: TextScope,
  options: CallOptions,
): Promise<TextListing> {
  const tagged = async (...anyOf: string[]): Promise<Set<string>> =>
    new Set((await chart.find({ anyOf, isByPeople: true }, options)).hits.map(idOf));
  const [roles, binaries, observations, named, originals, summaries] = await Promise.all([
    chart.writerRoles(all, options),
    tagged(BINARY_KEYWORD),
    tagged('type:observation'),
    tagged(...NAMED.map((type) => `type:${type}`)),
    tagged('hl7'),
    tagged(SUMMARY_KEYWORD),
  ]);
  // An emergency summary repeats the chart, but a team with only its scope sees a blood group nowhere else.
  const needsSummary =
    inScope.gap === 'keys-missing' &&
    all.every(({ compartment }) => scopeOfCategory(compartment.category) === 'summary');
  const isSkipped = (hit: Hit): boolean =>
    roles.get(toHex(hit.writer)) === 'device' ||
    binaries.has(idOf(hit)) ||
    (summaries.has(idOf(hit)) ? !needsSummary || isReplaced(hit) : isReplaced(hit) && !withReplaced);
  const rankOf = (hit: Hit): number => {
    const [id, { category }] = [idOf(hit), hit.compartment];
    if (isReplaced(hit) || originals.has(id)) return 3;
    if (observations.has(id) || (category === 'administrative' && !named.has(id))) return 2;
    return category === 'document' ? 0 : 1;
  };
  const sorted = uniqueBy([...inScope.hits, ...all.filter((hit) => named.has(idOf(hit)))], idOf)
    .filter((hit) => !isSkipped(hit))
    .map((hit) => ({ hit, rank: rankOf(hit) }))
    .toSorted((a, b) => a.rank - b.rank || newestFirst(a.hit, b.hit))
    .map(({ hit }) => hit);
  const { entries = [], readings = [] } = Object.groupBy(sorted, (hit) =>
    hit.compartment.category === 'vital-signs' && observations.has(idOf(hit)) ? 'readings' : 'entries',
  );
  return {
    entries: [...extracts, ...entries],
    readings,
    binaries: all.filter((hit) => binaries.has(idOf(hit)) && !isReplaced(hit)),
  };
}

const newestFirst = (a: Hit, b: Hit): number =>
  b.compartment.period.localeCompare(a.compartment.period) || oldestFirst(b, a);

/** Finds the Binary records of those files of `records` that are wanted. */
export async function findFiles(
  chart: ChartRecords,
  { binaries }: TextListing,
  records: readonly OpenedRecord[],
  isWanted: (file: DisplayedFile) => boolean,
  options: CallOptions,
): Promise<Hit[]> {
  if (binaries.length === 0) return [];
  const { opened } = chart;
  const context = buildDisplayContext(
    binaries.flatMap((hit) => opened.get(idOf(hit)) ?? []),
    undefined,
  );
  const [anyOf, unlinked] = [new Set<string>(), [] as Hit[]];
  for (const record of records)
    for (const file of displayedFiles(shownResource(record), context)) {
      if (file.reference === undefined || !isWanted(file)) continue;
      const [link = ''] = linkKeywords({ resourceType: 'Media', content: { url: file.reference } });
      anyOf.add(link);
      if (record.keywords.some(({ keyword }) => keyword === link)) continue;
      // Older releases wrote no links. Their files usually follow their entry, and otherwise lie in its month or in none.
      const next = binaries.find((hit) => follows(hit, record.hit));
      const isNext = next && (file.content !== undefined || !opened.has(idOf(next)));
      unlinked.push(...(isNext ? [next] : binaries.filter((hit) => isFiledWith(hit, record.hit))));
    }
  if (anyOf.size === 0) return [];
  const query = { keywords: [BINARY_KEYWORD], anyOf: [...anyOf], isByPeople: true };
  const linked = new Set((await chart.find(query, options)).hits.map(idOf));
  return uniqueBy(
    [...binaries.filter((hit) => linked.has(idOf(hit))).toSorted(newestFirst), ...unlinked],
    idOf,
  );
}

const follows = (file: Hit, entry: Hit): boolean =>
  file.sequence === entry.sequence + 1 && equalBytes(file.writer, entry.writer);

const isFiledWith = ({ compartment: { period } }: Hit, entry: Hit): boolean =>
  period === PERIOD_ALL || period === entry.compartment.period;
