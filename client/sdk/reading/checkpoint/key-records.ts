/**
 * Finds and opens the records behind a chart's key information: the records that its checkpoint lists and
 * those written since, or else all of them. The whole chart is read whenever the checkpoint could give a
 * different result. The code that only charts with a checkpoint need is loaded on demand.
 */
import { scopeOfCategory } from '#crypto';
import { ACCESS_ITEMS_MAX } from '#consensus/ledger';
import {
  KEY_INFORMATION_CATEGORIES,
  KEY_INFORMATION_KEYWORDS,
  type HistoryCount,
  type Resource,
} from '#client/clinical';
import type { ChartRecords } from '../entries/chart-records.ts';
import { readQuotesOutsideScope } from '../entries/emergency-reading.ts';
import { completenessOf, openingGaps, searchGaps } from '../entries/gaps.ts';
import type { Reading } from '../entries/read-current.ts';
import type { FoundRecords, OpenedRecords, RecordQuery } from '../entries/source.ts';
import { isReplaced } from '../../records/store/versions.ts';
import { uniqueBy } from '../../network/collections.ts';
import { findDocumentOriginals } from '../../records/store/document-originals.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { throwUnreachable } from '../../network/transport/on-demand.ts';
import type { Checkpoint, CheckpointState } from './checkpoints.ts';
import { findSources, idOf, type KeyPart } from './key-sources.ts';

export const KEY_INFORMATION_QUERY = {
  categories: KEY_INFORMATION_CATEGORIES,
  anyOf: KEY_INFORMATION_KEYWORDS,
  isByPeople: true,
} as const satisfies RecordQuery;

/** Minimum number of records that are opened in steps. Fewer arrive soon enough together. */
const STEPPED_RECORDS_MIN = 2 * ACCESS_ITEMS_MAX + 1;

/** The choices of a reader who shows a long chart while it opens. */
export interface KeyPacing {
  /** Gets the patient's identity and allergies, and then those with her medicines. Other records may add to both. */
  readonly onLists?: ((records: KeyRecords['records']) => Promise<void>) | undefined;
  /** Lets a delegate leave old documents unopened; see `KeyRecords.unopened`. */
  readonly defersDocuments?: boolean;
}

/** The records to open for the key information. */
export interface KeySearch extends FoundRecords {
  readonly part: KeyPart;
  /** Undefined for a reader who has a share or no keys. */
  readonly state: CheckpointState | undefined;
  /** Set if `hits` has only what the checkpoint lists and what was written after it. */
  readonly since?: { readonly checkpoint: Checkpoint; readonly written: readonly Hit[] };
}

/** The opened sources of the key information. */
export interface KeyRecords extends Reading {
  /** The height of the block up to which the records are complete. */
  readonly height: number;
  /** The unreadable sources that were set aside. Others may be able to read them. */
  readonly setAside: readonly Hit[];
  /** Counts of the sources that were not opened. Pass them to `buildDisplayContext`. */
  readonly history?: readonly HistoryCount[];
  /** The entries quoted by a stored summary, by URL; see `EmergencyReading`. */
  readonly urls?: ReadonlyMap<string, Resource>;
  /** The number of old documents that `defersDocuments` left out. `complete` and `missing` describe the rest. */
  readonly unopened?: number;
  /** The checkpoint that was relied on, if any. */
  readonly checkpoint?: Checkpoint;
  readonly state: CheckpointState | undefined;
  /** Whether this reader could write a checkpoint, and later readers would benefit from it. */
  readonly isCheckpointDue: boolean;
}

const loadLongCharts = () => import('./long-charts.ts').catch(throwUnreachable);

export const readKeyPart = async (
  chart: ChartRecords,
  init: Parameters<typeof findKeyRecords>[1] & KeyPacing,
  options: CallOptions,
): Promise<KeyRecords> =>
  await openKeyRecords(chart, await findKeyRecords(chart, init, options), options, init);

/** Reads the key information only if the checkpoint is enough for it. */
export async function readThroughCheckpoint(
  chart: ChartRecords,
  options: CallOptions,
): Promise<KeyRecords | undefined> {
  const state = await chart.checkpointState(options);
  if (state?.checkpoint === undefined) return undefined;
  const { findSince, openSince } = await loadLongCharts();
  const found = await findSince(chart, state.checkpoint, 'key', options);
  const short = found && (await openSince(chart, { ...found, part: 'key', state }, options));
  return short === 'more' ? undefined : short;
}

