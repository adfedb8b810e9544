/**
 * Decodes the Bluetooth SIG's characteristics Blood Pressure Measurement (0x2A35), Temperature Measurement (0x2A1C) and
 * Date Time (0x2A08). Fields are little-endian, and numbers are IEEE 11073-20601 decimals. Reserved flags and trailing
 * bytes are ignored, so that a later version of a characteristic stays readable.
 */
import { DAY_MS, MINUTE_MS } from '#base';
import { convertUnit } from '../codes/units.ts';
import {
  DIASTOLIC,
  HEART_RATE,
  plausibleRange,
  SYSTOLIC,
  TEMPERATURE,
  type VitalSign,
} from '../codes/vital-sign-codes.ts';

/** The bits of a cuff's Measurement Status. */
const STATUS_BITS = [
  ['movement', 0x01],
  ['loose', 0x02],
  ['irregular', 0x04],
  ['pulse-range', 0x18],
  ['position', 0x20],
] as const;
const DATE_TIME_BYTES = 7;
const UNKNOWN_USER = 0xff;

export interface BluetoothReading {
  /** In each sign's own unit. An invalid value is left out, and a pressure has both its parts or neither. */
  readonly values: Readonly<Partial<Record<'systolic' | 'diastolic' | 'pulse' | 'temperature', number>>>;
  /** The time by the device's clock. Null if that is not set; undefined if the device has none, and so stores no readings. */
  readonly clockMs?: number | null | undefined;
  /** The number of the user whom a cuff was switched to. */
  readonly user?: number | undefined;
  readonly warnings: readonly ('invalid' | 'no-pulse' | (typeof STATUS_BITS)[number][0])[];
}

const INVALID: BluetoothReading = { values: {}, warnings: ['invalid'] };

export function decodeBloodPressure(view: DataView): BluetoothReading {
  const flags = view.byteLength === 0 ? 0 : view.getUint8(0);
  let end = 7;
  const [time, rate, user, status] = [DATE_TIME_BYTES, 2, 1, 2].map((bytes, i) =>
    flags & (2 << i) ? (end += bytes) - bytes : undefined,
  );
  if (view.byteLength < end) return INVALID;
  const numberAt = (offset: number): number => decimalOf(view.getInt16(offset, true), 12);
  const unit = flags & 1 ? 'kPa' : SYSTOLIC.ucum;
  const systolic = valueOf(SYSTOLIC, numberAt(1), unit);
  const diastolic = valueOf(DIASTOLIC, numberAt(3), unit, systolic);
  const pulse = rate === undefined ? undefined : valueOf(HEART_RATE, numberAt(rate), HEART_RATE.ucum);
  const hasPressure = systolic !== undefined && diastolic !== undefined && systolic > diastolic;
  // Some cuffs always send the pulse in the wrong byte order, so measuring again would not help.
  const lacksPulse = hasPressure && rate !== undefined && pulse === undefined;
  const bits = status === undefined ? 0 : view.getUint16(status, true);
  return {
    values: { ...(hasPressure && { systolic, diastolic }), ...(pulse !== undefined && { pulse }) },
    clockMs: time === undefined ? undefined : decodeDateTime(view, time),
    user: user === undefined || view.getUint8(user) === UNKNOWN_USER ? undefined : view.getUint8(user),
    warnings: [
      ...(hasPressure ? [] : INVALID.warnings),
      ...(lacksPulse ? (['no-pulse'] as const) : []),
      ...STATUS_BITS.flatMap(([name, mask]) => (bits & mask ? name : [])),
    ],
  };
}

export function decodeTemperature(view: DataView): BluetoothReading {
  const flags = view.byteLength === 0 ? 0 : view.getUint8(0);
  if (view.byteLength < 5 + (flags & 2 ? DATE_TIME_BYTES : 0) + (flags & 4 ? 1 : 0)) return INVALID;
  const temperature = valueOf(
    TEMPERATURE,
    decimalOf(view.getInt32(1, true), 24),
    flags & 1 ? '[degF]' : TEMPERATURE.ucum,
  );
  if (temperature === undefined) return INVALID;
  return { values: { temperature }, clockMs: flags & 2 ? decodeDateTime(view, 5) : undefined, warnings: [] };
}

