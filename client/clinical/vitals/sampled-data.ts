import { decimalOf } from '../datatypes/decimal.ts';
import { isObject, objectsOf, textOf } from '../resource.ts';
import { UCUM, type VitalSign } from '../codes/vital-sign-codes.ts';

/** FHIR R5's `SampledData.offsets`, as an R4 cross-version extension. */
export const OFFSETS = 'http://hl7.org/fhir/5.0/StructureDefinition/extension-SampledData.offsets';
/** Maximum grid slots per reading. Above this, listing each reading's offset takes less space. */
const SLOTS_PER_READING_MAX = 8;
const SLOTS_FREE = 64;
/** FHIR's limit for a string. */
const CHARACTERS_MAX = 1024 * 1024;
const GAP = 'E';

/** One-dimensional FHIR R4 SampledData. Nothing is resampled, so times and values round-trip exactly. */
export interface SampledData {
  readonly extension?: readonly { readonly url: string; readonly valueCode: string }[];
  readonly origin: { value: 0; unit: string; system: string; code: string };
  /** Milliseconds between samples, or the median interval if there are offsets. */
  readonly period: number;
  readonly dimensions: 1;
  readonly data: string;
}

/**
 * Encodes the samples of one vital sign. Evenly spaced samples are put on a grid, with `E` for gaps;
 * otherwise each has its offset in milliseconds from the first.
 *
 * @param timesMs non-decreasing, with one time per value
 */
export function encodeSamples(
  sign: VitalSign,
  timesMs: readonly number[],
  values: readonly number[],
): SampledData {
  const [first = 0] = timesMs;
  const steps = timesMs.slice(1).map((time, i) => time - (timesMs[i] ?? 0));
  const period = steps.reduce(greatestCommonDivisor, 0);
  const slots = period === 0 ? 1 : ((timesMs.at(-1) ?? 0) - first) / period + 1;
  const origin = { value: 0, unit: sign.unit, system: UCUM, code: sign.ucum } as const;
  const hasTwoAtOnce = steps.includes(0);
  if (!hasTwoAtOnce && slots <= values.length * SLOTS_PER_READING_MAX + SLOTS_FREE) {
    const data: (number | string)[] = Array.from({ length: slots }, () => GAP);
    for (const [i, time] of timesMs.entries())
      data[period === 0 ? 0 : (time - first) / period] = values[i] ?? GAP;
    const text = data.join(' ');
    if (text.length <= CHARACTERS_MAX)
      return { origin, period: period === 0 ? 1000 : period, dimensions: 1, data: text };
  }
  const median = steps.toSorted((a, b) => a - b)[Math.floor(steps.length / 2)] ?? 0;
  return {
    extension: [{ url: OFFSETS, valueCode: timesMs.map((time) => time - first).join(' ') }],
    origin,
    period: Math.max(1, median),
    dimensions: 1,
    data: values.join(' '),
  };
}

/** Maximum samples read: about a month at one every two seconds. */
const SAMPLES_MAX = 1_000_000;

export interface TimedSample {
  readonly timeMs: number;
  readonly value: number;
  /** Set if the value is the sensor's limit, and the true value lies below or above it. */
  readonly bound?: '<' | '>';
}

/**
 * Decodes one-dimensional R4 SampledData from any source, in the unit of its origin. `L` and `U` become the
 * stated lower and upper limit, marked as bounds. Errors, and `L` or `U` without a stated limit, become gaps.
 *
 * @returns nothing if the data has more dimensions, no period, or more than a million samples
 */
export function decodeSamples(startMs: number, sampled: unknown): TimedSample[] {
  if (!isObject(sampled) || sampled['dimensions'] !== 1) return [];
  const period = decimalOf(sampled['period']);
  const data = textOf(sampled['data']);
  if (period === undefined || !(period > 0) || data === undefined) return [];
  const parts = data.trim().split(/\s+/, SAMPLES_MAX + 1);
  if (parts.length > SAMPLES_MAX) return [];
  const factor = decimalOf(sampled['factor']) ?? 1;
  const origin = isObject(sampled['origin']) ? (decimalOf(sampled['origin']['value']) ?? 0) : 0;
  // In binary arithmetic, 383 times 0.1 exceeds 38.3.
  const scale = (value: number): number =>
    factor === 1 && origin === 0 ? origin + value : Number((origin + value * factor).toPrecision(15));
  const offsets = offsetsOf(sampled);
  const limits = {
    L: ['<', decimalOf(sampled['lowerLimit'])],
    U: ['>', decimalOf(sampled['upperLimit'])],
  } as const;
  return parts.flatMap((text, i): TimedSample[] => {
    const timeMs = startMs + (offsets?.[i] ?? i * period);
    if (!Number.isFinite(timeMs)) return [];
    if (text === 'L' || text === 'U') {
      const [bound, limit] = limits[text];
      return limit === undefined ? [] : [{ timeMs, value: limit, bound }];
    }
    const value = text === '' ? Number.NaN : Number(text);
    return Number.isFinite(value) ? [{ timeMs, value: scale(value) }] : [];
  });
}

/** Whether `decodeSamples` leaves a gap for a sample that is beyond this end of the sensor's range. */
export const hasUnstatedLimit = (sampled: unknown, side: 'low' | 'high'): boolean =>
  isObject(sampled) &&
  decimalOf(sampled[side === 'low' ? 'lowerLimit' : 'upperLimit']) === undefined &&
  (side === 'low' ? /\bL\b/ : /\bU\b/).test(textOf(sampled['data']) ?? '');

/** Whether `decodeSamples` leaves out a sample that is neither a number nor one of FHIR's letters, such as `37,5`. */
export const hasUnreadableSample = (sampled: unknown): boolean =>
  isObject(sampled) &&
  (textOf(sampled['data']) ?? '')
    .split(/\s+/, SAMPLES_MAX)
    .some((text) => !Number.isFinite(Number(text)) && !/^[ELU]$/.test(text));

function offsetsOf(sampled: Readonly<Record<string, unknown>>): number[] | undefined {
  const found = objectsOf(sampled['extension']).find(({ url }) => url === OFFSETS);
  return textOf(found?.['valueCode'])?.trim().split(/\s+/, SAMPLES_MAX).map(Number);
}

function greatestCommonDivisor(a: number, b: number): number {
  let [x, y] = [a, b];
  while (y !== 0) [x, y] = [y, x % y];
  return x;
}
