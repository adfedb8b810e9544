import { describe, expect, it } from 'vitest';
import { ANALYTES } from '../../../../client/clinical/laboratory/analyte-table.ts';
import {
  analyteByCode,
  analyteByName,
  analyteByPrintedName,
  analyteCode,
  convertLabValue,
} from '../../../../client/clinical/laboratory/analytes.ts';
import { createRecordContext } from '../../../../client/clinical/meaning/record-context.ts';
import { testIdentity } from '../../../../client/clinical/meaning/test-identity.ts';

/** LOINC uses the Luhn algorithm for its check digit. */
function hasValidCheckDigit(code: string): boolean {
  const digits = Array.from(code.replace('-', ''), Number).toReversed();
  const sum = digits.reduce((total, digit, i) => total + (i % 2 === 0 ? digit : (digit * 2) % 9 || digit), 0);
  return sum % 10 === 0;
}

describe('the table of analytes', () => {
  it('assigns each code and each name to only one analyte', () => {
    expect(hasValidCheckDigit('2160-1')).toBe(false);
    for (const analyte of ANALYTES) {
      expect(analyte.codes.filter((code) => !hasValidCheckDigit(code))).toEqual([]);
      for (const code of analyte.codes) expect(analyteByCode(code), code).toBe(analyte);
      for (const name of [analyte.name, ...analyte.aliases])
        expect(analyteByName(name), name).toBe(analyte.needsCode ? undefined : analyte);
    }
  });

  it('converts between the usual units of every analyte and back', () => {
    for (const analyte of ANALYTES) {
      const [first = '', ...others] = Object.keys(analyte.units);
      for (const unit of [first, ...others]) {
        const there = convertLabValue(7, first, unit, analyte) ?? Number.NaN;
        expect(convertLabValue(there, unit, first, analyte), `${analyte.name} ${unit}`).toBeCloseTo(7, 6);
        expect(analyteCode(analyte, unit)).toBe(analyte.units[unit]);
      }
    }
  });

  it.each([
    ['Creatinine', 'mg/dL', 'µmol/L', 88.4],
    ['Bilirubin', 'mg/dl', 'umol/l', 17.1],
    ['Calcium', 'mg/dL', 'mmol/L', 0.2495],
    ['Calcium', 'mEq/L', 'mmol/L', 0.5],
    ['Magnesium', 'MG/DL', 'mmol/L', 0.4114],
    ['Phosphate', 'mg/dL', 'mmol/L', 0.3229],
    ['Glucose', 'mg/dL', 'mmol/L', 0.05551],
    ['Lactate', 'mg/dL', 'mmol/L', 0.111],
    ['LDL', 'mg/dL', 'mmol/L', 0.02586],
    ['Triglycerides', 'mg/dL', 'mmol/L', 0.01129],
    ['BUN', 'mg/dL', 'mmol/L', 0.357],
    ['Urea', 'mg/dL', 'mmol/L', 0.1665],
    ['Uric acid', 'mg/dL', 'umol/L', 59.48],
    ['Hb', 'g/dL', 'mmol/L', 0.6206],
    ['Iron', 'mcg/dL', 'umol/L', 0.179],
    ['Vitamin D', 'ng/mL', 'nmol/L', 2.496],
    ['B12', 'pg/mL', 'pmol/L', 0.738],
    ['FT4', 'ng/dL', 'pmol/L', 12.87],
    ['Digoxin', 'ng/mL', 'nmol/L', 1.281],
    ['ALT', 'IU/L', 'µkat/L', 0.01667],
    ['TSH', 'uIU/mL', 'm[IU]/L', 1],
    ['WBC', 'x10³/µL', '10*9/L', 1],
    ['WBC', 'K/uL', '/mm3', 1000],
  ])('converts %s from %s to %s by the published factor', (name, from, to, factor) => {
    expect((convertLabValue(1, from, to, analyteByName(name)) ?? 0) / factor).toBeCloseTo(1, 2.8);
  });

  it('converts HbA1c by the master equation', () => {
    expect(convertLabValue(53, 'mmol/mol', '%', analyteByName('A1c'))).toBeCloseTo(7, 2);
  });

  it.each([
    ['Creatinine', 'mg/24h', 'mg/dL'],
    ['Creatinine', '', 'mg/dL'],
    ['Ferritin', 'pmol/L', 'ng/mL'],
    ['Neutrophils', '%', '10*9/L'],
    ['An unknown test', 'G/L', 'g/dL'],
    ['Phosphate', 'mEq/L', 'mmol/L'],
  ])('does not guess a conversion for %s in the unit "%s"', (name, from, to) => {
    expect(convertLabValue(1, from, to, analyteByName(name))).toBeUndefined();
  });

  it('matches whole names only', () => {
    for (const name of ['K', 'K+', 'POTASSIUM, SERUM', 'Potassium (K)', 'Serum potassium level'])
      expect(analyteByName(name)?.name, name).toBe('Potassium');
    expect(analyteByName('Cholesterol, Total')?.name).toBe('Total cholesterol');
    for (const name of [
      '',
      'Blood',
      'Potassium (urine)',
      'Vitamin K',
      'Calcium, free',
      'Ca++',
      'Plasma haemoglobin',
      'pH',
      'Cholesterol/HDL',
      'Neutrophils %',
      'Non-HDL cholesterol',
    ])
      expect(analyteByName(name) ?? analyteByPrintedName(name), name).toBeUndefined();
  });
});

