/**
 * The JSON of Health Auto Export, which sends Apple Health data. The names are those of its maker's
 * health-auto-export-server. Step counts are left out, because the app resends them as totals that grow.
 */
import { DAY_MS, HOUR_MS } from '#base';
import { isObject, objectsOf, textOf, type JsonObject } from '../../resource.ts';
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
  type TimeGrid,
} from './app-upload.ts';

/** The measures of Apple Health that have one value, with their types in HealthKit and their names in this app. */
export const HEALTHKIT_MEASURES = [
  [GLUCOSE, 'BloodGlucose', 'blood_glucose'],
  [OXYGEN_SATURATION, 'OxygenSaturation', 'blood_oxygen_saturation'],
  [BODY_MASS_INDEX, 'BodyMassIndex', 'body_mass_index'],
  [TEMPERATURE, 'BodyTemperature', 'body_temperature'],
  [HEART_RATE, 'HeartRate', 'heart_rate'],
  [HEIGHT, 'Height', 'height'],
  [RESPIRATION, 'RespiratoryRate', 'respiratory_rate'],
  [WEIGHT, 'BodyMass', 'weight_body_mass'],
] as const;

const measureOf = (name: string): VitalSign | 'pressure' | undefined =>
  name === 'blood_pressure' ? 'pressure' : HEALTHKIT_MEASURES.find((one) => one[2] === name)?.[0];

/** The app's other kinds of data. An automation for one of them sends no list of metrics. */
const OTHER_LISTS = [
  'cycleTracking',
  'ecg',
  'heartRateNotifications',
  'medications',
  'stateOfMind',
  'symptoms',
  'workouts',
];

/** Measures that are often entered with only a date, and whose average over a day hides nothing. */
const BODY_MEASURES: readonly unknown[] = [BODY_MASS_INDEX, HEIGHT, WEIGHT];

export function readHealthAutoExport(json: unknown, nowMs: number): AppUpload | undefined {
  const all = isObject(json) ? json['data'] : undefined;
  if (!isObject(all) || !['metrics', ...OTHER_LISTS].some((name) => Array.isArray(all[name])))
    return undefined;
  const { metrics: sent = [] } = all;
  if (!Array.isArray(sent)) return undefined;
  const metrics = objectsOf(sent).flatMap((metric) => readMetric(metric, nowMs) ?? []);
  if (metrics.length === 0 && sent.length > 0) return undefined;
  const others = Object.entries(all).flatMap(([name, entries]): AppList[] =>
    name !== 'metrics' && Array.isArray(entries) ? [{ name, entries, read: undefined }] : [],
  );
  const grids = metrics.filter(({ times }) => times > 0).map(({ grid }) => grid);
  const grid = grids.includes(undefined) ? undefined : grids.includes('hour') ? 'hour' : grids[0];
  // One grouping applies to a whole upload, so one list can show what the others at midnight are.
  const isDaily = grid === 'day' && metrics.some(({ list }) => list.averagedBy === 'day');
  const lists = metrics.map(({ list }): AppList => (isDaily ? { ...list, averagedBy: 'day' } : list));
  const hasOnlyBodyMeasures = metrics.every(
    ({ list, times }) => times === 0 || BODY_MEASURES.includes(measureOf(list.name)),
  );
  return { lists: [...lists, ...others], grid, hasOnlyBodyMeasures };
}

function readMetric({ name: given, units, data: entries }: JsonObject, nowMs: number) {
  if (!Array.isArray(entries)) return undefined;
  const name = textOf(given) ?? '';
  const measure = measureOf(name);
  const rows = measure ? objectsOf(entries) : [];
  const { grid, times } = timingOf(rows, nowMs);
  // One reading can fall on the hour by chance.
  const hasFraction = units === 'mmHg' && rows.some(isAveragedPressure);
  const isAveraged = !BODY_MEASURES.includes(measure) && (times > 1 || hasFraction);
  const read = measure && ((entry: JsonObject): AppEntry => readEntry(measure, entry, units, nowMs));
  return { list: { name, entries, read, averagedBy: isAveraged ? grid : undefined }, grid, times };
}

/** A cuff measures whole millimetres of mercury. A pressure in kilopascals is below 40. */
export const isAveragedPressure = ({ systolic, diastolic }: JsonObject): boolean =>
  toNumber(systolic) > 40 && [systolic, diastolic].some((value) => toNumber(value) % 1 > 0);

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

/** The coarsest grid on which all times lie, and the number of distinct times up to the first that is not on the hour. */
function timingOf(rows: readonly JsonObject[], nowMs: number) {
  const times = new Set<number>();
  let grid: TimeGrid | undefined;
  for (const { date } of rows) {
    const time = parseAppTime(date, nowMs);
    if (time === undefined) continue;
    times.add(time.localMs);
    if (time.localMs % HOUR_MS !== 0) return { grid: undefined, times: times.size };
    grid = time.localMs % DAY_MS === 0 ? (grid ?? 'day') : 'hour';
  }
  return { grid, times: times.size };
}
