/** The common form of the JSON that phone apps upload. The gateway and the importer both read it. */
import { isObject, type JsonObject } from '../../resource.ts';
import { convertUnit, ucumOf } from '../../codes/units.ts';
import { BLOOD_PRESSURE_PANEL, SYSTOLIC, type VitalSign } from '../../codes/vital-sign-codes.ts';
import type { RejectCode } from '../import-item.ts';
import { parseTimeCell, parseZoneName, toFhirDateTime, type FhirTime } from '../table/parse-time.ts';
import { plainText } from '../table/table-row.ts';

export interface AppUpload {
  readonly lists: readonly AppList[];
  /** Set if every time is the start of a local hour or day, as it is when the app averages over them. */
  readonly grid?: TimeGrid | undefined;
  /** Whether it has only measures such as weight, which are often entered with just a date. */
  readonly hasOnlyBodyMeasures?: boolean;
}

export type TimeGrid = 'hour' | 'day';

/** The entries of one measure. */
export interface AppList {
  readonly name: string;
  readonly entries: readonly unknown[];
  /** Undefined for an unknown measure. */
  readonly read: ((entry: JsonObject) => AppEntry) | undefined;
  /** Set if the entries look like averages over each local hour or day. */
  readonly averagedBy?: TimeGrid | undefined;
}

/** The readings in an entry, or the reason why it has none. */
export type AppEntry = readonly AppReading[] | RejectCode;

export interface AppReading {
  /** LOINC. */
  readonly code: string;
  /** One value, or systolic and diastolic, in the unit of the code. */
  readonly values: readonly number[];
  /** Set if the value is the sensor's limit, and the true value lies beyond it. */
  readonly comparator?: '<' | '>';
  /** A FHIR dateTime with its zone. */
  readonly effective: string;
}

/** No physiological measurement exceeds this. */
const VALUE_MAX = 1e9;
const TIME_LENGTH_MAX = 64;
const UNIT_LENGTH_MAX = 64;

export function readAppEntry({ read }: AppList, entry: unknown): AppEntry {
  if (read === undefined) return 'measure-unknown';
  return isObject(entry) ? read(entry) : 'bad-value';
}

/** Parses Unix time, or a time of day with its date and zone. An iPhone writes it in the user's own digits and clock. */
export function parseAppTime(value: unknown, nowMs: number): FhirTime | undefined {
  const text = typeof value === 'number' ? String(Math.round(value)) : value;
  if (typeof text !== 'string' || text.length > TIME_LENGTH_MAX) return undefined;
  const plain = plainText(text).replace('ص', 'AM').replace('م', 'PM');
  const [, local = plain, offset = ''] = /^(.+) ([+-]\d{4})$/.exec(plain) ?? [];
  const cell = parseTimeCell(local);
  if (cell === undefined || (cell.clock ?? cell.epochMs) === undefined) return undefined;
  const time = toFhirDateTime(cell, { zone: offset === '' ? undefined : parseZoneName(offset) }, nowMs);
  return 'iso' in time && Number.isFinite(Date.parse(time.iso)) ? time : undefined;
}

/** A number, also if it is quoted. NaN for anything else. */
export const toNumber = (value: unknown): number =>
  typeof value === 'number' || (typeof value === 'string' && /^\d{1,9}(?:\.\d{1,20})?$/.test(value))
    ? Number(value)
    : Number.NaN;

/** One reading for each distinct value. With `pressure`, the two values form a single reading. */
export function toReadings(
  measure: VitalSign | 'pressure',
  given: readonly unknown[],
  unit: unknown,
  time: FhirTime | undefined,
): AppEntry {
  if (time === undefined) return 'bad-time';
  if (typeof unit !== 'string' || unit.length > UNIT_LENGTH_MAX) return 'unit-unknown';
  const { ucum } = measure === 'pressure' ? SYSTOLIC : measure;
  const values: number[] = [];
  for (const value of given.map(toNumber)) {
    if (!(Math.abs(value) <= VALUE_MAX)) return 'bad-value';
    const converted = convertUnit(value, ucumOf(unit), ucum);
    if (converted === undefined) return 'unit-unknown';
    // Canonical CBOR has no negative zero.
    values.push(converted === 0 ? 0 : converted);
  }
  const effective = time.iso;
  if (measure === 'pressure') return [{ code: BLOOD_PRESSURE_PANEL.code, values, effective }];
  return [...new Set(values)].map((value) => ({ code: measure.code, values: [value], effective }));
}
