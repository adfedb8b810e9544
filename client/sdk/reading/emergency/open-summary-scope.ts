/** Opens an emergency under the network key, where the doctor reads the summary scope like any other reader. */
import type { ChartRecords } from '../entries/chart-records.ts';
import type { ChartGap } from '../entries/gaps.ts';
import { isQuoted } from '../entries/emergency-reading.ts';
import {
  currentRecords,
  findCorrections,
  isReplaced,
  parseRecordResource,
  separateCorrection,
} from '../../records/store/versions.ts';
import type { Checkpoints } from '../checkpoint/checkpoints.ts';
import { readKeyPart } from '../checkpoint/key-records.ts';
import { idOf } from '../checkpoint/key-sources.ts';
import { uniqueBy } from '../../network/collections.ts';
import type { Connection } from '../../network/connection.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import type { Records } from '../../records/store/records.ts';
import type { Hit, SearchResult } from '../../records/search/search.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyOpening } from './compartment.ts';
import {
  hasOtherFormat,
  isSummary,
  leavesOut,
  newestSummary,
  saysUnreadable,
  SUMMARY_SOURCE_CATEGORIES,
  unreadKeywordsIn,
  withoutOlderSummaries,
} from './summary-document.ts';
import { withKeyResultsOnly } from './key-results.ts';
import { readSummaryState, type SummaryState } from './summary-audience.ts';
import { summaryRemainder } from './summary-remainder.ts';
import { readSummaryStatus } from './summary-status.ts';

const SCOPE_CATEGORIES = [EMERGENCY_COMPARTMENT.category, 'demographics', ...SUMMARY_SOURCE_CATEGORIES];

interface Parts {
  readonly connection: Connection;
  readonly records: Records;
  readonly checkpoints: Checkpoints;
  readonly chart: ChartRecords;
}

/**
 * Opens the stored summary, which also quotes entries outside the scope, such as a blood group or an implant.
 * If it is behind, unavailable or in another format, everything inside the scope is read from the chart instead.
 */
export async function openSummaryScope(
  parts: Parts,
  { patient, keywords }: { readonly patient: Uint8Array; readonly keywords: string | readonly string[] },
  options: CallOptions,
): Promise<EmergencyOpening> {
  const { connection, chart, records } = parts;
  const [status, access] = await Promise.all([
    readSummaryStatus(connection, patient, options),
    readSummaryState(connection, patient, 0, options),
  ]);
  const { category } = EMERGENCY_COMPARTMENT;
  const categories = status === 'current' ? [category] : SCOPE_CATEGORIES;
  const isAll = [keywords].flat().every((one) => one === '*');
  const found =
    (isAll && access && (await searchSinceCheckpoint(parts, access, categories, options))) ||
    (await records.search({ patient, categories, keywords }, options));
  const coveredHeight = access?.coverage?.height ?? 0;
  const hits = found.hits.filter(
    (hit) =>
      !isReplaced(hit) && (!isAll || hit.compartment.category === category || hit.height >= coveredHeight),
  );
  const { records: stored, unavailable, unreadable } = await chart.openAvailable(hits, options);
  // A summary that somebody has set aside is still missing.
  const isSummaryLost = hits.some(
    (hit) => hit.compartment.period === EMERGENCY_COMPARTMENT.period && chart.unreadable.has(hit),
  );
  const isBehind =
    hasOtherFormat(stored) ||
    found.gap === 'duplicate' ||
    unavailable.length > 0 ||
    isSummaryLost ||
    (await opensLeftOut(chart, stored, options));
  const summary = isBehind ? 'behind' : status;
  const isCurrent =
    summary === 'current' ||
    (summary === 'devices' && hits.every(({ compartment }) => compartment.category === category));
  const { entries, versions, missing, isLive } =
    isAll && !isCurrent
      ? await readLive(chart, options)
      : { entries: [], versions: [], missing: [], isLive: false };
  const wasConfirmed = stored.filter(isSummary).every(({ hit }) => hit.height < coveredHeight);
  const kept = await withKeyResultsOnly(isCurrent || wasConfirmed ? withoutOlderSummaries(stored) : stored);
  const all = withCorrectionsMarked(uniqueBy([...entries, ...kept], ({ hit }) => idOf(hit)));
  const live = { records: all, hits: versions, erased: chart.erased };
  const lacking = missing.find(({ reason }) => reason === 'unavailable')?.records ?? [];
  const hasUnreadable =
    unreadable.length > 0 || saysUnreadable(stored) || missing.some(({ reason }) => reason === 'unreadable');
  return {
    records: all.map((record) => (isLive && isSummary(record) ? summaryRemainder(record, live) : record)),
    unavailable: uniqueBy([...unavailable, ...lacking], idOf),
    hasUnreadable,
    complete: summary === 'current' && found.complete && isAll && !hasUnreadable,
    summary,
    isLive,
    receipts: [],
    liars: [],
    refusals: [],
  };
}

