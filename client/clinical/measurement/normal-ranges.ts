import { glucoseMgPerDl } from '../codes/units.ts';
import {
  BODY_MASS_INDEX,
  DIASTOLIC,
  GLUCOSE,
  HEART_RATE,
  RESPIRATION,
  SYSTOLIC,
  type VitalSign,
} from '../codes/vital-sign-codes.ts';

type Limits = readonly [low: number, high: number];
/** `yearsMax` is the exclusive upper age of the row. */
type Row = readonly [yearsMax: number, limits: Limits];

const MONTH = 1 / 12;

/**
 * Normal ranges for children at rest, asleep or awake. Source: Pediatric Advanced Life Support, American
 * Heart Association 2020, tables of normal heart rates, respiratory rates and blood pressures. From 18 years
 * the adult range applies.
 */
const CHILDREN: ReadonlyMap<string, readonly Row[]> = new Map([
  [
    HEART_RATE.code,
    [
      [MONTH, [90, 205]],
      [1, [90, 190]],
      [3, [80, 140]],
      [6, [65, 120]],
      [12, [58, 118]],
      [18, [50, 100]],
    ],
  ],
  [
    RESPIRATION.code,
    [
      [1, [30, 60]],
      [3, [22, 37]],
      [6, [20, 28]],
      [12, [18, 25]],
      [18, [12, 20]],
    ],
  ],
  [
    SYSTOLIC.code,
    [
      [MONTH, [60, 90]],
      [1, [72, 104]],
      [3, [86, 106]],
      [6, [89, 112]],
      [10, [97, 115]],
      [12, [102, 120]],
      [18, [110, 131]],
    ],
  ],
  [
    DIASTOLIC.code,
    [
      [MONTH, [30, 60]],
      [1, [37, 56]],
      [3, [42, 63]],
      [6, [46, 72]],
      [10, [57, 76]],
      [12, [61, 80]],
      [18, [64, 83]],
    ],
  ],
]);

/**
 * The normal range of a vital sign at a given age. Undefined where no fixed range applies, such as a child's
 * body mass index, which needs growth curves.
 *
 * @param years undefined if the birth date is unknown; the adult range is then used
 */
export function normalRangeForAge(sign: VitalSign, years?: number): Limits | undefined {
  if (years === undefined || years >= 18) return sign.usual;
  if (sign === BODY_MASS_INDEX) return undefined;
  return CHILDREN.get(sign.code)?.find(([yearsMax]) => years < yearsMax)?.[1] ?? sign.usual;
}

/**
 * A value or a limit on the scale on which they are compared. Glucose limits are published as pairs, such as
 * 3.9 mmol/L and 70 mg/dL, which are equal only in whole mg/dL.
 */
export const comparableValue = (sign: VitalSign, value: number): number =>
  sign === GLUCOSE ? Math.round(glucoseMgPerDl(value)) : value;
