/** Opens an emergency under the network key, where the doctor reads the summary scope like any other reader. */
import type { Checkpoints } from '../checkpoint/checkpoints.ts';
import { withStateCache } from '../checkpoint/lists.ts';
import type { Connection } from '../connection.ts';
import type { Records } from '../records/records.ts';
import type { SearchResult } from '../search/search.ts';
import type { CallOptions } from '../transport/call-options.ts';
import { EMERGENCY_COMPARTMENT, type EmergencyOpening } from './compartment.ts';
import { SUMMARY_SOURCE_CATEGORIES } from './summary-document.ts';
import { readSummaryState, type SummaryState } from './summary-audience.ts';
import { readSummaryStatus } from './summary-status.ts';

interface Parts {
  readonly connection: Connection;
  readonly records: Records;
  readonly checkpoints: Checkpoints;
}

/**
 * Opens the stored summary, which also quotes entries outside the scope, such as a blood group or an implant.
 * If the summary is behind, the allergies, medicines and conditions written since are returned too.
 */
export async function openSummaryScope(
  parts: Parts,
  { patient, keywords }: { readonly patient: Uint8Array; readonly keywords: string | readonly string[] },
  given: CallOptions,
): Promise<EmergencyOpening> {
  const { connection, records } = parts;
  const options = withStateCache(given);
  const [summary, access] = await Promise.all([
    readSummaryStatus(connection, patient, options),
    readSummaryState(connection, patient, 0, options),
  ]);
  const { category } = EMERGENCY_COMPARTMENT;
  const categories =
    summary === 'current' ? [category] : [category, 'demographics', ...SUMMARY_SOURCE_CATEGORIES];
  const isAll = [keywords].flat().every((one) => one === '*');
  const found =
    (isAll && access && (await searchSinceCheckpoint(parts, access, categories, options))) ||
    (await records.search({ patient, categories, keywords }, options));
  const coveredHeight = access?.coverage?.height ?? 0;
  const hits = found.hits.filter(
    // An older release may have written the summary, and left out a clinician's entry that the patient corrected.
    ({ amendedBy, upheld, compartment, height }) =>
      upheld !== undefined ||
      (amendedBy === null && (compartment.category === category || height >= coveredHeight)),
  );
  return {
    records: await records.openAll(hits, options),
    complete: summary === 'current' && found.complete && isAll,
    summary,
    receipts: [],
    liars: [],
    refusals: [],
  };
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
): Promise<Pick<SearchResult, 'hits' | 'complete'> | undefined> {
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
  return listed && hasSummary ? { hits, complete: found.complete } : undefined;
}