/** Whether this reader can read an entry that the summary's writer could not. */
async function opensLeftOut(
  chart: ChartRecords,
  stored: readonly OpenedRecord[],
  options: CallOptions,
): Promise<boolean> {
  const summary = newestSummary(stored.filter(isSummary));
  if (summary === undefined || unreadKeywordsIn(summary).length === 0) return false;
  const { hits } = await chart.find({ categories: SCOPE_CATEGORIES, isByPeople: true }, options);
  const leftOut = hits.filter((hit) => leavesOut(summary, hit));
  return (await chart.openAvailable(leftOut, options)).records.some(parseRecordResource);
}

/** Opens the key information inside the scope. It replaces the summary's only if none of it is missing. */
async function readLive(
  chart: ChartRecords,
  options: CallOptions,
): Promise<{
  entries: OpenedRecord[];
  versions: readonly Hit[];
  missing: readonly ChartGap[];
  isLive: boolean;
}> {
  const { records, missing } = await readKeyPart(chart, { part: 'key' }, options);
  // The reading always lacks the keys outside the scope, so only a search inside it shows whether others are missing.
  const { hits, complete, gap } = await chart.find(
    { categories: SCOPE_CATEGORIES, isByPeople: true },
    options,
  );
  const ids = new Set(hits.map(idOf));
  const isInside = (hit: Hit): boolean =>
    ids.has(idOf(hit)) || SCOPE_CATEGORIES.includes(hit.compartment.category);
  const entries = records.filter((record) => !isQuoted(record) && isInside(record.hit));
  return {
    entries,
    versions: [...hits, ...entries.map(({ hit }) => hit)],
    missing,
    isLive:
      (complete || gap === 'duplicate') &&
      missing.every(({ reason }) => ['keys-missing', 'duplicate', 'unreadable'].includes(reason)),
  };
}

/** The current versions. A correction is tagged, because `phr` and programs hand out the bare resources. */
function withCorrectionsMarked(records: readonly OpenedRecord[]): OpenedRecord[] {
  const corrections = findCorrections(records);
  return currentRecords(records).map((record) => {
    const corrected = corrections.get(record);
    return corrected ? separateCorrection(record, corrected.hit.recordId) : record;
  });
}

/**
 * Searches from the checkpoint onwards. Returns undefined unless the summary covers all earlier records and
 * the checkpoint lists it.
 */
async function searchSinceCheckpoint(
  { records, checkpoints }: Parts,
  { patient, coverage }: SummaryState,
  categories: readonly string[],
  options: CallOptions,
): Promise<Pick<SearchResult, 'hits' | 'complete' | 'gap'> | undefined> {
  const { checkpoint } = await checkpoints.load(patient, options);
  if (checkpoint === undefined || coverage === undefined || coverage.byPeople < checkpoint.byPeople)
    return undefined;
  // Restrict the search to recent months only for summaries and emergency notes, because an allergy can be
  // filed under any month.
  const window = { sinceMs: checkpoint.timeMs + 1, isFiledNow: categories.length === 1 };
  const found = await records.search({ patient, categories, keywords: '*', ...window }, options);
  const listed = await checkpoints.hits(checkpoint, { list: 'emergency', since: found.hits }, options);
  const hits = [...found.hits, ...(listed ?? [])];
  const hasSummary = hits.some(
    ({ compartment: { category, period }, amendedBy }) =>
      category === EMERGENCY_COMPARTMENT.category &&
      period === EMERGENCY_COMPARTMENT.period &&
      amendedBy === null,
  );
  return listed && hasSummary ? { ...found, hits } : undefined;
}
