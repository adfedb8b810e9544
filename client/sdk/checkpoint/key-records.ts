/**
 * Finds and opens the records behind a chart's key information: those that its checkpoint lists and those written since,
 * or else all of them. Whenever the short way could give another answer than the whole chart, the whole chart is read.
 */
import { scopeOfCategory, toHex } from '#crypto';
import {
  affectsHistory,
  ALLERGY_KEYWORDS,
  KEY_INFORMATION_CATEGORIES,
  KEY_INFORMATION_KEYWORDS,
  LIST_CATEGORIES,
  monthAt,
  ownNamesOf,
  PERIOD_ALL,
  referredNamesOf,
  xmlOriginalsOf,
  type HistoryCount,
  type RecordContext,
  type Resource,
} from '#client/clinical';
import { ClientError } from '#node/api';
import type { ChartRecords } from '../chart/chart-records.ts';
import { readQuotesOutsideScope } from '../chart/emergency-reading.ts';
import { completenessOf, recordGaps, searchGaps } from '../chart/gaps.ts';
import type { Reading } from '../chart/read-current.ts';
import type { FoundRecords, RecordQuery } from '../chart/source.ts';
import { buildDisplayContext, isReplaced, parseRecordResource } from '../chart/versions.ts';
import { uniqueBy } from '../collections.ts';
import { EMERGENCY_COMPARTMENT } from '../emergency/compartment.ts';
import { isOwner } from '../people/owner-resource.ts';
import { findDocumentOriginals } from '../records/document-originals.ts';
import type { OpenedRecord } from '../records/open-record.ts';
import type { Hit } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { NEW_RECORDS_MAX, type Checkpoint, type CheckpointState } from './checkpoints.ts';
import { fingerprintOf } from './format.ts';

export const KEY_INFORMATION_QUERY = {
  categories: KEY_INFORMATION_CATEGORIES,
  anyOf: KEY_INFORMATION_KEYWORDS,
  isByPeople: true,
} as const satisfies RecordQuery;

/** A hospital stay leaves thousands of these, and the key information shows none. */
const SINGLE_DOSES = ['type:medicationadministration'];

/** `key`: all of the key information. `banner`: only the patient's identity and allergies. */
export type KeyPart = 'key' | 'banner';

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
  /** The block up to which they are complete. */
  readonly height: number;
  /** Counts of the sources that were not opened. Pass them to `buildDisplayContext`. */
  readonly history?: readonly HistoryCount[];
  /** For what a stored summary quotes; see `EmergencyReading`. */
  readonly urls?: ReadonlyMap<string, Resource>;
  /** The checkpoint that was relied on, if any. */
  readonly checkpoint?: Checkpoint;
  readonly state: CheckpointState | undefined;
  /** Whether this reader could write a checkpoint, and the next readers would gain by it. */
  readonly isCheckpointDue: boolean;
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);

/** Finds the records for `openKeyRecords`. With `isWhole` it ignores the checkpoint. */
export async function findKeyRecords(
  chart: ChartRecords,
  { part, isWhole = false }: { readonly part: KeyPart; readonly isWhole?: boolean },
  options: CallOptions,
): Promise<KeySearch> {
  const state = await chart.checkpointState(options);
  const checkpoint = isWhole ? undefined : state?.checkpoint;
  const since = checkpoint && (await findSince(chart, checkpoint, part, options));
  return { ...(since ?? (await findSources(chart, part, {}, options)).found), part, state };
}

/**
 * Searches by the keywords of the key information. A key holder also takes every record in the categories of its lists,
 * whichever keywords the writer gave it. A delegate does not, because each record costs her an access.
 */
