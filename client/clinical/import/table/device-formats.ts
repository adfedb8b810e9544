import {
  GLUCOSE,
  OXYGEN_SATURATION,
  STEPS,
  TEMPERATURE,
  type VitalSign,
} from '../../vitals/vital-sign-codes.ts';

/** What a device means by a number that is not a reading. */
export type DeviceCode = 'below-range' | 'above-range' | 'error';

/** A table that a device or an app writes, where its headings alone do not say everything. */
export interface DeviceTableFormat {
  readonly name: string;
  /** Headings that it has, among others. */
  readonly headings: readonly string[];
  /** In the name of the file, where the headings could be of another measure as well. */
  readonly file?: RegExp;
  /** What its column of values holds, where no other column says it. */
  readonly value?: VitalSign;
  /** What other columns hold, where their headings do not say it. */
  readonly columns?: Readonly<Record<string, VitalSign>>;
  /** A heading that names a vital sign but holds something else. */
  readonly qualified?: { readonly sign: VitalSign; readonly qualifier: string };
  /** Units of columns that name none: each of the measures that have it. */
  readonly units?: readonly string[];
  /** Its times are of this zone, whatever a column says of the zone of the place. */
  readonly zone?: string;
  /** Rows that are readings, by their event; others are settings and alarms. */
  readonly events?: { readonly heading: string; readonly readings: readonly string[] };
  /** Its rows are sums of a day: one of each device, and one of all together, which has this cell. */
  readonly days?: { readonly heading: string; readonly all: string };
  /** The documented range of its glucose sensor, by unit. */
  readonly range?: Readonly<Record<string, readonly [number, number]>>;
  readonly codeOf?: (value: number, unit: string, heading: string) => DeviceCode | undefined;
}

const DEXCOM_RANGE = { 'mg/dL': [40, 400], 'mmol/L': [2.2, 22.2] } as const;

/** Nightscout passes on what a Dexcom receiver writes: its errors as 0 to 12, LOW as 39 and HIGH as 401. */
const NIGHTSCOUT = {
  name: 'Nightscout',
  range: DEXCOM_RANGE,
  codeOf(value: number, unit: string, heading: string): DeviceCode | undefined {
    if (heading !== 'sgv' || unit !== 'mg/dL') return undefined;
    if (value <= 12) return 'error';
    return value === 39 ? 'below-range' : value === 401 ? 'above-range' : undefined;
  },
};

/** Glooko gathers sensors with different ranges, so its codes have no known bound. */
const GLOOKO = {
  name: 'Glooko',
  codeOf(value: number, unit: string): DeviceCode | undefined {
    const [below, above] = unit === 'mg/dL' ? [1, 2001] : [0.1, 111.1];
    return value === below ? 'below-range' : value === above ? 'above-range' : undefined;
  },
};

const FITBIT_OXYGEN = {
  name: 'Fitbit',
  codeOf: (value: number): DeviceCode | undefined => (value === 50 ? 'error' : undefined),
};

/** The first row that fits is taken. To teach the import a device whose headings leave something open, add a row. */
export const DEVICE_TABLE_FORMATS: readonly DeviceTableFormat[] = [
  {
    name: 'Samsung Health',
    headings: ['start time', 'time offset', 'count'],
    file: /step_count/,
    columns: { count: STEPS },
    zone: 'UTC',
  },
  {
    name: 'Samsung Health',
    headings: ['start time', 'time offset', 'datauuid'],
    units: ['kg', 'cm', 'Cel', 'mmol/L'],
    zone: 'UTC',
  },
  {
    name: 'Samsung Health',
    headings: ['count', 'source type', 'day time'],
    columns: { count: STEPS },
    days: { heading: 'source type', all: '-2' },
  },
  {
    name: 'Samsung Health',
    headings: ['step count', 'day time'],
    days: { heading: 'deviceuuid', all: 'VfS0qUERdZ' },
  },
  { name: 'Garmin', headings: ['actual', 'goal'], file: /steps/i, columns: { actual: STEPS } },
  { name: 'Withings', headings: ['date', 'value'], file: /steps/i, value: STEPS },
  { name: 'Zepp', headings: ['time', 'weight', 'fat rate', 'body water rate'], units: ['kg', 'cm'] },
  {
    name: 'Dexcom Clarity',
    headings: ['event type', 'glucose value', 'transmitter id'],
    events: { heading: 'event type', readings: ['egv', 'calibration'] },
    range: DEXCOM_RANGE,
  },
  { name: 'Dexcom Clarity', headings: ['glukosewert', 'transmitter id'], range: DEXCOM_RANGE },
  { ...NIGHTSCOUT, headings: ['sgv', 'date string'], units: ['mg/dL'] },
  { ...NIGHTSCOUT, headings: ['sgv', 'direction'], units: ['mg/dL'] },
  { ...NIGHTSCOUT, headings: ['sgv'] },
  { ...GLOOKO, headings: ['cgm glucose value'] },
  { ...GLOOKO, headings: ['cgm glukosewert'] },
  { ...GLOOKO, headings: ['glucose value', 'manual reading'] },
  { name: 'xDrip', headings: ['day', 'time', 'udt cgms'], units: ['mg/dL'] },
  // Strips must not be too cold: no other meter says so.
  { name: 'Accu-Chek', headings: ['temperaturwarnung'], value: GLUCOSE },
  { name: 'Accu-Chek', headings: ['temperature warning'], value: GLUCOSE },
  { name: 'Contour', headings: ['meal marker'], value: GLUCOSE },
  // Its archive has the times of pulse and steps in UTC.
  { name: 'Fitbit', headings: ['date time', 'bpm', 'confidence'], zone: 'UTC' },
  {
    name: 'Fitbit',
    headings: ['date time', 'value'],
    file: /steps-\d{4}.*\.json$/,
    value: STEPS,
    zone: 'UTC',
  },
  { ...FITBIT_OXYGEN, headings: ['timestamp', 'value'], file: /minute.spo2/i, value: OXYGEN_SATURATION },
  { ...FITBIT_OXYGEN, headings: ['timestamp', 'oxygen saturation'], file: /oxygen_saturation/ },
  {
    name: 'Fitbit',
    headings: ['timestamp', 'temperature', 'data source'],
    file: /(?<!core_)body_temperature/,
    qualified: { sign: TEMPERATURE, qualifier: 'skin' },
  },
];
