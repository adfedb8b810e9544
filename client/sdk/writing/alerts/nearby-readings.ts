/**
 * Opens the records around a gateway's alerts. An alert's own record holds only a part of its episode: the start may be in an
 * earlier record, and the recovery is in a later one. Loaded on demand.
 */
import { BoundedMap, DAY_MS, MINUTE_MS } from '#base';
import { toHex } from '#crypto';
import { monthAt, monthsBetween, type Resource, type SeriesRecord } from '#client/clinical';
import { tryParseResource } from '../../records/store/resource-record.ts';
import { isReplaced } from '../../records/store/versions.ts';
import type { Hit } from '../../records/search/search.ts';
import { dayKeyword, type AlertReader } from './alert-reader.ts';

/** Bounds on the work for one patient. The newest days and records come first. */
const DAYS_MAX = 62;
const RECORDS_MAX = 512;
const RECORDS_KEPT_MAX = 4 * RECORDS_MAX;
/** How far a reading's time may be ahead of the block that stores it. */
const AHEAD_MS = 5 * MINUTE_MS;

/** The stretch of time that an alert's record covers. `keyword` finds the records of its measure. */
export interface AlertSpan {
  readonly writer: string;
  readonly keyword: string;
  readonly fromMs: number;
  readonly toMs: number;
}

export interface NearbyReadings {
  readonly records: readonly (SeriesRecord & { readonly resource: Resource })[];
  /** Whether every reading of this time is among the `records`. */
  covers(timeMs: number): boolean;
  /** Whether the writer has since stored readings of this measure for another day. */
  hasLater(span: Pick<AlertSpan, 'writer' | 'keyword'>, timeMs: number): boolean;
  /** False if a wider margin would find no more. */
  readonly mayWiden: boolean;
  /** Set if a record could not be fetched now. */
  readonly hasFailed: boolean;
}

/** Opened records by hex id, so that a refresh opens only the new ones. Null for one that holds no resource. */
const caches = new WeakMap<object, BoundedMap<string, Resource | null>>();

export async function readNearby(
  reader: AlertReader,
  spans: readonly AlertSpan[],
  marginMs: number,
): Promise<NearbyReadings> {
  const days = daysAround(spans, marginMs, reader.nowMs + AHEAD_MS);
  const firstMs = Math.max(
    Math.min(...spans.map(({ fromMs }) => fromMs)) - marginMs,
    (days[0] ?? 0) * DAY_MS,
  );
  const months = monthsBetween(monthAt(firstMs), monthAt(Math.max(firstMs, reader.nowMs + AHEAD_MS)));
  const find = (anyOf: string[]) => reader.findSigns({ anyOf, months, sinceMs: firstMs - AHEAD_MS });
  const keywords = [...new Set(spans.map(({ keyword }) => keyword))];
  const [ofDays, ...ofMeasures] = await Promise.all([
    find(days.map((day) => dayKeyword(day * DAY_MS))),
    ...keywords.map((keyword) => find([keyword])),
  ]);
  const onDays = new Set(ofDays.hits.map(idOf));
  const written = ({ writer, keyword }: Pick<AlertSpan, 'writer' | 'keyword'>): Hit[] =>
    ofMeasures[keywords.indexOf(keyword)]?.hits.filter((hit) => toHex(hit.writer) === writer) ?? [];
  const streams = new Map(spans.map((span) => [`${span.writer}/${span.keyword}`, span]));
  const hits = [...new Set([...streams.values()].flatMap(written))]
    .filter((hit) => onDays.has(idOf(hit)) && !isReplaced(hit))
    .toSorted((a, b) => b.height - a.height);
  const [newestLeft] = hits.splice(RECORDS_MAX);
  const knownFromMs = newestLeft ? Math.max(firstMs, newestLeft.timeMs + AHEAD_MS) : firstMs;
  const resources = await openOnce(reader, hits);
  const hasFailed = hits.some((hit) => !resources.has(idOf(hit)));
  const isWhole = !hasFailed && [ofDays, ...ofMeasures].every(({ complete }) => complete);
  return {
    records: hits.flatMap((hit) => {
      const resource = resources.get(idOf(hit));
      return resource ? { recordId: idOf(hit), writer: toHex(hit.writer), isAmended: false, resource } : [];
    }),
    covers: (timeMs) => isWhole && timeMs >= knownFromMs && days.includes(Math.floor(timeMs / DAY_MS)),
    hasLater: (span, timeMs) => written(span).some((hit) => hit.timeMs > timeMs && !onDays.has(idOf(hit))),
    mayWiden: isWhole && newestLeft === undefined && days.length < DAYS_MAX,
    hasFailed,
  };
}

const idOf = ({ recordId }: Hit): string => toHex(recordId);

/** The numbers of the UTC days within the margin of any span, oldest first. */
function daysAround(spans: readonly AlertSpan[], marginMs: number, untilMs: number): number[] {
  const days = new Set<number>();
  for (const { fromMs, toMs } of spans) {
    const last = Math.floor(Math.min(toMs + marginMs, Math.max(toMs, untilMs)) / DAY_MS);
    for (let day = Math.max(last - DAYS_MAX, Math.floor((fromMs - marginMs) / DAY_MS)); day <= last; day += 1)
      days.add(day);
  }
  return [...days].toSorted((a, b) => a - b).slice(-DAYS_MAX);
}

async function openOnce(reader: AlertReader, hits: readonly Hit[]): Promise<Map<string, Resource | null>> {
  const cache = caches.get(reader.owner) ?? new BoundedMap<string, Resource | null>(RECORDS_KEPT_MAX);
  caches.set(reader.owner, cache);
  const found = new Map<string, Resource | null>();
  for (const id of hits.map(idOf)) if (cache.has(id)) found.set(id, cache.get(id) ?? null);
  for (const record of await reader.open(hits.filter((hit) => !found.has(idOf(hit))))) {
    const resource = tryParseResource(record) ?? null;
    for (const map of [found, cache]) map.set(idOf(record.hit), resource);
  }
  return found;
}
