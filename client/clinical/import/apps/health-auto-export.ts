/**
 * The JSON of Health Auto Export, which sends Apple Health data. The names are those of its maker's
 * health-auto-export-server. Step counts are left out, because the app resends them as totals that grow.
 */
import { DAY_MS, HOUR_MS } from '#base';
import { isObject, lookupOwn, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import {
  BODY_MASS_INDEX,
  GLUCOSE,
  HEART_RATE,
  HEIGHT,
  OXYGEN_SATURATION,
  RESPIRATION,
  TEMPERATURE,
  WEIGHT,
  type VitalSign,
} from '../../codes/vital-sign-codes.ts';
import {
  parseAppTime,
  toNumber,
  toReadings,
  type AppEntry,
  type AppList,
  type AppUpload,
} from './app-upload.ts';

const METRICS: Readonly<Record<string, VitalSign | 'pressure'>> = {
  blood_glucose: GLUCOSE,
  blood_oxygen_saturation: OXYGEN_SATURATION,
  blood_pressure: 'pressure',
  body_mass_index: BODY_MASS_INDEX,
  body_temperature: TEMPERATURE,
  heart_rate: HEART_RATE,
  height: HEIGHT,
  respiratory_rate: RESPIRATION,
  weight_body_mass: WEIGHT,
};

export function readHealthAutoExport(json: unknown, nowMs: number): AppUpload | undefined {
  const all = isObject(json) ? json['data'] : undefined;
  if (!isObject(all) || !Array.isArray(all['metrics'])) return undefined;
  const metrics = objectsOf(all['metrics']).flatMap(({ name: given, units, data }): AppList[] => {
    const name = textOf(given) ?? '';
    const measure = lookupOwn(METRICS, name);
    const read = measure && ((entry: JsonObject) => readEntry(measure, entry, units, nowMs));
    return Array.isArray(data) ? [{ name, entries: data, read }] : [];
  });
  if (metrics.length === 0 && all['metrics'].length > 0) return undefined;
  const others = Object.entries(all).flatMap(([name, entries]): AppList[] =>
    name !== 'metrics' && Array.isArray(entries) ? [{ name, entries, read: undefined }] : [],
  );
  return { lists: [...metrics, ...others], grid: gridOf(metrics, nowMs) };
}

function readEntry(
  measure: VitalSign | 'pressure',
  entry: JsonObject,
  units: unknown,
  nowMs: number,
): AppEntry {
  const { date, qty, systolic, diastolic, Avg = qty, Min = Avg, Max = Avg } = entry;
  const time = parseAppTime(date, nowMs);
  if (measure === 'pressure') return toReadings(measure, [systolic, diastolic], units, time);
  // HealthKit calls a ratio a count, and keeps a percentage as a fraction.
  if (measure === BODY_MASS_INDEX) return toReadings(measure, [qty], measure.ucum, time);
  const isFraction = measure === OXYGEN_SATURATION && toNumber(Max) <= 1;
  // The extremes of an interval were measured. Its average was not, and could hide an urgent value.
  return toReadings(measure, [Min, Max], isFraction ? '1' : units, time);
}

function gridOf(metrics: readonly AppList[], nowMs: number): AppUpload['grid'] {
  let grid: AppUpload['grid'];
  for (const { entries } of metrics.filter(({ read }) => read !== undefined))
    for (const { date } of objectsOf(entries)) {
      const time = parseAppTime(date, nowMs);
      if (time === undefined) continue;
      if (time.localMs % HOUR_MS !== 0) return undefined;
      grid = time.localMs % DAY_MS === 0 ? (grid ?? 'day') : 'hour';
    }
  return grid;
}
