/** The earlier versions that a merge copies when a doctor gives up the entries that cannot be read. */
import { findDisplaced } from '../../chart/set-aside.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import type { ChartRecords } from '../../reading/entries/chart-records.ts';
import type { Hit } from '../../records/search/search.ts';
import { skippingUnavailable, type OpenedRecord } from '../../records/store/open-record.ts';
import { isReplaced } from '../../records/store/versions.ts';

/**
 * An entry that was set aside brings back nothing, because its earlier version was entered again then.
 * @param hits all of the duplicate's records
 */
export async function findReturning(
  chart: ChartRecords,
  hits: readonly Hit[],
  isUncopied: (hit: Hit) => boolean,
  options: CallOptions,
): Promise<OpenedRecord[]> {
  const corrections = hits.filter((hit) => hit.previous !== null && !isReplaced(hit) && isUncopied(hit));
  const { unreadable, unavailable } = await chart.openAvailable(corrections, options);
  const displaced = await findDisplaced(
    chart,
    hits,
    [...unreadable, ...unavailable],
    skippingUnavailable(options),
  );
  return [...displaced.values()];
}
