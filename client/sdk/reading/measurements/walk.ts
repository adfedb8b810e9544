/** Opens measurements from the newest back, and skips those that were repeated since. */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { ACCESS_ITEMS_MAX } from '#consensus/ledger';
import type { FoundRecords, RecordQuery } from '../entries/source.ts';
import { newestMeasuredFirst } from './filing-time.ts';
import type { OpenedMeasurements } from './opened-measurements.ts';
import { Repeats, type Unopened } from './repeats.ts';

const NEWEST_MS = 2 * DAY_MS;
/** Minimum number of older records that makes a second round of opening worthwhile. */
const OLDER_MIN = 32;
/** Maximum number of records that a walk opens. Tests without a code are never skipped, so there may be no end. */
const OPENED_MAX = 1_024;
/** The same under a share, where each record involves several institutions. */
const SHARED_OPENED_MAX = 256;

/** The result of a search, with the part of its query that limits the time. */
interface Candidates extends Pick<FoundRecords, 'hits' | 'matched'> {
  readonly scope: Pick<RecordQuery, 'months' | 'sinceMs'>;
}

/** Opens the newest value of each measure in two rounds at most, for the first screen. */
export async function openNewestDays(
  opened: OpenedMeasurements,
  { hits, matched, scope }: Candidates,
): Promise<void> {
  // Each writer has his own newest days, or a wearable would make all of last week's results old.
  const newest = [...Map.groupBy(hits, ({ writer }) => toHex(writer)).values()].flatMap((lane) => {
    const newestMs = lane.reduce((latest, { timeMs }) => Math.max(latest, timeMs), 0);
    return lane.filter(({ timeMs }) => timeMs > newestMs - NEWEST_MS);
  });
  if (hits.length - newest.length < OLDER_MIN || matched !== 'device') return await opened.open(hits);
  await opened.open(newest);
  const repeated = new Set((await new Repeats(opened, scope).judge(hits, 'newestMs')).repeated);
  await opened.open(hits.filter((hit) => !repeated.has(hit)));
}

/**
 * Opens the newest and the previous value of each measure, in rounds of doubling size. A few records are simply all
 * opened. Some are still `needed` afterwards if the walk has reached its limit.
 */
export async function walk(
  opened: OpenedMeasurements,
  { hits, matched, scope }: Candidates,
  { limit = opened.chart.share ? SHARED_OPENED_MAX : OPENED_MAX, mayBeLate }: WalkInit = {},
): Promise<Unopened> {
  const repeats = matched === 'device' ? new Repeats(opened, scope) : undefined;
  for (let [size, left] = [ACCESS_ITEMS_MAX, limit]; ; size *= 2) {
    const rest = opened.rest(hits);
    const unopened =
      repeats && rest.length > 0 ? await repeats.judge(hits, 'previousMs') : { needed: rest, repeated: [] };
    const all = [...unopened.needed, ...unopened.repeated];
    const isFew = left === limit && all.length <= size;
    const round = newestMeasuredFirst(isFew ? all : unopened.needed).slice(0, Math.min(size, left));
    if (round.length === 0) return unopened;
    await opened.open(round, mayBeLate);
    left -= round.length;
  }
}

interface WalkInit {
  readonly limit?: number | undefined;
  /** See `OpenedMeasurements.open`. */
  readonly mayBeLate?: Parameters<OpenedMeasurements['open']>[1];
}
