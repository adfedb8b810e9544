/**
 * The ranges outside which a typed result is more likely a slip of the decimal point or the unit than true. They only
 * decide whether a form asks, and are far wider than the urgent limits. They are model-labelled, and no clinician has
 * reviewed them. Tests that span several orders of magnitude, such as enzymes and troponin, have none.
 */
import { analyteByCode, analyteByName, convertLabValue } from './analytes.ts';
import { ANALYTES } from './analyte-table.ts';

// oxfmt-ignore
const RANGES: readonly (readonly [codes: string, unit: string, low: number, high: number])[] = [
  ['2951-2', 'mmol/L', 95, 190], // Sodium
  ['2823-3', 'mmol/L', 1.2, 10], // Potassium
  ['2075-0', 'mmol/L', 55, 150], // Chloride
  ['1963-8 2028-9', 'mmol/L', 3, 60], // Bicarbonate and total CO2
  ['2000-8 29265-6', 'mmol/L', 0.9, 5], // Calcium
  ['1995-0', 'mmol/L', 0.4, 2.8], // Ionised calcium
  ['2601-3', 'mmol/L', 0.1, 5], // Magnesium
  ['14879-1', 'mmol/L', 0.1, 7], // Phosphate
  ['14682-9', 'umol/L', 8, 3000], // Creatinine
  ['69405-9', 'mL/min/{1.73_m2}', 1, 250], // eGFR
  ['14937-7 22664-7', 'mmol/L', 0.3, 120], // Urea
  ['14933-6', 'umol/L', 20, 2000], // Uric acid
  ['11558-4', '[pH]', 6.5, 7.9], // pH
  ['2019-8 11557-6', 'mm[Hg]', 9, 200], // pCO2
  ['2703-7', 'mm[Hg]', 20, 700], // pO2
  ['14749-6 14771-0', 'mmol/L', 0.8, 60], // Glucose
  ['4548-4', '%', 3.2, 22], // HbA1c
  ['2524-7', 'mmol/L', 0.1, 30], // Lactate
  ['14647-2', 'mmol/L', 0.8, 30], // Total cholesterol
  ['22748-8', 'mmol/L', 0.15, 20], // LDL
  ['14646-4', 'mmol/L', 0.1, 5], // HDL
  ['14927-8', 'mmol/L', 0.1, 60], // Triglycerides
  ['14631-6 14629-0', 'umol/L', 0, 1000], // Bilirubin
  ['1751-7', 'g/L', 7, 70], // Albumin
  ['2885-2', 'g/L', 20, 160], // Total protein
  ['718-7', 'g/L', 20, 260], // Haemoglobin
  ['20570-8', '%', 6, 80], // Haematocrit
  ['26464-8', '10*9/L', 0, 500], // White blood cells
  ['26499-4', '10*9/L', 0, 200], // Neutrophils
  ['26453-1', '10*12/L', 0.5, 10], // Red blood cells
  ['26515-7', '10*9/L', 0, 3000], // Platelets
  ['30428-7', 'fL', 40, 160], // MCV
  ['6301-6', '{INR}', 0.5, 15], // INR
  ['14979-9', 's', 10, 300], // APTT
  ['3255-7', 'g/L', 0.1, 15], // Fibrinogen
  ['1988-5', 'mg/L', 0, 800], // CRP
  ['30341-2', 'mm/h', 0, 200], // ESR
  ['14334-7', 'mmol/L', 0, 5], // Lithium
  ['10535-3', 'ng/mL', 0, 10], // Digoxin
];

/** The plausible results of a named test, in `unit`; undefined if the test has no range or the unit does not fit. */
export function plausibleResults(test: string, unit: string): { low: number; high: number } | undefined {
  const analyte = ANALYTES.find(({ name }) => name === test) ?? analyteByName(test);
  const range = analyte && RANGES.find(([codes]) => codes.split(' ').map(analyteByCode).includes(analyte));
  if (range === undefined) return undefined;
  const [, stated, ...bounds] = range;
  const [low, high] = bounds.map((bound) =>
    unit === stated ? bound : convertLabValue(bound, stated, unit, analyte),
  );
  return low === undefined || high === undefined ? undefined : { low, high };
}
