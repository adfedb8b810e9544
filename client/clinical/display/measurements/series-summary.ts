/**
 * The numbers by which clinicians judge a series: its mean and coverage, time in the glucose ranges of the
 * international consensus (Battelino and others, Diabetes Care 2019), and pressure by time of day.
 */
import { DAY_MS, HOUR_MS, isCalendarDate, MINUTE_MS } from '#base';
import { DIASTOLIC, GLUCOSE, SYSTOLIC } from '../../codes/vital-sign-codes.ts';
import { offsetAt } from '../../datatypes/time-zone.ts';
import { comparableValue } from '../../measurement/normal-ranges.ts';
import type { Series, SeriesReading } from './series.ts';

/** The consensus ranges, each with its highest value in mg/dL. */
const GLUCOSE_RANGES = [
  ['very-low', 53],
  ['low', 69],
  ['target', 180],
  ['high', 250],
  ['very-high', Number.POSITIVE_INFINITY],
] as const;
export type GlucoseRange = (typeof GLUCOSE_RANGES)[number][0];

/** A longer pause is a gap, about which nothing is assumed. The slowest sensors report every 15 minutes. */
const PAUSE_MS_MAX = 20 * MINUTE_MS;
/** The time for which a reading counts if no other is near. */
const LONE_READING_MS = 5 * MINUTE_MS;
/** The local hours of each part of the day; the end is exclusive. */
export const DAY_PARTS = { morning: [4, 12], evening: [17, 24] } as const;

export interface MeanValue {
  /** In the sign's own unit. A value beyond a sensor's range counts as that limit. */
  readonly mean: number;
  readonly count: number;
}

export interface SeriesSummary extends MeanValue {
  /** The local calendar days that have a reading. */
  readonly days: number;
  /** The time that the readings cover, without gaps. Set only for a continuous series, whose mean is weighted by time. */
  readonly coveredMs?: number;
  /** For continuous glucose: each range's share of the covered time, lowest range first. */
  readonly ranges?: readonly { readonly range: GlucoseRange; readonly share: number }[];
  /** For pressure; undefined without a reading in that part of the day. */
  readonly morning?: MeanValue | undefined;
  readonly evening?: MeanValue | undefined;
}

/**
 * Summarises the readings that are not doubted. Undefined if there is none.
 * @param zone the IANA zone for readings that do not state their own, such as those of a gateway
 */
export function summariseSeries(
  { sign, readings: all }: Pick<Series, 'sign' | 'readings'>,
  zone: string,
): SeriesSummary | undefined {
  const readings = all.filter(({ flags }) => flags.length === 0);
  if (readings.length === 0) return undefined;
  const days = new Set(readings.map((one) => Math.floor(localMsOf(one, zone) / DAY_MS))).size;
  const plain = { ...meanOf(readings), days };
  if (sign === SYSTOLIC || sign === DIASTOLIC) {
    const [morning, evening] = [DAY_PARTS.morning, DAY_PARTS.evening].map(([from, to]) => {
      const within = readings.filter((one) => {
        const hour = new Date(localMsOf(one, zone)).getUTCHours();
        return hasClockTime(one) && hour >= from && hour < to;
      });
      return within.length === 0 ? undefined : meanOf(within);
    });
    return { ...plain, morning, evening };
  }
  const durationsMs = continuousDurations(readings);
  if (durationsMs === undefined) return plain;
  const coveredMs = durationsMs.reduce((sum, ms) => sum + ms, 0);
  const overTime = (valueOf: (reading: SeriesReading) => number): number =>
    readings.reduce((sum, one, i) => sum + valueOf(one) * (durationsMs[i] ?? 0), 0) / coveredMs;
  const weighted = { ...plain, mean: overTime(({ value }) => value), coveredMs };
  if (sign !== GLUCOSE) return weighted;
  const ranges = GLUCOSE_RANGES.map(([range]) => ({
    range,
    share: overTime((one) => Number(glucoseRangeOf(one) === range)),
  }));
  return { ...weighted, ranges };
}

const meanOf = (readings: readonly SeriesReading[]): MeanValue => ({
  mean: readings.reduce((sum, { value }) => sum + value, 0) / readings.length,
  count: readings.length,
});

/**
 * The time for which each reading counts: until the next one, or before a gap as long as the one before it.
 * Undefined for spot readings, which say nothing about the time between them.
 */
function continuousDurations(readings: readonly SeriesReading[]): number[] | undefined {
  const moments = [...Map.groupBy(readings, ({ timeMs }) => timeMs)];
  const pausesMs = moments.map(([timeMs], i) => {
    const pauseMs = (moments[i + 1]?.[0] ?? Number.POSITIVE_INFINITY) - timeMs;
    return pauseMs <= PAUSE_MS_MAX ? pauseMs : undefined;
  });
  const short = pausesMs.filter((ms) => ms !== undefined);
  if (short.length <= moments.length / 2 || short.reduce((sum, ms) => sum + ms, 0) < HOUR_MS)
    return undefined;
  return moments.flatMap(([, same], i) =>
    same.map(() => (pausesMs[i] ?? pausesMs[i - 1] ?? LONE_READING_MS) / same.length),
  );
}

function glucoseRangeOf({ value, bound }: SeriesReading): GlucoseRange | undefined {
  const mgPerDl = comparableValue(GLUCOSE, value) + (bound === '<' ? -1 : bound === '>' ? 1 : 0);
  return GLUCOSE_RANGES.find(([, highest]) => mgPerDl <= highest)?.[0];
}

const hasClockTime = ({ written }: SeriesReading): boolean => !isCalendarDate(written);

/** The local time as if it were UTC. A time in UTC says nothing about where the patient was. */
function localMsOf(reading: SeriesReading, zone: string): number {
  const { timeMs, written = '' } = reading;
  if (!hasClockTime(reading)) return Date.parse(written);
  const [, sign, hours, minutes] = /([+-])(\d\d):?(\d\d)$/.exec(written) ?? [];
  const stated = (sign === '-' ? -1 : 1) * (Number(hours ?? 0) * 60 + Number(minutes ?? 0));
  return timeMs + (stated || offsetAt(zone, timeMs)) * MINUTE_MS;
}