describe('the names that laboratories print', () => {
  it.each([
    ['CREATINE KINASE, TOTAL', 'U/L', 'Creatine kinase'],
    ['Creatine Kinase,Total,Serum', 'U/L', 'Creatine kinase'],
    ['CK (Creatine Kinase, Total)', 'IU/L', 'Creatine kinase'],
    ['CARBON DIOXIDE', 'mmol/L', 'Total CO2'],
    ['Carbon Dioxide (CO2)', 'mEq/L', 'Total CO2'],
    ['PHOSPHATE (AS PHOSPHORUS)', 'mg/dL', 'Phosphate'],
    ['Serum inorganic phosphate', 'mmol/L', 'Phosphate'],
    ['ABSOLUTE NEUTROPHILS', 'cells/uL', 'Neutrophils'],
    ['Neutrophils (Absolute)', 'x10E3/uL', 'Neutrophils'],
    ['Total White Cell Count (WBC)', '10^9/L', 'White blood cells'],
    ['C-Reactive Protein, Quant', 'mg/L', 'CRP'],
    ['FIBRINOGEN ACTIVITY, CLAUSS', 'mg/dL', 'Fibrinogen'],
    ['PTT, Activated', 'sec', 'APTT'],
    ['CARBAMAZEPINE(TEGRETOL)', 'umol/L', 'Carbamazepine'],
    ['AST/SGOT', 'U/L', 'AST'],
    ['Alkaline Phosphatase, S', 'IU/L', 'Alkaline phosphatase'],
  ])('include %s, but give an import no code to store', (name, unit, analyte) => {
    expect(analyteByPrintedName(name, '', unit)?.name).toBe(analyte);
    expect(analyteByName(name)).toBeUndefined();
  });

  it.each([
    'Creatine Kinase, MB',
    'CK-MB/Total CK',
    'CK-B',
    'Phenytoin, Free',
    'Bilirubin, Total, Direct',
    'Total Cholesterol:HDL',
    'AST/ALT',
    'Glucose, Random Urine',
    'Calcium, Total, U',
    'Hemoglobin S',
    'Hemoglobin, P',
    'Absolute Band Neutrophils',
    'Amylase, Pancreatic',
    'Total',
  ])('do not include %s', (name) => {
    expect(analyteByPrintedName(name)).toBeUndefined();
  });

  it.each([
    ['Carbon dioxide', '24 mmol/L', 'Total CO2'],
    ['Carbon dioxide, arterial', '5.3 kPa', undefined],
    ['CO2', '40', undefined],
    ['Neutrophils, abs', '60%', undefined],
    ['Absolute neutrophils', '0.3 10^9/L', 'Neutrophils'],
    ['Creatine Kinase, Total', 'Haemolysed', 'Creatine kinase'],
  ])('take the unit of %s from the text %s', (text, valueString, analyte) => {
    const result = { resourceType: 'Observation', code: { text }, valueString };
    expect(testIdentity(result, result, createRecordContext([result], { nowMs: 0 })).analyte?.name).toBe(
      analyte,
    );
  });

  it('need a unit that fits', () => {
    expect(analyteByPrintedName('CO2', '', 'mmHg')).toBeUndefined();
    expect(analyteByPrintedName('Neutrophils, abs', '', '%')).toBeUndefined();
  });
});
