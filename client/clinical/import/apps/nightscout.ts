/** The entries of Nightscout's API version 1, as xDrip+ uploads them (`NightscoutUploader.java`). */
import { objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { GLUCOSE } from '../../codes/vital-sign-codes.ts';
import { NIGHTSCOUT, type DeviceCode } from '../table/device-formats.ts';
import { parseAppTime, toNumber, toReadings, type AppEntry, type AppUpload } from './app-upload.ts';

/** The protocol uses this unit whatever the app displays. */
const UNIT = 'mg/dL';

export function readNightscout(json: unknown, nowMs: number): AppUpload | undefined {
  if (!objectsOf(json).some(isEntry)) return undefined;
  const entries: unknown[] = Array.isArray(json) ? json : [json];
  return { lists: [{ name: '', entries, read: (entry) => readEntry(entry, nowMs) }] };
}

const isEntry = ({ type, date, sgv }: JsonObject): boolean =>
  type === 'sgv' || type === 'mbg' || type === 'cal' || (typeof date === 'number' && typeof sgv === 'number');

/** `sgv` is a sensor's value, `mbg` a meter's, and `cal` a calibration curve. */
function readEntry(entry: JsonObject, nowMs: number): AppEntry {
  const { type = 'sgv', date, dateString, isValid } = entry;
  // API version 3 deletes an entry by marking it, and version 1 still lists it.
  if (isValid === false || (type !== 'sgv' && type !== 'mbg')) return 'not-a-reading';
  const time = parseAppTime(date, nowMs) ?? parseAppTime(dateString, nowMs);
  const value = toNumber(entry[type]);
  const code = NIGHTSCOUT.codeOf(value, UNIT, type);
  if (code === 'error') return 'device-error';
  const [low, high] = NIGHTSCOUT.range[UNIT];
  const readings = toReadings(GLUCOSE, [code ? (code === 'below-range' ? low : high) : value], UNIT, time);
  const side = code ?? statedSide(entry);
  if (side === undefined || typeof readings === 'string') return readings;
  return readings.map((one) => ({ ...one, comparator: side === 'below-range' ? '<' : '>' }));
}

/** Some apps send the sensor's limit itself. Loop then says so, and xDrip+ shows its maximum of 400 as HIGH. */
function statedSide({ condition, device, sgv }: JsonObject): DeviceCode | undefined {
  if (condition === 'belowRange') return 'below-range';
  const isMaximum = toNumber(sgv) === NIGHTSCOUT.range[UNIT][1] && /^xDrip/i.test(textOf(device) ?? '');
  return condition === 'aboveRange' || isMaximum ? 'above-range' : undefined;
}
