/**
 * The JSON of HC Webhook, which sends Android's Health Connect data (its `docs/webhook.md` and
 * `SyncManager.kt`). Step counts are left out, because the app resends them as totals that grow.
 */
import { isObject, lookupOwn, type JsonObject } from '../../resource.ts';
import {
  GLUCOSE,
  HEART_RATE,
  HEIGHT,
  OXYGEN_SATURATION,
  RESPIRATION,
  TEMPERATURE,
  WEIGHT,
  type VitalSign,
} from '../../codes/vital-sign-codes.ts';
import { parseAppTime, toReadings, type AppEntry, type AppList, type AppUpload } from './app-upload.ts';

type ListFormat = readonly [measure: VitalSign | 'pressure', unit: string, ...fields: string[]];

const LISTS: Readonly<Record<string, ListFormat>> = {
  blood_glucose: [GLUCOSE, 'mmol/L', 'mmol_per_liter'],
  blood_pressure: ['pressure', 'mm[Hg]', 'systolic', 'diastolic'],
  body_temperature: [TEMPERATURE, 'Cel', 'celsius'],
  heart_rate: [HEART_RATE, '/min', 'bpm'],
  height: [HEIGHT, 'm', 'meters'],
  oxygen_saturation: [OXYGEN_SATURATION, '%', 'percentage'],
  respiratory_rate: [RESPIRATION, '/min', 'rate'],
  weight: [WEIGHT, 'kg', 'kilograms'],
};

export function readHealthConnect(json: unknown, nowMs: number): AppUpload | undefined {
  if (!isObject(json) || typeof json['app_version'] !== 'string' || typeof json['timestamp'] !== 'string')
    return undefined;
  const lists = Object.entries(json).flatMap(([name, entries]): AppList[] => {
    if (!Array.isArray(entries)) return [];
    // The app's test button sends invented values that look real.
    if (json['test'] === true) return [{ name, entries, read: () => 'not-a-reading' }];
    const format = lookupOwn(LISTS, name);
    return [{ name, entries, read: format && ((entry) => readEntry(format, entry, nowMs)) }];
  });
  return { lists };
}

function readEntry([measure, unit, ...fields]: ListFormat, entry: JsonObject, nowMs: number): AppEntry {
  const { min, max, time } = entry;
  // At a lower resolution an entry describes an interval, of which only the extremes were measured.
  const values =
    min === undefined || measure === 'pressure' ? fields.map((field) => entry[field]) : [min, max];
  return toReadings(measure, values, unit, parseAppTime(time, nowMs));
}