/** Finds the records for `openKeyRecords`. With `isWhole` it ignores the checkpoint. */
export async function findKeyRecords(
  chart: ChartRecords,
  { part, isWhole = false }: { readonly part: KeyPart; readonly isWhole?: boolean },
  options: CallOptions,
): Promise<KeySearch> {
  const state = await chart.checkpointState(options);
  const checkpoint = isWhole ? undefined : state?.checkpoint;
  if (checkpoint !== undefined) {
    const { findSince } = await loadLongCharts();
    const found = await findSince(chart, checkpoint, part, options);
    if (found !== undefined) return { ...found, part, state };
  }
  return { ...(await findSources(chart, part, {}, options)).found, part, state };
}

/**
 * Opens the records that `findKeyRecords` found, and falls back to the whole chart if the checkpoint is not
 * enough.
 */
export async function openKeyRecords(
  chart: ChartRecords,
  search: KeySearch,
  options: CallOptions,
  pacing: KeyPacing = {},
): Promise<KeyRecords> {
  const { part, since } = search;
  if (since === undefined) return await openWhole(chart, search, pacing, options);
  const { openSince } = await loadLongCharts();
  const short = await openSince(chart, search, options);
  if (short === 'more') return await readKeyPart(chart, { part: 'key' }, options);
  return (
    short ??
    (await openWhole(chart, await findKeyRecords(chart, { part, isWhole: true }, options), pacing, options))
  );
}

const loadExtracts = () => import('../extracts/read-extracts.ts').catch(throwUnreachable);

/** Opens the current hits, in the same requests as a delegate's extracts. */
async function openEntries(
  chart: ChartRecords,
  { hits, extracts }: { readonly hits: readonly Hit[]; readonly extracts: readonly Hit[] },
  { onLists, defersDocuments }: KeyPacing,
  options: CallOptions,
): Promise<OpenedRecords & { readonly old: readonly Hit[] }> {
  const current = hits.filter((hit) => !isReplaced(hit));
  const isPaced =
    current.length >= STEPPED_RECORDS_MIN && (onLists !== undefined || defersDocuments === true);
  const order = isPaced ? await import('./opening-order.ts').catch(throwUnreachable) : undefined;
  const old = new Set(defersDocuments ? await order?.findOldDocuments(chart, current, options) : []);
  const wanted = new Set(current.filter((hit) => !old.has(hit)));
  if (onLists && chart.unopened([...wanted]).length >= STEPPED_RECORDS_MIN)
    await order?.openListsFirst(chart, [...wanted], onLists, options);
  const { records, ...lacking } = await chart.openAvailable([...wanted, ...extracts], options);
  return { records: records.filter(({ hit }) => wanted.has(hit)), ...lacking, old: [...old] };
}

/** Opens the hits with the XML originals from which summaries quote. */
async function openWhole(
  chart: ChartRecords,
  search: KeySearch,
  pacing: KeyPacing,
  options: CallOptions,
): Promise<KeyRecords> {
  const { hits, height, gap, state } = search;
  const extractor = chart.share && (await loadExtracts());
  const extracted = (await extractor?.findCurrentExtracts(chart, options)) ?? [];
  const entries = await openEntries(chart, { hits, extracts: extracted }, pacing, options);
  const binaries = await findDocumentOriginals(
    entries.records,
    async (query) => (await chart.find({ ...query, isByPeople: true }, options)).hits,
  );
  const originals = await chart.openAvailable(binaries, options);
  const isSummaryOnly =
    gap === 'keys-missing' &&
    chart.share === undefined &&
    hits.every(({ compartment }) => scopeOfCategory(compartment.category) === 'summary');
  // The banner's hits lack the medicines, which would then seem to lie outside the scope.
  const inScope =
    isSummaryOnly && search.part === 'banner'
      ? (await findSources(chart, 'key', {}, options)).found.hits
      : hits;
  const quotes = isSummaryOnly
    ? await readQuotesOutsideScope(chart, { hits: inScope, records: entries.records }, options)
    : { records: [] };
  const extracts = await extractor?.readExtracts(chart, extracted, entries.records, options);
  const completeness = completenessOf(
    searchGaps(search),
    extracts?.gaps ?? [],
    openingGaps(entries, originals),
    await chart.replacedOutOfReach(hits, options),
  );
  // If nothing was written since the checkpoint, rewriting it by the same rules would change nothing.
  const isOutdated =
    state?.checkpoint?.byPeople !== state?.byPeople ||
    (state?.checkpoint !== undefined && (await loadLongCharts()).hasEarlierHistory(state.checkpoint));
  return {
    ...quotes,
    records: [
      ...uniqueBy([...entries.records, ...originals.records], ({ hit }) => idOf(hit)),
      ...quotes.records,
      ...(extracts?.records ?? []),
    ],
    ...(entries.old.length > 0 && { unopened: entries.old.length }),
    setAside: chart.unreadable.setAside([...hits, ...binaries]),
    height,
    state,
    isCheckpointDue: state?.canWrite === true && state.isLong && isOutdated && completeness.complete,
    ...completeness,
  };
}
