/**
 * `flagsOf`, kept for programs written against the first release. It does not share the rules in
 * display/measurements/flags.ts, because those give different answers (for example, when there are several reference
 * ranges) and continue to evolve.
 */
import { decimalOf } from '../datatypes/decimal.ts';
import { at, codingsOf, isObject, objectsOf, textOf, type JsonObject } from '../resource.ts';
import { convertUnit, measuredSignOf, ucumOf } from '../codes/units.ts';
import { LOINC, UCUM } from '../codes/vital-sign-codes.ts';

type Flag = 'abnormal' | 'high' | 'low';

/** v3-ObservationInterpretation codes for abnormal results. Any other code, such as N, yields no flag. */
const INTERPRETATION: Readonly<Record<string, readonly Flag[]>> = {
  A: ['abnormal'],
  AA: ['abnormal'],
  H: ['abnormal', 'high'],
  HH: ['abnormal', 'high'],
  HU: ['abnormal', 'high'],
  L: ['abnormal', 'low'],
  LL: ['abnormal', 'low'],
  LU: ['abnormal', 'low'],
};

function byRange(value: number, low: number | undefined, high: number | undefined): readonly Flag[] {
  if (low !== undefined && value < low) return ['abnormal', 'low'];
  if (high !== undefined && value > high) return ['abnormal', 'high'];
  return [];
}

/** The laboratory's reference range, if there is exactly one. A bound in another unit is ignored. */
function ownRange(part: JsonObject): readonly [number | undefined, number | undefined] | undefined {
  const ranges = objectsOf(part['referenceRange']);
  const [range] = ranges;
  if (ranges.length !== 1 || !range) return undefined;
  const unit = textOf(at(part, 'valueQuantity', 'code'));
  const bound = (side: 'low' | 'high'): number | undefined => {
    const code = textOf(at(range, side, 'code'));
    return code === undefined || code === unit ? decimalOf(at(range, side, 'value')) : undefined;
  };
  return [bound('low'), bound('high')];
}

function flagsOfPart(part: JsonObject): readonly Flag[] {
  const codes = objectsOf(part['interpretation'])
    .flatMap((concept) => objectsOf(concept['coding']))
    .flatMap((coding) => textOf(coding['code']) ?? []);
  if (codes.length > 0)
    return codes.flatMap((code) => (Object.hasOwn(INTERPRETATION, code) ? (INTERPRETATION[code] ?? []) : []));
  const value = decimalOf(at(part, 'valueQuantity', 'value'));
  if (value === undefined) return [];
  const range = ownRange(part);
  if (range) return byRange(value, ...range);
  const unit = textOf(at(part, 'valueQuantity', 'code'));
  const system = textOf(at(part, 'valueQuantity', 'system'));
  for (const coding of codingsOf(part['code'])) {
    const sign = coding.system === LOINC && system === UCUM ? measuredSignOf(coding.code) : undefined;
    const converted = sign && unit !== undefined ? convertUnit(value, ucumOf(unit), sign.ucum) : undefined;
    if (sign && converted !== undefined) return byRange(converted, ...sign.usual);
  }
  return [];
}

/**
 * Flags of an Observation and its components, from the interpretation if there is one, otherwise from the reference
 * range, otherwise from the adult ranges of vital signs. The flags are a search aid, not a diagnosis.
 *
 * @deprecated Use `displayResource(observation).flags`, which considers age and sex and reports critical values.
 */
export function flagsOf(observation: unknown): Flag[] {
  if (!isObject(observation)) return [];
  const parts = [observation, ...objectsOf(observation['component'])];
  return [...new Set(parts.flatMap(flagsOfPart))];
}
