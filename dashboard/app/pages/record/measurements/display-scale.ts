/** Shows vital signs in the reader's own units. They are stored, and compared with limits, in the sign's unit. */
import { convertUnit, signScale, SYSTOLIC, vitalSignOf, type VitalSign } from '#client/clinical';
import { isInOtherUnit, OTHER_UNITS, roundReading, type DisplayScale } from './other-units.ts';

/** The UCUM codes that a person can choose from, the sign's own first. */
export const unitChoices = ({ code, ucum }: VitalSign): string[] =>
  [ucum, OTHER_UNITS[code]?.ucum ?? []].flat();

/** Converts from the sign's own unit, and rounds as a device would. */
export function fromSignUnit({ ucum }: VitalSign, value: number, unit: string): number {
  const [zero = 0, one = 1] = [0, 1].map((point) => convertUnit(point, unit, ucum));
  const converted = (value - zero) / (one - zero);
  return unit === 'mg/dL' ? Math.round(converted) : roundReading(converted);
}

/**
 * @param code a vital sign's, or the panel's for a blood pressure
 * @param largest in the sign's own unit
 */
export function displayScale(code: string, largest = 0): DisplayScale {
  const [sign, other] = [vitalSignOf(code) ?? SYSTOLIC, OTHER_UNITS[code]];
  if (other !== undefined && isInOtherUnit(code)) return other;
  const { unit, factor, places } = signScale(sign.ucum, largest);
  return { unit, convert: (value) => Number((value * factor).toFixed(places)) };
}
