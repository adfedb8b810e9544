/** What each of a patient's devices calls itself, and what it measured last. The ledger knows a device only by its key. */
import { DAY_MS } from '#base';
import { equalBytes, toHex } from '#crypto';
import { readLane, readRecord, stateKeys, type RecordEntry } from '#consensus/ledger';
import { at, monthAt, monthsBetween, seriesOf, textOf } from '#client/clinical';
import {
  isReplaced,
  MEASUREMENT_CATEGORIES,
  parseRecordResource,
  toSeriesRecord,
  type Hit,
} from '#client/sdk';
import { newestFirst } from '../../i18n/local-time.ts';
import type { ChartAccess } from '../record/chart-access.ts';
import { loadDisplayContext } from '../record/display-context.ts';
import { allowingGaps, findHits, openHits } from '../record/find-and-open.ts';
import { dayKeywords } from '../record/measurements/day-keywords.ts';
import { latestVitals, type VitalView } from '../record/measurements/vitals.ts';

/** How far back from a device's last record its readings are looked for, and in how many records of each search. */
const HISTORY_MS = 3 * DAY_MS;
const RECORDS_MAX = 12;
/** A gateway accepts readings a month late, and files them under their own month. */
const LATE_MS = 35 * DAY_MS;

export interface DeviceReading {
  /** The device's hex id. */
  device: string;
  /** When it last wrote; null if it never has. */
  sentMs: number | null;
  /** The names of the sources in its newest records, such as `watch-1`. */
  sources: string[];
  /** Absent if those records have no vital sign that the reader can open. */
  last?: VitalView | undefined;
}

export async function readDevices(chart: ChartAccess): Promise<DeviceReading[]> {
  const { client, patient, options } = chart;
  const ids = (await client.care.devices(patient, options)).map(({ id }) => id);
  if (ids.length === 0) return [];
  const lanes = await client.read(
    ids.map((id) => stateKeys.lane(patient, id)),
    options,
  );
  const lastIds = ids.map((id) => readLane(lanes.get, patient, id)?.lastRecord ?? undefined);
  const keys = lastIds.filter((id) => id !== undefined).map(stateKeys.record);
  const { get } = keys.length === 0 ? lanes : await client.read(keys, options);
  return await Promise.all(
    ids.map(async (id, i) => {
      const record = lastIds[i] && readRecord(get, lastIds[i]);
      return record ? await readDevice(chart, record) : { device: toHex(id), sentMs: null, sources: [] };
    }),
  );
}

async function readDevice(chart: ChartAccess, { writer, timeMs }: RecordEntry): Promise<DeviceReading> {
  const sinceMs = timeMs - HISTORY_MS;
  const months = monthsBetween(monthAt(timeMs - LATE_MS), monthAt(timeMs + DAY_MS));
  const scope = { categories: MEASUREMENT_CATEGORIES, months, sinceMs };
  // An upload of a month's history may begin with its newest day.
  const found = await Promise.all([
    findHits(chart, scope),
    findHits(chart, { ...scope, anyOf: dayKeywords(timeMs - DAY_MS, timeMs) }),
  ]);
  const newest = (hits: readonly Hit[]): Hit[] =>
    hits
      .filter((hit) => equalBytes(hit.writer, writer) && !isReplaced(hit))
      .toSorted((a, b) => b.sequence - a.sequence)
      .slice(0, RECORDS_MAX);
  const hits = new Map(found.flatMap((one) => newest(one.hits)).map((hit) => [hit.sequence, hit]));
  const records = await openHits(allowingGaps(chart), [...hits.values()]);
  const series = seriesOf(records.map(toSeriesRecord), await loadDisplayContext(chart, records));
  const sources = records.flatMap((record) => {
    const source = at(parseRecordResource(record), 'device');
    return (textOf(at(source, 'display')) ?? textOf(at(source, 'identifier', 'value')))?.slice(0, 64) ?? [];
  });
  return {
    device: toHex(writer),
    sentMs: timeMs,
    sources: [...new Set(sources)].toSorted(),
    last: latestVitals(series).toSorted(newestFirst)[0],
  };
}
