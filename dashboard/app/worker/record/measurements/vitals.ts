import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { isReplaced, MEASUREMENT_CATEGORIES, parseRecordResource, type OpenedRecord } from '#client/sdk';
import {
  BLOOD_PRESSURE_PANEL,
  latestValuePhrase,
  latestValues,
  seriesOf,
  SYSTOLIC,
  type LatestValue,
  type Phrase,
  type ResultFlag,
  type Series,
  type UncheckedReason,
} from '#client/clinical';
import { findAndOpenRecords, recentMonths } from '../find-and-open.ts';
import { loadDisplayContext } from '../display-context.ts';
import type { ChartAccess } from '../chart-access.ts';

/** The newest value of one sign, or of both parts of one blood pressure. */
export interface VitalView {
  /** The LOINC code; the panel's for a blood pressure. */
  code: string;
  /** The value with its unit. */
  value: Phrase;
  timeMs: number;
  /** Typed in by somebody, or measured by a device. */
  origin: 'sensed' | 'entered';
  flags: readonly ResultFlag[];
  unchecked?: UncheckedReason;
  /** The number of later readings that were rejected as doubtful. */
  doubted: number;
  /** The normal range at the patient's age; undefined if no fixed range applies. */
  usual: readonly [number, number] | undefined;
  /** A few earlier values for the sparkline, oldest first. */
  recent: { timesMs: number[]; values: number[]; hasOtherPatient: boolean };
}

const RECENT_MAX = 240;

/** The same order for every reader and patient: pressure, pulse, breathing, oxygen, temperature, weight, then the others. */
const ORDER = ['85354-9', '8867-4', '9279-1', '2708-6', '8310-5', '29463-7'];
export const vitalRank = (code: string): number =>
  ORDER.includes(code) ? ORDER.indexOf(code) : ORDER.length;

export const latestVitals = (all: readonly Series[]): VitalView[] =>
  latestValues(all, Date.now())
    .map((newest) => vitalOf(newest, all))
    .toSorted((a, b) => vitalRank(a.code) - vitalRank(b.code));

/** A record is filed under its local month, which may be a day behind UTC. */
const ZONE_MARGIN_MS = DAY_MS;

/** Loads every series in the months that overlap the span, or in the whole history if `fromMs` is omitted. */
export async function loadVitalSeries(
  chart: ChartAccess,
  { fromMs, toMs }: { fromMs?: number; toMs: number },
) {
  const month = (timeMs: number): number =>
    new Date(timeMs).getUTCFullYear() * 12 + new Date(timeMs).getUTCMonth();
  const span =
    fromMs === undefined
      ? {}
      : { months: recentMonths(month(toMs) - month(fromMs - ZONE_MARGIN_MS) + 1, toMs) };
  const { records, proof, isComplete } = await findAndOpenRecords(chart, {
    categories: MEASUREMENT_CATEGORIES,
    ...span,
  });
  const displayContext = await loadDisplayContext(chart, records);
  return { series: seriesOf(records.map(toSeriesRecord), displayContext), proof, isComplete };
}

export const toSeriesRecord = (record: OpenedRecord) => ({
  recordId: toHex(record.hit.recordId),
  writer: toHex(record.hit.writer),
  isAmended: isReplaced(record.hit),
  resource: parseRecordResource(record),
});

function vitalOf(newest: LatestValue, all: readonly Series[]): VitalView {
  const { code, readings, timeMs, outside, unchecked, doubted } = newest;
  const first = readings.find((one) => one !== undefined);
  const own = all.find(
    ({ sign }) => sign.code === (code === BLOOD_PRESSURE_PANEL.code ? SYSTOLIC.code : code),
  );
  const recent = (own?.readings ?? []).filter(({ flags }) => flags.length === 0).slice(-RECENT_MAX);
  return {
    code,
    value: latestValuePhrase(newest),
    timeMs,
    origin: first?.origin ?? 'entered',
    flags: outside,
    ...(unchecked && { unchecked }),
    doubted,
    usual: own?.usual,
    recent: {
      timesMs: recent.map((one) => one.timeMs),
      values: recent.map(({ value }) => value),
      hasOtherPatient: recent.some((one) => one.mayBeOtherPatient),
    },
  };
}
