/** Extends a reading of the recent months to any age: through the checkpoint's list if there is one, or else by a walk. */
import { monthAt, PERIOD_ALL } from '#client/clinical';
import { uniqueBy } from '../../network/collections.ts';
import { MEASUREMENT_CATEGORIES } from '../../records/search/long-lanes.ts';
import type { Hit } from '../../records/search/search.ts';
import type { CheckpointState } from '../checkpoint/checkpoints.ts';
import { idOf } from '../checkpoint/key-sources.ts';
import { monthAfter, newestMeasuredMs } from './filing-time.ts';
import { keepList, listOf, openList } from './latest-list.ts';
import type { OpenedMeasurements } from './opened-measurements.ts';
import { findInOtherCategories, OTHER_CATEGORIES } from './other-categories.ts';
import type { LatestReach, LatestRecords } from './read-latest.ts';
import { openStreams } from './streams.ts';
import { walk } from './walk.ts';

/** Number of records after which a reader renews the list. Those of devices never make a checkpoint due. */
const NEW_RECORDS_MAX = 256;

interface OlderInit {
  readonly months: readonly string[];
  /** The measurements of these months, of which the newest are open. */
  readonly recent: readonly Hit[];
  /** The chart's state from before any search. */
  readonly state: CheckpointState | undefined;
  readonly sharedCategories: readonly string[] | undefined;
  readonly isWhole: boolean;
}

export async function readOlder(
  opened: OpenedMeasurements,
  init: OlderInit,
): Promise<Omit<LatestRecords, 'replaced'>> {
  const { state, months, recent, isWhole } = init;
  const reach = isWhole
    ? await openWhole(opened)
    : ((await openListed(opened, init)) ?? (await openByWalk(opened, init)));
  const streamed = isWhole ? undefined : await openStreams(opened, months);
  const { since, found } = reach;
  const { inOtherCategories, hasNoneElsewhere, isMarkDue } = await searchOtherCategories(opened, init);
  const isWorthSaving =
    (reach.isCheckpointDue === true || isMarkDue) && since === undefined && found.complete;
  const isCovered = ({ compartment: { period } }: Hit): boolean => since === undefined || period >= since;
  const unopenedStreams = opened.rest(streamed?.hits ?? []);
  const isCheckpointDue =
    isWorthSaving &&
    state?.canWrite === true &&
    state.isLong &&
    (await keepList(
      opened,
      { ...state, hasNoneElsewhere },
      isWhole && !isMarkDue ? listOf(state.checkpoint) : undefined,
    ));
  const streamedIds = new Set(streamed?.hits.map(idOf));
  // The reading that makes a list has more values than later ones, but draws the same curves.
  const hasList = reach.isListed === true || (isCheckpointDue && !isWhole);
  const skipped = opened.rest(recent).filter((hit) => !streamedIds.has(idOf(hit)));
  const [firstRecent = ''] = months.toSorted();
  return {
    ...reach,
    ...(hasList && { curveFromMs: Math.max(Date.parse(firstRecent), newestMeasuredMs(skipped)) }),
    // A value from before `since` may not be the latest.
    records: opened.records.filter(({ hit }) => isCovered(hit)),
    inOtherCategories,
    unavailable: opened.unavailable,
    unreadable: opened.unreadable,
    unopened: uniqueBy(
      opened.rest([...reach.unopened, ...(reach.isListed ? recent : []), ...unopenedStreams]),
      idOf,
    ),
    ...(streamed && {
      streams: {
        since: firstWholeMonth(unopenedStreams, streamed.since, monthAt(Date.now())),
        categories: new Set(streamed.hits.map(({ compartment }) => compartment.category)),
        ids: streamedIds,
        gaplessFromMs: Math.max(Date.parse(streamed.since), newestMeasuredMs(unopenedStreams)),
      },
    }),
    isCheckpointDue,
  };
}

/** Searches the whole log, unless the checkpoint says that its older part has no such measurement. */
async function searchOtherCategories(
  { chart, options }: OpenedMeasurements,
  { state, sharedCategories, isWhole }: OlderInit,
): Promise<{ inOtherCategories: readonly Hit[]; hasNoneElsewhere: boolean; isMarkDue: boolean }> {
  const list = listOf(state?.checkpoint);
  const categories = OTHER_CATEGORIES.filter((one) => sharedCategories?.includes(one) ?? true);
  const period = list?.hasNoneElsewhere && !isWhole ? { sinceMs: list.timeMs + 1 } : {};
  const { hits, complete } = await findInOtherCategories(chart, { categories, ...period }, options);
  const hasNoneElsewhere = complete && hits.length === 0;
  const isMarkDue = complete && list !== undefined && list.hasNoneElsewhere !== hasNoneElsewhere;
  return { inOtherCategories: hits, hasNoneElsewhere, isMarkDue };
}

async function openWhole(opened: OpenedMeasurements): Promise<LatestReach> {
  const { hits, ...found } = await opened.chart.find({ categories: MEASUREMENT_CATEGORIES }, opened.options);
  await opened.open(hits);
  return { found, unopened: [], gaplessFromMs: -Infinity, isCheckpointDue: true };
}

async function openListed(
  opened: OpenedMeasurements,
  { state }: OlderInit,
): Promise<LatestReach | undefined> {
  const list = listOf(state?.checkpoint);
  const read = list && (await openList(opened, list));
  if (read === undefined) return undefined;
  const { hits, needed: _needed, repeated, ...found } = read;
  const isCheckpointDue = hits.filter(({ height }) => height > (list?.height ?? 0)).length >= NEW_RECORDS_MAX;
  return { found, unopened: repeated, isListed: true, gaplessFromMs: -Infinity, isCheckpointDue };
}

async function openByWalk(opened: OpenedMeasurements, { months }: OlderInit): Promise<LatestReach> {
  const query = { categories: MEASUREMENT_CATEGORIES, isByPeople: true };
  const { hits, ...found } = await opened.chart.find(query, opened.options);
  const { needed, repeated } = await walk(opened, { ...found, hits, scope: {} });
  const [firstRecent = ''] = months.toSorted();
  return {
    found,
    ...(needed.length > 0 && { since: firstWholeMonth(needed, '', firstRecent) }),
    unopened: [...needed, ...repeated],
    gaplessFromMs: newestMeasuredMs(needed),
    isCheckpointDue: true,
  };
}

/** The month after the last of these unopened records, but between `earliest` and `latest`. */
function firstWholeMonth(unopened: readonly Hit[], earliest: string, latest: string): string {
  const last = unopened.reduce((most, { compartment: { period } }) => (period > most ? period : most), '');
  if (last === '') return earliest;
  return last === PERIOD_ALL || last >= latest ? latest : monthAfter(last, 1);
}
