import type { Self } from './chart-access.ts';
import { hitsOf, recentMonths } from './find-and-open.ts';
import { groundFor } from './key-information.ts';
import { linesOf, openMeant } from './record-list.ts';
import type { ListInput, RecordLine } from './record-list.ts';

const MONTHS = 3;
/** As long as two of the months are at least: nothing of this one was anchored before. */
const SINCE_MS = 62 * 24 * 3_600_000;

/**
 * The newest lines of a list, out of the newest part of the log: for the time until `chartOf` has read all of it. They are
 * not all that there is, whatever they are.
 */
export async function newestOf(
  self: Self,
  { categories = [], keywords = [], count }: ListInput,
): Promise<RecordLine[]> {
  const nowMs = Date.now();
  const init = {
    ...(categories.length === 0 ? {} : { categories }),
    ...(keywords.length === 0 ? {} : { keywords }),
    sinceMs: nowMs - SINCE_MS,
    isFirstLook: true,
    isByPeople: true,
  };
  const found = await hitsOf(self, init);
  const months = recentMonths(MONTHS, nowMs);
  const hits = found.hits.filter(({ compartment }) => months.includes(compartment.period)).slice(0, count);
  const records = await openMeant(self, hits, keywords);
  return linesOf(self, records, await groundFor(self, records));
}
