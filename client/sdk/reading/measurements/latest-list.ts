/**
 * The records behind a chart's latest values, as a checkpoint lists them. They are appended to its list
 * `measurements`, and a fingerprint among its `pivots` says so. That mark names the checkpoint's height, so it lapses
 * when release 0.5.0 drops the additions and copies the pivots.
 */
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { readProvisional, stateKeys } from '#consensus/ledger';
import { identifyingResources, mayBeOtherPatient } from '#client/clinical';
import { ClientError } from '#node/api';
import { uniqueIds } from '../../network/collections.ts';
import type { CallOptions } from '../../network/transport/call-options.ts';
import { MEASUREMENT_CATEGORIES } from '../../records/search/long-lanes.ts';
import type { Hit } from '../../records/search/search.ts';
import type { OpenedRecord } from '../../records/store/open-record.ts';
import { hadOtherVersion, TAGGED_KEYWORD } from '../../records/store/version-keywords.ts';
import { isReplaced, parseRecordResource } from '../../records/store/versions.ts';
import type { Checkpoint, CheckpointState } from '../checkpoint/checkpoints.ts';
import { fingerprintOf, type CheckpointEntry } from '../checkpoint/format.ts';
import { idOf, resourcesOf } from '../checkpoint/key-sources.ts';
import { findListed } from '../checkpoint/lists.ts';
import type { ChartRecords } from '../entries/chart-records.ts';
import { hasSource } from '../entries/find-current.ts';
import type { FoundRecords } from '../entries/source.ts';
import { measuresOf, type Measure } from './measures.ts';
import { OpenedMeasurements } from './opened-measurements.ts';
import { findInOtherCategories } from './other-categories.ts';
import type { Unopened } from './repeats.ts';
import { walk } from './walk.ts';
import { openingGaps } from '../entries/gaps.ts';

const LISTED_MAX = 512;
/** Maximum number of new records that a checkpoint's writer opens. With more, the next reader walks instead. */
const WRITER_OPENED_MAX = 128;
/** The values that `provisionalDays` can have. */
const PROVISIONAL_DAYS = [1, 4, 16, 64, 256, 1_024, 4_096];

/** The records that the latest values needed at one block. */
interface LatestList<Entry = CheckpointEntry> extends Pick<Checkpoint, 'height' | 'timeMs'> {
  readonly entries: readonly Entry[];
  /**
   * How many days earlier the devices' records must be searched. Provisional ones are not listed, because the ledger
   * removes them, but they can also become permanent without a new anchor.
   */
  readonly provisionalDays: number;
  /**
   * Whether the chart had no measurement in `OTHER_CATEGORIES`, so that a reader needs no older log to look for them. They
   * are not listed, because release 0.9.0 would show them without their later versions.
   */
  readonly hasNoneElsewhere: boolean;
}

/** The lists that a walk has found and that no checkpoint has yet. An erasure outdates one. */
const unsaved = new WeakMap<ChartRecords, LatestList & Pick<CheckpointState, 'erasures'>>();

export const hasUnsavedList = (chart: ChartRecords): boolean => unsaved.has(chart);

const markOf = (height: number, provisionalDays = 0): number =>
  fingerprintOf(provisionalDays === 0 ? `latest/${height}` : `latest/${height}/${provisionalDays}`);

/** Releases up to 0.8.0 leave out the results that a sender filed under another category, and write no such mark. */
const placementMarkOf = (height: number): number => fingerprintOf(`latest-placed/${height}`);

/** Releases up to 0.10.0 leave out the other answers of the days before a result in words, and write no such mark. */
const answersMarkOf = (height: number): number => fingerprintOf(`latest-answers/${height}`);

const noneElsewhereMarkOf = (height: number): number => fingerprintOf(`latest-none-elsewhere/${height}`);

/** A checkpoint's pivots with the marks of `list`, and without those of the checkpoint that it replaces. */
export function withMarks(
  pivots: ReadonlySet<number>,
  replaced: Checkpoint | undefined,
  list: LatestList | undefined,
): Set<number> {
  const marked = new Set(pivots);
  if (replaced) for (const days of [0, ...PROVISIONAL_DAYS]) marked.delete(markOf(replaced.height, days));
  if (replaced)
    for (const markAt of [placementMarkOf, answersMarkOf, noneElsewhereMarkOf])
      marked.delete(markAt(replaced.height));
  if (list === undefined) return marked;
  const { height, provisionalDays } = list;
  if (list.hasNoneElsewhere) marked.add(noneElsewhereMarkOf(height));
  return marked
    .add(markOf(height))
    .add(markOf(height, provisionalDays))
    .add(placementMarkOf(height))
    .add(answersMarkOf(height));
}