export async function findSources(
  chart: ChartRecords,
  part: KeyPart,
  scope: Pick<RecordQuery, 'sinceMs' | 'isByPeople' | 'completeFromHeight'>,
  options: CallOptions,
): Promise<{ found: FoundRecords; written: readonly Hit[] }> {
  const find = (query: RecordQuery): Promise<FoundRecords> =>
    chart.find({ isByPeople: true, ...query, ...scope }, options);
  const anyOf = part === 'banner' ? ALLERGY_KEYWORDS : KEY_INFORMATION_KEYWORDS;
  const byKeyword = await find({ categories: KEY_INFORMATION_CATEGORIES, anyOf });
  if (chart.share) return { found: byKeyword, written: [] };
  const categories = part === 'banner' ? ['allergy'] : LIST_CATEGORIES;
  // Streaming devices are asked category by category.
  const all = await find(scope.isByPeople === false ? { categories } : {});
  const matched = new Set(byKeyword.hits.map(idOf));
  const others = all.hits.filter(
    (hit) => categories.includes(hit.compartment.category) && !matched.has(idOf(hit)),
  );
  const hasDoses = others.some(({ compartment }) => compartment.category === 'medication');
  const doses = new Set(hasDoses ? (await find({ categories, anyOf: SINGLE_DOSES })).hits.map(idOf) : []);
  const hits = [...byKeyword.hits, ...others.filter((hit) => !doses.has(idOf(hit)))];
  return { found: { ...(byKeyword.complete ? all : byKeyword), hits }, written: all.hits };
}

async function findSince(
  chart: ChartRecords,
  checkpoint: Checkpoint,
  part: KeyPart,
  options: CallOptions,
): Promise<(FoundRecords & Pick<KeySearch, 'since'>) | undefined> {
  if (checkpoint.lists[part] === undefined) return undefined;
  const { found, written } = await findSources(chart, part, { sinceMs: checkpoint.timeMs + 1 }, options);
  const corrected = written.flatMap(({ previous }) => (previous ? [toHex(previous)] : []));
  if (!found.complete || namesHistory(checkpoint, { own: corrected, referred: [] })) return undefined;
  const listed = await chart.listed(checkpoint, { list: part, since: written }, options);
  return listed && { ...found, hits: [...found.hits, ...listed], since: { checkpoint, written } };
}

/** Opens what `findKeyRecords` found, and turns to the whole chart if the checkpoint proves not to be enough. */
export async function openKeyRecords(
  chart: ChartRecords,
  search: KeySearch,
  options: CallOptions,
): Promise<KeyRecords> {
  const { part, since } = search;
  if (since === undefined) return await openWhole(chart, search, options);
  const short = await openSince(chart, search, options);
  if (short === 'more')
    return await openKeyRecords(chart, await findKeyRecords(chart, { part: 'key' }, options), options);
  return (
    short ?? (await openWhole(chart, await findKeyRecords(chart, { part, isWhole: true }, options), options))
  );
}

/** Reads the key information only if the checkpoint is enough for it. */
export async function readThroughCheckpoint(
  chart: ChartRecords,
  options: CallOptions,
): Promise<KeyRecords | undefined> {
  const state = await chart.checkpointState(options);
  const found = state?.checkpoint && (await findSince(chart, state.checkpoint, 'key', options));
  const short = found && (await openSince(chart, { ...found, part: 'key', state }, options));
  return short === 'more' ? undefined : short;
}

/** `more`: the banner's list is not enough, but that of the key information may be. */
async function openSince(
  chart: ChartRecords,
  { hits, height, part, state, since }: KeySearch,
  options: CallOptions,
): Promise<KeyRecords | 'more' | undefined> {
  const opened = await chart
    .openAvailable(
      hits.filter((hit) => !isReplaced(hit)),
      options,
    )
    .catch((error: unknown) => {
      // The checkpoint may name a wrong compartment. A record that is really damaged fails the whole reading too.
      if (error instanceof ClientError && ['record-invalid', 'no-access'].includes(error.code))
        return undefined;
      throw error;
    });
  if (opened === undefined || since === undefined) return undefined;
  const { checkpoint, written } = since;
  const { records, unavailable } = opened;
  const history = checkpoint.history.counts;
  const added = resourcesOf(records.filter(({ hit }) => hit.height > checkpoint.height));
  if (part === 'banner' && added.some(({ resourceType }) => resourceType !== 'DocumentReference'))
    return 'more';
  const context = keyContext(checkpoint.patient, { records, history }, state?.timeMs ?? checkpoint.timeMs);
  const hasHistory = checkpoint.history.names.size > 0;
  if (touchesHistory(checkpoint, added) || (hasHistory && affectsHistory(added, context))) return undefined;
  if (written.some(({ compartment }) => compartment.category === 'document') && lacksOriginals(context))
    return undefined;
  const isBehind = written.length >= NEW_RECORDS_MAX || written.some(isMisfiledForEmergencies);
  return {
    records,
    height,
    history,
    checkpoint,
    state,
    isCheckpointDue: state?.canWrite === true && unavailable.length === 0 && isBehind,
    ...completenessOf(recordGaps('unavailable', unavailable)),
  };
}

