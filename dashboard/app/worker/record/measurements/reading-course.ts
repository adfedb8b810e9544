/** The readings around one entry, for its own page. */
import { DAY_MS, HOUR_MS } from '#base';
import { toHex } from '#crypto';
import { anyValueKeywords, monthAt, monthsBetween, seriesOf, type Series } from '#client/clinical';
import { MEASUREMENT_CATEGORIES, toSeriesRecord, type Hit, type OpenedRecord } from '#client/sdk';
import { chartOf } from '../chart-access.ts';
import { loadDisplayContext } from '../display-context.ts';
import { findHits, openHits, recordById } from '../find-and-open.ts';
import type { ChartWithGaps } from '../proof.ts';
import { dayKeywords } from './day-keywords.ts';
import { measurementPlots, type SeriesView } from './series.ts';

/** The periods that are tried in turn, and the number of readings that makes one long enough. */
const PERIOD_DAYS = [2, 14, 366];
const READINGS_WANTED = 6;
/** Maximum number of records that are opened unasked. Under a share there are none, because each involves several institutions. */
const UNASKED_RECORDS_MAX = 64;
/** A longer period is not narrowed by the gateways' day tags. */
const TAGGED_DAYS_MAX = 14;
/** A record is filed under its local month, and a date without a time may begin before it is written. */
const ZONES_MS = 14 * HOUR_MS;

export interface ReadingCourse {
  /** A plot for each vital sign of the entry that has more than one value. */
  found: SeriesView[];
  /** When the entry's last value was measured. */
  focusMs: number;
  /** Set if the readings around the entry are opened only on request. */
  isOnRequest: boolean;
  isComplete: boolean;
}

type Span = { fromMs: number; toMs: number };

export async function getReadingCourse(
  chart: ChartWithGaps,
  { record, isRequested = false }: { record: string; isRequested?: boolean },
): Promise<ReadingCourse> {
  const entry = await recordById(chart, record);
  const read = async (records: readonly OpenedRecord[]): Promise<Series[]> =>
    seriesOf(records.map(toSeriesRecord), await loadDisplayContext(chart, records));
  const context = await loadDisplayContext(chart, [entry]);
  const own = seriesOf([toSeriesRecord(entry)], context);
  const focusMs = Math.max(0, ...own.map(({ readings }) => readings.at(-1)?.timeMs ?? 0));
  const plotsOf = (all: readonly Series[], span: Span | { toMs: number }): SeriesView[] =>
    measurementPlots(
      all
        .filter(({ sign }) => own.some((one) => one.sign === sign))
        .map((one) => ({ ...one, readings: one.readings.filter(({ timeMs }) => timeMs <= span.toMs) })),
      span,
      context.limits,
    ).filter(({ timesMs }) => timesMs.length > 1);
  let course = { found: plotsOf(own, { toMs: focusMs }), focusMs, isOnRequest: false, isComplete: true };
  for (const days of own.length === 0 ? [] : PERIOD_DAYS) {
    const toMs = Math.max(focusMs, Math.min(Date.now(), focusMs + (days * DAY_MS) / 2));
    const span = { fromMs: toMs - days * DAY_MS, toMs };
    const { hits, complete } = await findReadings(chart, own, span);
    const others = hits.filter(({ recordId }) => toHex(recordId) !== record);
    const isFirst = days === PERIOD_DAYS[0];
    const allowed = isRequested && isFirst ? Infinity : chart.share && !isRequested ? 0 : UNASKED_RECORDS_MAX;
    if (chartOf(chart).records.unopened(others).length > allowed)
      return { ...course, isOnRequest: !isRequested && (isFirst || chart.share !== undefined) };
    const found = plotsOf(await read([entry, ...(await openHits(chart, others))]), span);
    const isComplete = complete && !chart.unavailable?.size && !chart.unreadable?.size;
    course = { ...course, found, isComplete };
    if (found.some(({ timesMs }) => timesMs.length >= READINGS_WANTED)) break;
  }
  return course;
}

/** The records that may have a value of these signs within the span. A gateway's tags rule out its other days. */
async function findReadings(
  chart: ChartWithGaps,
  own: readonly Series[],
  { fromMs, toMs }: Span,
): Promise<{ hits: Hit[]; complete: boolean }> {
  const scope = {
    categories: MEASUREMENT_CATEGORIES,
    months: monthsBetween(monthAt(fromMs - ZONES_MS), monthAt(toMs + ZONES_MS)),
    sinceMs: Math.min(fromMs, Date.now()) - ZONES_MS,
  };
  const anyOf = own.flatMap(({ sign }) => [`loinc:${sign.code}`, ...anyValueKeywords(sign)]);
  const [{ hits, complete }, ofDays] = await Promise.all([
    findHits(chart, { ...scope, anyOf }),
    toMs - fromMs > TAGGED_DAYS_MAX * DAY_MS
      ? undefined
      : findHits(chart, { ...scope, anyOf: dayKeywords(fromMs, toMs) }),
  ]);
  const onDays = new Set(ofDays?.hits.map(({ recordId }) => toHex(recordId)));
  const gateways = new Set(ofDays?.hits.map(({ writer }) => toHex(writer)));
  return {
    hits: hits.filter(({ recordId, writer }) => onDays.has(toHex(recordId)) || !gateways.has(toHex(writer))),
    complete,
  };
}
