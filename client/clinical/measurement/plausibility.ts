import { categoryOf } from '../category.ts';
import type { Measurement } from './interpret.ts';
import { at, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../codes/vital-sign-codes.ts';

/**
 * The system of the tags that a gateway adds to its records: `segment`, `day`, and the readings' quality
 * flags.
 */
export const READING_TAG = 'urn:phr-mesh:reading';

/** The quality flags that a gateway set on a reading: `implausible` or `clock`. */
export const gatewayQualityFlags = (resource: JsonObject): string[] =>
  objectsOf(at(resource, 'meta', 'tag'))
    .filter(({ system }) => system === READING_TAG)
    .flatMap(({ code }) => textOf(code) ?? [])
    .filter((code) => code !== 'segment' && code !== 'day');

/** Whether a value is within a sensor's plausible range. `margin` widens the limits by a factor. */
const isWithinLimits = (value: number, { plausible: [low, high] }: VitalSign, margin = 1): boolean =>
  value >= low / margin && value <= high * margin;

/**
 * The factor by which the limits are widened for values from an unknown source, so that only a likely error
 * in the unit or decimal point is flagged.
 */
const UNKNOWN_SOURCE_MARGIN = 1.5;

/** Whether an Observation comes from a laboratory or a clinician. */
const isFromProfessional = (observation: JsonObject): boolean =>
  categoryOf(observation) === 'laboratory' ||
  observation['encounter'] !== undefined ||
  [observation, ...objectsOf(observation['component'])].some(
    (part) => part['interpretation'] !== undefined,
  ) ||
  objectsOf(observation['performer']).some(({ type, reference }) =>
    /\b(Practitioner|Organization|CareTeam)/.test(textOf(type ?? reference) ?? ''),
  );

/**
 * Whether a value of this Observation is plausible. Limits meant for sensors never overrule a laboratory or a
 * clinician.
 */
export function isPlausible(value: number, sign: VitalSign | undefined, observation: JsonObject): boolean {
  if (sign === undefined || !Number.isFinite(value) || isWithinLimits(value, sign)) return true;
  if (observation['valueSampledData'] !== undefined) return false;
  if (isFromProfessional(observation)) return true;
  return observation['device'] === undefined && isWithinLimits(value, sign, UNKNOWN_SOURCE_MARGIN);
}

/** The individual values that are outside a sensor's range, and those that are implausible. */
export function doubtedMeasurements(
  measurements: readonly Measurement[],
  observation: JsonObject,
): Record<'extreme' | 'implausible', readonly Measurement[]> {
  const signs = measurements.flatMap((one) => {
    const [sign, number] = [one.test?.sign, one.reported && one.numbers[0]];
    return sign && number && one.guess === undefined ? { one, sign, value: number.value } : [];
  });
  const beyond = signs.filter(({ value, sign }) => !isWithinLimits(value, sign));
  const extreme = beyond.map(({ one }) => one);
  if (gatewayQualityFlags(observation).includes('implausible')) {
    // A gateway flags a whole reading. If systolic and diastolic are in the right order, only the component
    // that is out of range is affected.
    const [upper, lower] = [SYSTOLIC, DIASTOLIC].map((sign) => signs.find((one) => one.sign === sign)?.value);
    const isPartly = extreme.length > 0 && (upper ?? 0) > (lower ?? Infinity);
    return { extreme, implausible: isPartly ? extreme : measurements };
  }
  const doubted = beyond.filter(({ value, sign }) => !isPlausible(value, sign, observation));
  return { extreme, implausible: doubted.map(({ one }) => one) };
}