/** Opens the hits with the XML originals from which summaries quote. */
async function openWhole(chart: ChartRecords, search: KeySearch, options: CallOptions): Promise<KeyRecords> {
  const { hits, height, gap, state } = search;
  const entries = await chart.openAvailable(
    hits.filter((hit) => !isReplaced(hit)),
    options,
  );
  const binaries = await findDocumentOriginals(
    entries.records,
    async (query) => (await chart.find({ ...query, isByPeople: true }, options)).hits,
  );
  const originals = await chart.openAvailable(binaries, options);
  const isSummaryOnly =
    gap === 'keys-missing' &&
    chart.share === undefined &&
    hits.every(({ compartment }) => scopeOfCategory(compartment.category) === 'summary');
  const quotes = isSummaryOnly ? await readQuotesOutsideScope(chart, options) : { records: [] };
  const completeness = completenessOf(
    searchGaps(search),
    recordGaps('unavailable', [...entries.unavailable, ...originals.unavailable]),
    await chart.replacedOutOfReach(hits, options),
  );
  // A checkpoint that nothing has outdated would be written again as it is.
  const isOutdated = state?.checkpoint?.byPeople !== state?.byPeople;
  return {
    ...quotes,
    records: [
      ...uniqueBy([...entries.records, ...originals.records], ({ hit }) => idOf(hit)),
      ...quotes.records,
    ],
    height,
    state,
    isCheckpointDue: state?.canWrite === true && state.isLong && isOutdated && completeness.complete,
    ...completeness,
  };
}

export const resourcesOf = (records: readonly OpenedRecord[]): Resource[] =>
  records.flatMap((record) => parseRecordResource(record) ?? []);

/** The context in which a checkpoint is made and checked. */
export function keyContext(
  patient: Uint8Array,
  { records, history }: Pick<KeyRecords, 'records' | 'history'>,
  nowMs: number,
): RecordContext {
  const owner = resourcesOf(records).find((resource) => isOwner(resource, patient));
  return buildDisplayContext(records, owner, { nowMs, history });
}

/** Whether any of these resources is another version of what a checkpoint's counts rest on, or refers to its history. */
export const touchesHistory = (checkpoint: Checkpoint, resources: readonly Resource[]): boolean =>
  namesHistory(checkpoint, {
    own: resources.flatMap(ownNamesOf),
    referred: resources.flatMap(referredNamesOf),
  });

function namesHistory(
  { history: { names, pivots } }: Checkpoint,
  { own, referred }: { readonly own: readonly string[]; readonly referred: readonly string[] },
): boolean {
  if (names.size === 0) return false;
  return (
    own.map(fingerprintOf).some((one) => names.has(one) || pivots.has(one)) ||
    referred.some((name) => names.has(fingerprintOf(name)))
  );
}

const lacksOriginals = (context: RecordContext): boolean =>
  context.resources.some((one) => xmlOriginalsOf(one).some((url) => context.resolve(url, one) === undefined));

/** After the checkpoint, an emergency doctor looks only under `all` and the month of writing. */
const isMisfiledForEmergencies = ({ compartment: { category, period }, timeMs }: Hit): boolean =>
  category === EMERGENCY_COMPARTMENT.category && period !== PERIOD_ALL && period !== monthAt(timeMs);
