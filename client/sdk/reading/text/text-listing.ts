/** Lists the records whose text a search reads. Nothing here depends on the search's words. */
import { scopeOfCategory, toHex } from '#crypto';
import { uniqueBy } from '../../network/collections.ts';
import { SUMMARY_KEYWORD } from '../../network/journal/journal-entry.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { Hit } from '../../records/search/search.ts';
import { distinct } from '../../records/store/placement.ts';
import { isReplaced, oldestFirst } from '../../records/store/versions.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { findCurrentExtracts } from '../extracts/read-extracts.ts';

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
  /** Vital signs that a person wrote or imported, and a device's laboratory results. Few have text, and there can be thousands. */
  readonly readings: readonly Hit[];
  readonly binaries: readonly Hit[];
}

export const BINARY_KEYWORD = 'type:binary';
/** The types whose names other entries show. */
const NAMED = ['medication', 'practitioner', 'practitionerrole', 'organization', 'location', 'device'];

export const idOf = ({ recordId }: Pick<Hit, 'recordId'>): string => toHex(recordId);

export async function findVisible(
  chart: ChartRecords,
  asked: TextScope,
  options: CallOptions,
): Promise<VisibleRecords> {
  const { withReplaced: _, ...scope } = asked;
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
  const { opened } = chart;
  const unopened = chart.unopened(all).map(({ compartment }) => compartment);
  // Without the log, each month and category is a question to the node.
  const places = inScope.matched === 'questions' && {
    categories: distinct(unopened.map(({ category }) => category)),
    months: distinct(unopened.map(({ period }) => period)),
  };
  const tagged = async (...anyOf: string[]): Promise<Set<string>> => {
    const isTagged = (hit: Hit): boolean =>
      opened.get(idOf(hit))?.keywords.some(({ keyword }) => anyOf.includes(keyword)) === true;
    const known = all.filter(isTagged);
    const found =
      unopened.length === 0 ? [] : (await chart.find({ ...places, anyOf, isByPeople: true }, options)).hits;
    return new Set([...known, ...found].map(idOf));
  };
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
  const isByDevice = (hit: Hit): boolean => roles.get(toHex(hit.writer)) === 'device';
  // A laboratory can be enrolled as a device, and its results and reports have text.
  const isDeviceReading = (hit: Hit): boolean =>
    isByDevice(hit) &&
    (hit.compartment.category === 'vital-signs' ||
      (observations.has(idOf(hit)) && hit.compartment.category !== 'laboratory'));
  const isSkipped = (hit: Hit): boolean =>
    isDeviceReading(hit) ||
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
    observations.has(idOf(hit)) && (hit.compartment.category === 'vital-signs' || isByDevice(hit))
      ? 'readings'
      : 'entries',
  );
  return {
    entries: [...extracts, ...entries],
    readings,
    binaries: all.filter((hit) => binaries.has(idOf(hit)) && !isReplaced(hit)),
  };
}

export const newestFirst = (a: Hit, b: Hit): number =>
  b.compartment.period.localeCompare(a.compartment.period) || oldestFirst(b, a);
