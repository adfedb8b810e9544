import {
  BLOOD_PRESSURE_PANEL,
  BODY_MASS_INDEX,
  DIASTOLIC,
  HEIGHT,
  SYSTOLIC,
  WEIGHT,
} from '../codes/vital-sign-codes.ts';

const SPOT_CODES: ReadonlySet<string> = new Set(
  [BLOOD_PRESSURE_PANEL, SYSTOLIC, DIASTOLIC, WEIGHT, HEIGHT, BODY_MASS_INDEX].map(({ code }) => code),
);

/** Whether a LOINC code is normally measured one reading at a time, with a cuff or a scale. */
export const isSpotMeasure = (code: string): boolean => SPOT_CODES.has(code);
