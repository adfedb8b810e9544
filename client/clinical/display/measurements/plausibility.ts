import { categoryOf } from '../../category.ts';
import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import type { VitalSign } from '../../vitals/vital-sign-codes.ts';
import { vitalSignValue } from './flags.ts';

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
export function isPlausible(value: number, sign: VitalSign, observation: JsonObject): boolean {
  if (isWithinLimits(value, sign)) return true;
  if (observation['valueSampledData'] !== undefined) return false;
  if (isFromProfessional(observation)) return true;
  return observation['device'] === undefined && isWithinLimits(value, sign, UNKNOWN_SOURCE_MARGIN);
}

/** `implausible`: not believed. `extreme-value`: beyond what a sensor reports, but believed and shown with a warning. */
export function doubtAbout(observation: JsonObject): 'implausible' | 'extreme-value' | undefined {
  if (gatewayQualityFlags(observation).includes('implausible')) return 'implausible';
  const extremes = [observation, ...objectsOf(observation['component'])]
    .flatMap((part) => vitalSignValue(part) ?? [])
    .filter(({ value, sign }) => !isWithinLimits(value, sign));
  if (extremes.length === 0) return undefined;
  return extremes.every(({ value, sign }) => isPlausible(value, sign, observation))
    ? 'extreme-value'
    : 'implausible';
}