export function listOf(checkpoint: Checkpoint | undefined): LatestList | undefined {
  const entries = checkpoint?.lists.measurements;
  if (!checkpoint?.history.pivots.has(markOf(checkpoint.height)) || entries === undefined) return undefined;
  const { height, timeMs, history } = checkpoint;
  if (!history.pivots.has(answersMarkOf(height))) return undefined;
  const provisionalDays = PROVISIONAL_DAYS.find((days) => history.pivots.has(markOf(height, days))) ?? 0;
  const hasNoneElsewhere = history.pivots.has(noneElsewhereMarkOf(height));
  return { height, timeMs, entries, provisionalDays, hasNoneElsewhere };
}

/**
 * Opens a list and whatever was written since, under any month. Returns undefined if a record that it omits may be
 * needed, such as the predecessor of a value that was withdrawn or redated.
 */
export async function openList(
  opened: OpenedMeasurements,
  { height, timeMs, entries, provisionalDays }: LatestList,
  limit?: number,
): Promise<(FoundRecords & Unopened) | undefined> {
  const { chart, options } = opened;
  const scope = { sinceMs: timeMs + 1 - provisionalDays * DAY_MS };
  const [found, patient] = await Promise.all([
    chart.find({ ...scope, categories: MEASUREMENT_CATEGORIES, isByPeople: true }, options),
    chart.source.patient(options),
    chart.prefetchListed(entries, options),
  ]);
  const source = { patient, lists: { measurements: entries } };
  const older = await chart.listed(source, { list: 'measurements', since: found.hits }, options);
  if (older === undefined || !found.complete) return undefined;
  const ids = new Set(entries.map(({ recordId }) => toHex(recordId)));
  const listed = [...older, ...found.hits.filter((hit) => ids.has(idOf(hit)))];
  const earlier = found.hits.filter((hit) => hit.height <= height);
  const roles = await chart.writerRoles(earlier, options);
  const devices = earlier.filter(({ writer }) => roles.get(toHex(writer)) === 'device');
  const hits = [...found.hits.filter((hit) => hit.height > height), ...devices];

  const before = await chart.openAvailable(listed, options).catch(unlessMisfiled);
  if (before === undefined || listed.some((hit) => chart.unreadable.has(hit))) return undefined;
  if (resourcesOf(before.records).some(mayBeOtherPatient)) return undefined;
  await opened.open(listed, () => false);
  const unopened = await walk(opened, { ...found, hits, scope }, { limit, mayBeLate });
  if (unopened.needed.length > 0) return undefined;
  if (provisionalDays > 0 && (await hasWithdrawnReading(chart, hits, height, options))) return undefined;

  const original = before.records.map((one) => ({ ...one, hit: { ...one.hit, amendedBy: null } }));
  const now = new Map(measuresOf(opened.records, opened.context()).map((one) => [one.name, one.previousMs]));
  const isKept = ({ name, previousMs }: Measure): boolean => (now.get(name) ?? -Infinity) >= previousMs;
  return measuresOf(original, opened.context(original)).every(isKept)
    ? { ...found, hits, ...unopened }
    : undefined;
}

/** Release 0.5.0 does not mark an import that has other versions. */
const mayBeLate = (record: OpenedRecord): boolean =>
  hadOtherVersion(record) ||
  (hasSource(record) && !record.keywords.some(({ keyword }) => keyword === TAGGED_KEYWORD));

/** A checkpoint may name a compartment for which the reader has no keys. */
function unlessMisfiled(error: unknown): undefined {
  if (error instanceof ClientError && error.code === 'no-access') return undefined;
  throw error;
}

/** Whether a device's record was replaced after the block `height`. The list cannot show if that had a provisional value. */
async function hasWithdrawnReading(
  chart: ChartRecords,
  hits: readonly Hit[],
  height: number,
  options: CallOptions,
): Promise<boolean> {
  const later = new Set(hits.flatMap((hit) => (hit.height > height ? idOf(hit) : [])));
  const replaced = hits.filter((hit) => isReplaced(hit) && hit.amendedBy && later.has(toHex(hit.amendedBy)));
  const roles = await chart.writerRoles(replaced, options);
  return replaced.some(({ writer }) => roles.get(toHex(writer)) === 'device');
}

