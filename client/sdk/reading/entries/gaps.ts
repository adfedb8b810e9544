/** Describes why a chart's result may be incomplete. */
import { toHex } from '#crypto';
import { uniqueBy } from '../../network/collections.ts';
import type { SearchGap } from '../../records/search/search-gaps.ts';
import type { Hit, SearchResult } from '../../records/search/search.ts';
import type { OpenedRecords } from './source.ts';

/**
 * One reason why a result may be incomplete. In addition to the reasons of `SearchGap`:
 * - `partial`: the search stopped early, for example at its `limit`.
 * - `unavailable`: the node cannot fetch these records now, for example because it is offline.
 * - `unreadable`: these records do not decrypt, or are labelled as FHIR but cannot be parsed. Waiting does not help; see
 *   `chart.setAside`.
 * - `replaced`: these records have a newer version that the reader cannot open.
 * - `summary-behind`: the emergency summary may lack recent entries.
 * - `unsearched`: the text of these records was not searched. `fullText: 'all'` searches it.
 * - `no-text`: these entries have a file whose text cannot be read, such as a scan.
 */
export interface ChartGap {
  readonly reason:
    | SearchGap
    | 'partial'
    | 'unavailable'
    | 'unreadable'
    | 'replaced'
    | 'summary-behind'
    | 'unsearched'
    | 'no-text';
  /** The records concerned, where they are known. */
  readonly records: readonly Hit[];
}

/** A file whose text a search could not read, such as a scan, a picture or a locked PDF. */
export interface UnreadFile {
  /** The record of the entry that has the file. */
  readonly entry: Hit;
  /** Empty if the file has no title of its own. */
  readonly title: string;
  /** Whether some of its text was searched. */
  readonly isPartly: boolean;
}

/**
 * The fields of every result that say whether it is complete. An empty list means "none" only if it is
 * `complete`.
 */
export interface Completeness {
  readonly complete: boolean;
  /** Empty if and only if the result is `complete`. */
  readonly missing: readonly ChartGap[];
}

export const searchGaps = ({ complete, gap }: Pick<SearchResult, 'complete' | 'gap'>): ChartGap[] =>
  complete ? [] : [{ reason: gap ?? 'partial', records: [] }];

export const recordGaps = (reason: ChartGap['reason'], records: readonly Hit[]): ChartGap[] =>
  records.length === 0 ? [] : [{ reason, records }];

/** The gaps that these openings leave. */
export const openingGaps = (...openings: readonly Omit<OpenedRecords, 'records'>[]): ChartGap[] =>
  (['unavailable', 'unreadable'] as const).flatMap((reason) =>
    recordGaps(
      reason,
      openings.flatMap((opening) => opening[reason]),
    ),
  );

/** Merges the gaps of several steps, so that each reason appears once. */
export function completenessOf(...gaps: (readonly ChartGap[])[]): Completeness {
  const missing = [...Map.groupBy(gaps.flat(), ({ reason }) => reason)].map(([reason, same]) => ({
    reason,
    records: uniqueBy(
      same.flatMap(({ records }) => records),
      ({ recordId }) => toHex(recordId),
    ),
  }));
  return { complete: missing.length === 0, missing };
}
