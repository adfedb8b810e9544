import { DAY_MS, MINUTE_MS } from '#base';
import {
  BLOOD_PRESSURE_PANEL,
  comparableValue,
  convertUnit,
  DIASTOLIC,
  GLUCOSE,
  plausibleRange,
  SYSTOLIC,
  ucumOf,
  vitalSignOf,
  type VitalSign,
} from '#client/clinical';
import { z } from 'zod';
import { GatewayError } from '../gateway-error.ts';

export const DEVICE_MESSAGE_BYTES_MAX = 256 * 1024;
export const MESSAGE_READINGS_MAX = 1_000;
/** No physiological measurement exceeds this. */
const VALUE_MAX = 1e9;
/** Device times run from 1970 to 9999. A wrong clock is only flagged, but the value must be a valid time. */
const TIME_MS_MAX = 253_402_300_799_999;
/** How far a device's clock may be ahead of the gateway's, and how old its buffered readings may be. */
export const READING_AHEAD_MS_MAX = 5 * MINUTE_MS;
export const READING_BEHIND_MS_MAX = 31 * DAY_MS;

/** Glucose in blood as mass per volume. It is converted, and stored under the code of `GLUCOSE`. */
const GLUCOSE_BY_MASS = '2339-0';
/**
 * Maximum glucose accepted without a unit, in mmol/L. No meter or sensor reads above 33.3 mmol/L (600 mg/dL),
 * so a larger number is probably a low value in mg/dL.
 */
const GLUCOSE_WITHOUT_UNIT_MAX = 33.4;

/** With a range flag, the value is the sensor's limit and the true value lies beyond it. */
export const READING_FLAGS = ['clock', 'implausible', 'below-range', 'above-range'] as const;
export type ReadingFlag = (typeof READING_FLAGS)[number];

/** A reading as its source sent it. */
export interface DeviceReading {
  /** The source's counter. It increases with every reading, regardless of the source's clock. 0 for an app. */
  readonly n: number;
  /** When it was measured, by the source's clock, Unix milliseconds. */
  readonly timeMs: number;
  /** LOINC. */
  readonly code: string;
  /** One value, or systolic and diastolic. In the unit of the code. */
  readonly values: readonly number[];
}

/** An accepted reading, with the gateway's flags. */
export interface FlaggedReading extends DeviceReading {
  /** The claimed time of a reading whose clock is wrong; `timeMs` is then the time of arrival. */
  readonly claimedMs: number | null;
  readonly flags: readonly ReadingFlag[];
}

const value = z.number().min(-VALUE_MAX).max(VALUE_MAX);
const readingSchema = z
  .strictObject({
    n: z.number().int().min(1).max(Number.MAX_SAFE_INTEGER),
    timeMs: z.number().int().min(0).max(TIME_MS_MAX),
    code: z.string().min(1).max(32),
    unit: z.string().max(32).optional(),
    value: value.optional(),
    values: z.array(value).min(1).max(2).optional(),
  })
  .refine((reading) => (reading.value === undefined) !== (reading.values === undefined));
const messageSchema = z.strictObject({
  readings: z.array(readingSchema).min(1),
  patient: z.string().max(128).optional(),
});

/** The measured quantities behind a code, in the order of a reading's values; undefined when it is not known. */
export function vitalSignsForCode(code: string): readonly VitalSign[] | undefined {
  if (code === BLOOD_PRESSURE_PANEL.code) return [SYSTOLIC, DIASTOLIC];
  const sign = vitalSignOf(code);
  return sign === undefined ? undefined : [sign];
}

/**
 * Parses a message `{"readings": [{n, timeMs, code, value | values, unit?}], "patient"?}`. A device can
 * include its patient's id, so that a band on the wrong person's wrist is detected.
 * @param patient the hex id of the patient whose lane receives the message
 * @throws GatewayError `message-too-large`, `message-malformed`, `other-patient`, `code-unknown`,
 * `unit-mismatch`, `out-of-order`
 */