/** Reads a Date Time as local time, since it has no zone. Null if it is impossible, or if a zero marks a part as unknown. */
export function decodeDateTime(view: DataView, offset = 0): number | null {
  if (view.byteLength < offset + DATE_TIME_BYTES) return null;
  const year = view.getUint16(offset, true);
  const [month = 0, day = 0, hour = 0, minute = 0, second = 0] = [2, 3, 4, 5, 6].map((i) =>
    view.getUint8(offset + i),
  );
  const date = new Date(year, month - 1, day, hour, minute, second);
  const isDay = year >= 1582 && year <= 9999 && date.getMonth() === month - 1 && date.getDate() === day;
  return isDay && hour < 24 && minute < 60 && second < 60 ? date.getTime() : null;
}

/** A signed exponent of ten above a signed mantissa. With exponent 0, the five outermost mantissas are not numbers. */
function decimalOf(word: number, mantissaBits: number): number {
  const [exponent, mantissa] = [word >> mantissaBits, (word << (32 - mantissaBits)) >> (32 - mantissaBits)];
  return exponent === 0 && Math.abs(mantissa) >= 2 ** (mantissaBits - 1) - 2
    ? Number.NaN
    : Number(`${mantissa}e${exponent}`);
}

/** The value in the sign's own unit and precision; undefined if it is not plausible. */
function valueOf(sign: VitalSign, sent: number, unit: string, systolic?: number): number | undefined {
  const steps = 1 / (sign.step ?? 1);
  const value = Math.round((convertUnit(sent, unit, sign.ucum) ?? Number.NaN) * steps) / steps;
  const [low, high] = plausibleRange(sign, systolic);
  return value >= low && value <= high ? value : undefined;
}

/** A device sends its stored readings at once, and a measurement takes longer than this. */
const QUIET_MS = 10_000;
/** Tolerance for a clock that was set by hand, and the age up to which a reading counts as just taken. */
const RECENT_MS = 2 * MINUTE_MS;
/** The further error that a clock may have if it cannot be read. A person must confirm such a reading. */
const DRIFT_MS = 5 * MINUTE_MS;
/** An older time more likely comes from a clock that was never set. */
const AGE_MS_MAX = 365 * DAY_MS;

export interface Reception {
  /** When the person asked for a reading. */
  readonly askedMs: number;
  readonly receivedMs: number;
  /** When the device sent its previous reading, or else when it was connected. */
  readonly previousMs: number;
  /** How far the device's clock is behind ours, if it can be read. */
  readonly behindMs?: number | undefined;
}

export interface TimedReading extends BluetoothReading {
  /** Undefined if the device's clock cannot be believed. */
  readonly timeMs?: number | undefined;
  /** Only a `live` reading was surely taken on request. A `recent` or `stored` one may be somebody else's. */
  readonly age: 'live' | 'recent' | 'stored';
  /**
   * Set if only a clock that cannot be checked speaks against a live reading. This is its time if a person
   * confirms that it was just taken.
   */
  readonly arrivalMs?: number | undefined;
}

/** Decides when a reading was taken. */
export function timeReading(
  reading: BluetoothReading,
  { askedMs, receivedMs, previousMs, behindMs }: Reception,
): TimedReading {
  const { clockMs } = reading;
  const isAfterPause = receivedMs - previousMs >= QUIET_MS;
  if (clockMs === undefined) return { ...reading, timeMs: receivedMs, age: isAfterPause ? 'live' : 'recent' };
  const timeMs = (clockMs ?? Number.NaN) + (behindMs ?? 0);
  const isUnchecked = behindMs === undefined;
  const marginMs = RECENT_MS + (isUnchecked ? DRIFT_MS : 0);
  const isBelieved = timeMs <= receivedMs + marginMs && timeMs >= receivedMs - AGE_MS_MAX;
  const timed = { ...reading, ...(isBelieved && { timeMs: Math.min(timeMs, receivedMs) }) };
  const isLive = isUnchecked
    ? isAfterPause && Math.abs(timeMs - receivedMs) <= RECENT_MS
    : timeMs >= askedMs && timeMs <= receivedMs + QUIET_MS;
  if (isLive) return { ...timed, age: 'live' };
  const isRecent = isBelieved && timeMs >= askedMs - marginMs;
  return {
    ...timed,
    age: isRecent ? 'recent' : 'stored',
    ...(isUnchecked && (isRecent || isAfterPause) && { arrivalMs: receivedMs }),
  };
}
