/** The units in which plots and rows of readings show a vital sign. */
import { signal } from '@preact/signals';
import { GLUCOSE, glucoseMgPerDl, signScale, SYSTOLIC, vitalSignOf } from '#client/clinical';

export const GLUCOSE_UNITS = ['mmol/L', 'mg/dL'] as const;
type GlucoseUnit = (typeof GLUCOSE_UNITS)[number];
const STORAGE_KEY = 'phr.units';

/** The unit of glucose that was chosen in this browser. */
export const glucoseUnit = signal<GlucoseUnit>(
  GLUCOSE_UNITS.find((unit) => unit === localStorage.getItem(STORAGE_KEY)) ?? 'mmol/L',
);

export function chooseGlucoseUnit(unit: GlucoseUnit): void {
  glucoseUnit.value = unit;
  localStorage.setItem(STORAGE_KEY, unit);
}

export interface DisplayScale {
  readonly unit: string;
  /** Converts a value from the sign's own unit, and rounds it as a device would. */
  readonly convert: (value: number) => number;
}

/** @param code a vital sign's, or the panel's for a blood pressure @param largest in the sign's own unit */
export function displayScale(code: string, largest = 0): DisplayScale {
  if (code === GLUCOSE.code && glucoseUnit.value === 'mg/dL')
    return { unit: 'mg/dL', convert: (value) => Math.round(glucoseMgPerDl(value)) };
  const { unit, factor, places } = signScale((vitalSignOf(code) ?? SYSTOLIC).ucum, largest);
  return { unit, convert: (value) => Number((value * factor).toFixed(places)) };
}
