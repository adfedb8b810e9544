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

/** Whether a sensor or a body can have it. */
export const isPlausible = (value: number, { plausible: [low, high] }: VitalSign): boolean =>
  value >= low && value <= high;

/** A value that no living person has, by the gateway's mark or by our table. */
export function isImplausible(observation: JsonObject): boolean {
  if (gatewayQualityFlags(observation).includes('implausible')) return true;
  return [observation, ...objectsOf(observation['component'])].some((part) => {
    const known = vitalSignValue(part);
    return known !== undefined && !isPlausible(known.value, known.sign);
  });
}
