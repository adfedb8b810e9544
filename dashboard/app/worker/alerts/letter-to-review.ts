/** Opens a patient's next letter in the inbox. Nothing has screened a letter, so each is read and filed by itself. */
import { equalBytes } from '#crypto';
import { isReplaced, parseRecordResource, type Hit } from '#client/sdk';
import { chartOf } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { allowingGaps, openHits, openVersions } from '../record/find-and-open.ts';
import { resourceDisplayView } from '../record/resource-view.ts';
import type { WorkerContext } from '../rpc/context.ts';
import {
  findWaiting,
  idOf,
  RESULTS_OPENED_MAX,
  withContents,
  type ReviewInput,
  type WaitingEntry,
  type WaitingHits,
} from './results-to-review.ts';

/** The number of letters that are tried, if the first ones cannot be fetched. */
const ATTEMPTS_MAX = 5;

export interface LetterToReview {
  letter?: WaitingEntry | undefined;
  /** The hex id of the next letter, if it cannot be read. */
  unreadable?: string;
  /** The files that the patient added, if there are several. She may have added years of them, so they can be filed together. */
  own: WaitingEntry[];
  /** The number of further letters, including any that could not be fetched. */
  left: number;
}

/** Opens the oldest of the `records` that still waits, and the patient's own last. It appears in her access history. */
export async function openLetterToReview(
  context: WorkerContext,
  input: ReviewInput,
): Promise<LetterToReview> {
  const wanted = new Set(input.records);
  const found: LetterToReview = { own: [], left: 0 };
  let isComplete = true;
  for await (const waiting of findWaiting(context, input, wanted)) {
    const { chart } = waiting;
    const isOwn = ({ writer }: Hit): boolean => equalBytes(writer, chart.patient);
    const hits = waiting.hits.toSorted((a, b) => Number(isOwn(a)) - Number(isOwn(b)) || a.timeMs - b.timeMs);
    isComplete &&= waiting.isComplete;
    found.left += hits.length;
    const own = hits.filter(isOwn).slice(0, RESULTS_OPENED_MAX);
    if (own.length > 1) found.own.push(...(await openLetters({ ...waiting, hits: own }, false)));
    for (const hit of hits.slice(0, ATTEMPTS_MAX)) {
      if (found.letter ?? found.unreadable) break;
      [found.letter] = await openLetters({ ...waiting, hits: [hit] }, true);
      if (chartOf(chart).records.unreadable.has(hit)) found.unreadable = idOf(hit);
    }
  }
  // A record that an incomplete search did not find may still be waiting.
  const left = found.left + (isComplete ? 0 : wanted.size) - ((found.letter ?? found.unreadable) ? 1 : 0);
  return { ...found, left };
}

async function openLetters({ chart, grant, hits }: WaitingHits, isWhole: boolean): Promise<WaitingEntry[]> {
  const opened = await openHits(allowingGaps(chart), hits);
  const successors = await openVersions(allowingGaps(chart), opened);
  const displayContext = await loadDisplayContext(chart, opened);
  const letters = opened.map(async (record) => {
    const resource = parseRecordResource(record);
    if (resource === undefined) return undefined;
    const id = idOf(record.hit);
    const isCorrected = isReplaced(record.hit) || successors.has(id);
    const entry = { id, grant, read: resourceDisplayView(resource, displayContext), isCorrected };
    return isWhole ? await withContents(chart, entry, record, displayContext) : entry;
  });
  return (await Promise.all(letters)).filter((one) => one !== undefined);
}
