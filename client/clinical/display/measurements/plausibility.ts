import { categoryOf } from '../../category.ts';
import type { Measurement } from '../../measurement/interpret.ts';
import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { DIASTOLIC, SYSTOLIC, type VitalSign } from '../../vitals/vital-sign-codes.ts';

/** System of the tags that a gateway puts on what it seals: `segment`, `day`, and the flags of the readings. */
export const READING_TAG = 'urn:phr-mesh:reading';

/** What a gateway did not believe of a reading: `implausible`, `clock`. */
export const gatewayQualityFlags = (resource: JsonObject): string[] =>
  objectsOf(at(resource, 'meta', 'tag'))
    .filter(({ system }) => system === READING_TAG)
    .flatMap(({ code }) => textOf(code) ?? [])
    .filter((code) => code !== 'segment' && code !== 'day');

/** Whether a sensor can plausibly report it. `margin` widens the limits by a factor. */
const isWithinLimits = (value: number, { plausible: [low, high] }: VitalSign, margin = 1): boolean =>
  value >= low / margin && value <= high * margin;

/** Without a known source, only what looks like a slip of the unit or the decimal point is doubted. */
const UNKNOWN_SOURCE_MARGIN = 1.5;

/** Whether a laboratory or a clinician stands behind an Observation. */
const isFromProfessional = (observation: JsonObject): boolean =>
  categoryOf(observation) === 'laboratory' ||
  observation['encounter'] !== undefined ||
  [observation, ...objectsOf(observation['component'])].some(
    (part) => part['interpretation'] !== undefined,
  ) ||
  objectsOf(observation['performer']).some(({ type, reference }) =>
    /\b(Practitioner|Organization|CareTeam)/.test(textOf(type ?? reference) ?? ''),
  );

/** Whether a value of this Observation is believed. Limits made for sensors never overrule a laboratory or a clinician. */
export function isPlausible(value: number, sign: VitalSign | undefined, observation: JsonObject): boolean {
  if (sign === undefined || !Number.isFinite(value) || isWithinLimits(value, sign)) return true;
  if (observation['valueSampledData'] !== undefined) return false;
  if (isFromProfessional(observation)) return true;
  return observation['device'] === undefined && isWithinLimits(value, sign, UNKNOWN_SOURCE_MARGIN);
}

/** The single values that lie beyond what a sensor reports, and those that are not believed. */
export function doubtedMeasurements(
  measurements: readonly Measurement[],
  observation: JsonObject,
): Record<'extreme' | 'implausible', readonly Measurement[]> {
  const signs = measurements.flatMap((one) => {
    const [sign, number] = [one.test?.sign, one.reported && one.numbers[0]];
    return sign && number ? { one, sign, value: number.value } : [];
  });
  const beyond = signs.filter(({ value, sign }) => !isWithinLimits(value, sign));
  const extreme = beyond.map(({ one }) => one);
  if (gatewayQualityFlags(observation).includes('implausible')) {
    // A gateway doubts a whole reading. Of a pressure in the right order, it means only the part that is beyond the limits.
    const [upper, lower] = [SYSTOLIC, DIASTOLIC].map((sign) => signs.find((one) => one.sign === sign)?.value);
    const isPartly = extreme.length > 0 && (upper ?? 0) > (lower ?? Infinity);
    return { extreme, implausible: isPartly ? extreme : measurements };
  }
  const doubted = beyond.filter(({ value, sign }) => !isPlausible(value, sign, observation));
  return { extreme, implausible: doubted.map(({ one }) => one) };
}
