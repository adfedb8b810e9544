import type { ChartAccess } from './chart-access.ts';
import { findHits, recentMonths } from './find-and-open.ts';
import { loadDisplayContext } from './key-information.ts';
import { openExactMatches, recordRows, type RecordListInput, type RecordListRow } from './record-list.ts';

const MONTHS = 3;
/** As long as two of the months are at least: nothing of this one was anchored before. */
const SINCE_MS = 62 * 24 * 3_600_000;

/**
 * The newest lines of a list, out of the newest part of the log: for the time until `chartOf` has read all of it. They are
 * not all that there is, whatever they are.
 */
export async function newestRecordRows(
  self: ChartAccess,
  { categories = [], keywords = [], count }: RecordListInput,
): Promise<RecordListRow[]> {
  const nowMs = Date.now();
  const init = {
    ...(categories.length === 0 ? {} : { categories }),
    ...(keywords.length === 0 ? {} : { keywords }),
    sinceMs: nowMs - SINCE_MS,
    isFirstLook: true,
    isByPeople: true,
  };
  const found = await findHits(self, init);
  const months = recentMonths(MONTHS, nowMs);
  const hits = found.hits.filter(({ compartment }) => months.includes(compartment.period)).slice(0, count);
  const records = await openExactMatches(self, hits, keywords);
  return recordRows(self, records, await loadDisplayContext(self, records));
}
