import {
  GLUCOSE,
  OXYGEN_SATURATION,
  STEPS,
  TEMPERATURE,
  type VitalSign,
} from '../../codes/vital-sign-codes.ts';

/** The meaning of a number that a device writes in place of a reading. */
export type DeviceCode = 'below-range' | 'above-range' | 'error';

/** Describes the table format of a device or app whose headings alone are ambiguous. */
export interface DeviceTableFormat {
  /** Headings that must be present. */
  readonly headings: readonly string[];
  /** A pattern for the file name, needed if the headings could also belong to another measure. */
  readonly file?: RegExp;
  /** The vital sign in its value column, if no other column names it. */
  readonly value?: VitalSign;
  /** The vital signs in columns whose headings do not name them. */
  readonly columns?: Readonly<Record<string, VitalSign>>;
  /** A heading that names a vital sign but holds something else. */
  readonly qualified?: { readonly sign: VitalSign; readonly qualifier: string };
  /** Default units for columns that have none. Each applies to the measures that can have it. */
  readonly units?: readonly string[];
  /** The time zone of its timestamps, even if a column gives the local zone. */
  readonly zone?: string;
  /** The event types that mark a row as a reading; other rows are settings and alarms. */
  readonly events?: { readonly heading: string; readonly readings: readonly string[] };
  /** Set if the rows are daily totals: one per device, plus a combined total that is marked by this cell. */
  readonly days?: { readonly heading: string; readonly all: string };
  /** The documented range of its glucose sensor, by unit. */
  readonly range?: Readonly<Record<string, readonly [number, number]>>;
  readonly codeOf?: (value: number, unit: string, heading: string) => DeviceCode | undefined;
}

const DEXCOM_RANGE = { 'mg/dL': [40, 400], 'mmol/L': [2.2, 22.2] } as const;

/**
 * Nightscout passes on a Dexcom receiver's codes: 0 to 12 for errors, 39 for LOW and 401 for HIGH. xDrip+ adds
 * 38 for a value that is too low to calculate, and shows everything below 40 as LOW (`BgReading.java`).
 */
export const NIGHTSCOUT = {
  range: DEXCOM_RANGE,
  codeOf(value: number, unit: string, heading: string): DeviceCode | undefined {
    if (heading !== 'sgv' || unit !== 'mg/dL') return undefined;
    if (value <= 12) return 'error';
    return value < DEXCOM_RANGE[unit][0] ? 'below-range' : value === 401 ? 'above-range' : undefined;
  },
};

/** xDrip+'s own export has the same codes, and its maximum of 400 means HIGH. */
const XDRIP = {
  ...NIGHTSCOUT,
  codeOf(value: number, unit: string, heading: string): DeviceCode | undefined {
    if (heading !== 'udt cgms') return undefined;
    return value === DEXCOM_RANGE['mg/dL'][1] ? 'above-range' : NIGHTSCOUT.codeOf(value, unit, 'sgv');
  },
};

/** Glooko aggregates sensors with different ranges, so the bound behind its out-of-range codes is unknown. */
const GLOOKO = {
  codeOf(value: number, unit: string): DeviceCode | undefined {
    const [below, above] = unit === 'mg/dL' ? [1, 2001] : [0.1, 111.1];
    return value === below ? 'below-range' : value === above ? 'above-range' : undefined;
  },
};

const fitbitCode = (value: number): DeviceCode | undefined => (value === 50 ? 'error' : undefined);

/**
 * The known device formats. The first match is used. To support a device with ambiguous headings, add an
 * entry.
 */
export const DEVICE_TABLE_FORMATS: readonly DeviceTableFormat[] = [
  // Samsung Health
  {
    headings: ['start time', 'time offset', 'count'],
    file: /step_count/,
    columns: { count: STEPS },
    zone: 'UTC',
  },
  { headings: ['start time', 'time offset', 'datauuid'], units: ['kg', 'cm', 'Cel', 'mmol/L'], zone: 'UTC' },
  {
    headings: ['count', 'source type', 'day time'],
    columns: { count: STEPS },
    days: { heading: 'source type', all: '-2' },
  },
  { headings: ['step count', 'day time'], days: { heading: 'deviceuuid', all: 'VfS0qUERdZ' } },
  // Garmin
  { headings: ['actual', 'goal'], file: /steps/i, columns: { actual: STEPS } },
  // Withings
  { headings: ['date', 'value'], file: /steps/i, value: STEPS },
  // Zepp
  { headings: ['time', 'weight', 'fat rate', 'body water rate'], units: ['kg', 'cm'] },
  // Dexcom Clarity
  {
    headings: ['event type', 'glucose value', 'transmitter id'],
    events: { heading: 'event type', readings: ['egv', 'calibration'] },
    range: DEXCOM_RANGE,
  },
  { headings: ['glukosewert', 'transmitter id'], range: DEXCOM_RANGE },
  { ...NIGHTSCOUT, headings: ['sgv', 'date string'], units: ['mg/dL'] },
  { ...NIGHTSCOUT, headings: ['sgv', 'direction'], units: ['mg/dL'] },
  { ...NIGHTSCOUT, headings: ['sgv'] },
  { ...GLOOKO, headings: ['cgm glucose value'] },
  { ...GLOOKO, headings: ['cgm glukosewert'] },
  { ...GLOOKO, headings: ['glucose value', 'manual reading'] },
  { ...XDRIP, headings: ['day', 'time', 'udt cgms'], units: ['mg/dL'] },
  // Only Accu-Chek has a column that warns about strip temperature.
  { headings: ['temperaturwarnung'], value: GLUCOSE },
  { headings: ['temperature warning'], value: GLUCOSE },
  // Contour
  { headings: ['meal marker'], value: GLUCOSE },
  // Fitbit's archive uses UTC for pulse and step times.
  { headings: ['date time', 'bpm', 'confidence'], zone: 'UTC' },
  { headings: ['date time', 'value'], file: /steps-\d{4}.*\.json$/, value: STEPS, zone: 'UTC' },
  { codeOf: fitbitCode, headings: ['timestamp', 'value'], file: /minute.spo2/i, value: OXYGEN_SATURATION },
  { codeOf: fitbitCode, headings: ['timestamp', 'oxygen saturation'], file: /oxygen_saturation/ },
  {
    headings: ['timestamp', 'temperature', 'data source'],
    file: /(?<!core_)body_temperature/,
    qualified: { sign: TEMPERATURE, qualifier: 'skin' },
  },
];