export function decodeDeviceMessage(bytes: Uint8Array, patient: string): DeviceReading[] {
  if (bytes.length > DEVICE_MESSAGE_BYTES_MAX)
    throw new GatewayError('message-too-large', { bytesMax: DEVICE_MESSAGE_BYTES_MAX });
  const parsed = messageSchema.safeParse(parseMessageJson(bytes));
  if (!parsed.success)
    throw new GatewayError('message-malformed', { field: parsed.error.issues[0]?.path.join('.') ?? '' });
  const { readings, patient: named } = parsed.data;
  if (named !== undefined && named !== patient) throw new GatewayError('other-patient');
  if (readings.length > MESSAGE_READINGS_MAX)
    throw new GatewayError('message-too-large', { readingsMax: MESSAGE_READINGS_MAX });
  let before = 0;
  return readings.map(({ n, timeMs, value: single, values, ...sent }, index) => {
    const isByMass = sent.code === GLUCOSE_BY_MASS;
    const [code, unit] = isByMass ? [GLUCOSE.code, sent.unit ?? 'mg/dL'] : [sent.code, sent.unit];
    const signs = vitalSignsForCode(code);
    if (signs === undefined) throw new GatewayError('code-unknown', { index });
    const given = values ?? (single === undefined ? [] : [single]);
    if (given.length !== signs.length) throw new GatewayError('message-malformed', { index });
    const converted = given.map((one, i) => inOwnUnit(one, unit, signs[i]));
    if (n <= before) throw new GatewayError('out-of-order', { index, n });
    before = n;
    const needsUnit =
      code === GLUCOSE.code && unit === undefined && given.some((one) => one > GLUCOSE_WITHOUT_UNIT_MAX);
    if (needsUnit || !converted.every((one) => one !== undefined))
      throw new GatewayError('unit-mismatch', { index, expected: signs[0]?.ucum ?? '' });
    return { n, timeMs, code, values: converted };
  });
}

/**
 * Converts a value to its code's unit, with the same table as imports use. Undefined if the unit measures
 * another quantity.
 */
const inOwnUnit = (
  value: number,
  unit: string | undefined,
  sign: VitalSign | undefined,
): number | undefined =>
  unit === undefined || sign === undefined ? value : convertUnit(value, ucumOf(unit), sign.ucum);

/** @throws GatewayError `message-malformed` */
export function parseMessageJson(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch (cause) {
    throw new GatewayError('message-malformed', { field: 'json' }, { cause });
  }
}

/** A value outside what is usual for an adult at rest. */
export interface AbnormalValue {
  /** LOINC. */
  readonly sign: string;
  readonly side: 'low' | 'high';
  readonly value: number;
}

/** The abnormal values of a reading, for a doctor's list. Implausible readings have none. */
export function abnormalValues({
  code,
  values,
  flags,
}: Pick<FlaggedReading, 'code' | 'values' | 'flags'>): AbnormalValue[] {
  if (flags.includes('implausible')) return [];
  const signs = vitalSignsForCode(code) ?? [];
  return values.flatMap((value, i): AbnormalValue[] => {
    const sign = signs[i];
    if (sign === undefined) return [];
    const [low, high] = sign.usual;
    const isLow = comparableValue(sign, value) < comparableValue(sign, low);
    const isHigh = comparableValue(sign, value) > comparableValue(sign, high);
    return isLow || isHigh ? [{ sign: sign.code, side: isLow ? 'low' : 'high', value }] : [];
  });
}

/** Whether a reading's value at `index` is plausible. A diastolic pressure is judged with the systolic before it. */
export function isWithinSensorLimits(values: readonly number[], index: number, sign: VitalSign): boolean {
  const [low, high] = plausibleRange(sign, values[index - 1]);
  const value = values[index] ?? Number.NaN;
  return value >= low && value <= high;
}

/** Whether the systolic pressure is less than or equal to the diastolic. */
export const isCrossed = ([first = 0, second]: readonly number[]): boolean =>
  second !== undefined && first <= second;

/** Whether a source with a correct clock can send a reading of this time now. */
export const isTimely = (timeMs: number, nowMs: number): boolean =>
  timeMs <= nowMs + READING_AHEAD_MS_MAX && timeMs >= nowMs - READING_BEHIND_MS_MAX;

/**
 * Flags an implausible reading without dropping it. A reading with a wrong clock is filed under its arrival
 * time.
 */
export function flagReading(reading: DeviceReading, nowMs: number): FlaggedReading {
  const { timeMs, code, values } = reading;
  const clockIsWrong = !isTimely(timeMs, nowMs);
  const signs = vitalSignsForCode(code) ?? [];
  const outside = signs.some((sign, i) => !isWithinSensorLimits(values, i, sign));
  return {
    ...reading,
    timeMs: clockIsWrong ? nowMs : timeMs,
    claimedMs: clockIsWrong ? timeMs : null,
    flags: [
      ...(clockIsWrong ? (['clock'] as const) : []),
      ...(outside || isCrossed(values) ? (['implausible'] as const) : []),
    ],
  };
}
