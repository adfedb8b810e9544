import { at, objectsOf, textOf, type JsonObject } from '../../resource.ts';
import { convertUnit, ucumOf } from '../../vitals/units.ts';
import type { VitalSign } from '../../vitals/vital-sign-codes.ts';
import { vitalSignOfPart } from './flags.ts';
import { decimalOf } from '../datatypes/decimal.ts';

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
    const sign = vitalSignOfPart(part);
    const quantity = part['valueQuantity'];
    const value = decimalOf(at(quantity, 'value'));
    const unit = textOf(at(quantity, 'code')) ?? textOf(at(quantity, 'unit'));
    if (sign === undefined || value === undefined || unit === undefined) return false;
    const converted = convertUnit(value, ucumOf(unit), sign.ucum);
    return converted !== undefined && !isPlausible(converted, sign);
  });
}