/**
 * Keeps the result of a complete reading for the chart's next checkpoint.
 * @param state the chart's state from before the reading
 * @param usable a list that needs replacing only if it lacks one of the older records
 * @returns whether a checkpoint should list it
 */
export async function keepList(
  opened: OpenedMeasurements,
  state: CheckpointState & Pick<LatestList, 'hasNoneElsewhere'>,
  usable: LatestList | undefined,
): Promise<boolean> {
  const list = await chooseList(opened, state);
  const listed = new Set(usable?.entries.map(({ recordId }) => toHex(recordId)));
  const isCovered = (hit: Hit): boolean => listed.has(idOf(hit)) || hit.height > (usable?.height ?? 0);
  if (list === undefined || (usable && list.entries.every(isCovered))) return false;
  unsaved.set(opened.chart, { ...list, erasures: state.erasures });
  return true;
}

/** Brings the last list up to date for a new checkpoint. It never walks the whole chart, and returns undefined instead. */
export async function updateList(
  chart: ChartRecords,
  state: CheckpointState,
  options: CallOptions,
): Promise<LatestList | undefined> {
  const kept = unsaved.get(chart);
  unsaved.delete(chart);
  const last =
    kept?.erasures === state.erasures && kept.height <= state.height ? kept : listOf(state.checkpoint);
  if (last === undefined) return undefined;
  const { hits: identity } = await findListed(chart, 'identity', options);
  const opened = new OpenedMeasurements(chart, { identity }, options);
  const read = await openList(opened, last, WRITER_OPENED_MAX).catch(unlessMisfiled);
  if (read === undefined) return undefined;
  const added = last.hasNoneElsewhere
    ? await findInOtherCategories(chart, { sinceMs: last.timeMs + 1 }, options)
    : undefined;
  return await chooseList(opened, {
    ...state,
    hasNoneElsewhere: added?.complete === true && added.hits.length === 0,
  });
}

async function chooseList(
  opened: OpenedMeasurements,
  { height, timeMs, hasNoneElsewhere }: Omit<LatestList, 'entries' | 'provisionalDays'>,
): Promise<LatestList<Hit> | undefined> {
  const chosen = neededRecords(opened);
  // Undoing a merge changes its copies' standing without a new record.
  if (openingGaps(opened).length > 0 || resourcesOf(chosen).some(mayBeOtherPatient)) return undefined;
  const provisional = await provisionalAmong(opened, chosen);
  const ageMs = timeMs - Math.min(...[...provisional].map(({ hit }) => hit.timeMs));
  const provisionalDays = provisional.size === 0 ? 0 : PROVISIONAL_DAYS.find((days) => days * DAY_MS > ageMs);
  const entries = chosen.flatMap((record) => (provisional.has(record) ? [] : record.hit));
  return provisionalDays === undefined || entries.length > LISTED_MAX
    ? undefined
    : { height, timeMs, entries, provisionalDays, hasNoneElsewhere };
}

/** The records of the latest values with those that identify them, unless they would read differently by themselves. */
function neededRecords(opened: OpenedMeasurements): OpenedRecord[] {
  const context = opened.context();
  const current = opened.records.filter((record) => !context.isSuperseded(parseRecordResource(record)));
  const measures = measuresOf(current, context);
  const ids = new Set(measures.flatMap(({ records }) => records));
  const needed = new Set<unknown>(
    resourcesOf(current.filter(({ hit }) => ids.has(idOf(hit)))).flatMap((one) =>
      identifyingResources(one, context),
    ),
  );
  const few = current.filter((record) => needed.has(parseRecordResource(record)));
  const textOf = (some: readonly Measure[]): string =>
    some
      .map(({ name, records }) => `${name} ${records.join()}`)
      .toSorted()
      .join();
  return textOf(measuresOf(few, opened.context(few))) === textOf(measures) ? few : current;
}

async function provisionalAmong(
  { chart, options }: OpenedMeasurements,
  records: readonly OpenedRecord[],
): Promise<Set<OpenedRecord>> {
  const byDevices = records.filter(({ writerRole }) => writerRole === 'device');
  const patient = await chart.source.patient(options);
  const keys = uniqueIds(byDevices.map(({ hit }) => hit.writer)).map((id) =>
    stateKeys.provisional(patient, id),
  );
  if (keys.length === 0) return new Set();
  const { get } = await chart.prove(keys, options);
  return new Set(
    byDevices.filter(
      ({ hit }) => hit.sequence >= (readProvisional(get, patient, hit.writer).from ?? Infinity),
    ),
  );
}
