/** Numbers whose code, name, unit or flag is unknown. */
import { describe, expect, it } from 'vitest';
import {
  alertKeywords,
  createRecordContext,
  displayResource,
  LOINC,
  screenRecord,
  urgentResults,
  type Resource,
} from '#client/clinical';
import { coded, flag, northCode, observation, range, result, RESULT_TIME, VITAL } from './results.ts';

const nowMs = Date.parse(RESULT_TIME);
const screen = (resource: Resource, patient: object = {}) =>
  screenRecord(resource, { ...createRecordContext([resource], { nowMs }), ...patient });
const alerts = (resource: Resource, patient?: object): string =>
  screen(resource, patient)
    .findings.map((one) => (one === 'flagged' ? one : `${one.code} ${one.side}`))
    .join();

/** A test under a LOINC code that is in none of our tables. */
const unusual = (name: string) => coded(LOINC, '22760-3', name);
const lab = (test: string | object, value: number, unit: string, normal: string, ...more: object[]) =>
  result(test, [value, unit], range(normal), ...more);
const sign = (name: string, value: number, ...more: object[]) =>
  result(northCode('301', name), [value], VITAL, ...more);
const THERAPEUTIC = { referenceRange: [{ text: '0.6-1.2', type: { coding: [{ code: 'therapeutic' }] } }] };

describe('a number that its range shows to be critical', () => {
  it.each([
    ['2823-3 high', lab(unusual('Potassium'), 7.2, 'mmol/L', '3.5-5.1')],
    ['2823-3 low', lab(unusual('Potassium [Moles/volume] in Serum or Plasma by ISE'), 2.1, 'mM', '3.5-5.1')],
    ['2823-3 high', lab('Potassium Lvl POC', 7.2, 'mEq/L', '3.5-5.1')],
    ['2823-3 high', lab('P-Kalium', 7.2, 'mmol/l', '3,5-4,4')],
    ['2823-3 high', lab('2823-3', 7.2, 'mM', '<5.1')],
    ['11558-4 low', lab('pH', 7.05, '', '7.35-7.45')],
    ['14334-7 high', lab('Lithium (Eskalith)', 2.8, 'mmol/L', '0.6-1.2')],
    ['14334-7 high', result('Lithium (Priadel)', [2.8, 'mM'], THERAPEUTIC)],
    ['14979-9 high', lab('14979-9', 140, 'second(s)', '25-35', flag('H'))],
    ['718-7 low', lab('718-7', 5.1, 'gms/dl', '12-16')],
    ['718-7 low', lab('718-7', 51, '', '120-160')],
    ['777-3 low', lab('777-3', 12, 'TH/uL', '150-400')],
    ['777-3 low', lab(northCode('PLT', 'Platelets'), 0.2, 'lakhs/cumm', '1.5-4.5')],
    ['26464-8 high', lab('6690-2', 80_000, 'per cmm', '4,000-11,000')],
    ['1988-5 high', lab('1988-5', 35, 'mgs/dl', '<0.5')],
    ['8867-4 high', sign('Pulse', 180)],
    ['8867-4 low', sign('HR', 32)],
    ['8310-5 high', sign('Temp', 106)],
    ['8310-5 high', result('8310-5', [41], VITAL)],
  ])('alerts as %s (%#)', (finding, resource) => {
    expect(alerts(resource)).toBe(finding);
    const [urgent] = urgentResults(resource, alertKeywords(screen(resource).findings), nowMs);
    expect(urgent!.findings.map(({ code, side }) => `${code} ${side}`)).toEqual([finding]);
    expect(JSON.stringify(displayResource(resource))).toMatch(/flagged-by-(?:name|unit)/);
  });

  it('is judged by the patient’s age and her own limits', () => {
    const creatinine = lab('14682-9', 250, 'uM', '30-70');
    expect([alerts(creatinine), screen(creatinine).dependsOnAge]).toEqual(['', true]);
    expect(alerts(creatinine, { birthDate: '2020-01-01' })).toBe('14682-9 high');
    const limits = { '2823-3': { low: null, high: 7.5 } };
    expect(alerts(lab('2823-3', 7.2, 'mM', '3.5-5.1'), { limits })).toBe('');
  });
});

it.each([
  ['a mild value', lab('2823-3', 5.4, 'mM', '3.5-5.1')],
  ['a value without a range', result(unusual('Potassium'), [7.2, 'mmol/L'])],
  ['an unknown test', lab(unusual('Zinc'), 7.2, 'mmol/L', '3.5-5.1')],
  ['a range for urine', lab(unusual('Sodium'), 18, 'mmol/L', '20-220')],
  ['cells in a field', lab(unusual('WBC'), 60, '/[HPF]', '2-5')],
  ['cells without a lower end', lab(unusual('WBC'), 60, '', '0-5')],
  ['a urine specimen', lab(unusual('Creatinine'), 9, 'mg/dL', '0.5-2', { specimen: { display: 'Urine' } })],
  ['a urine test', lab(unusual('Creatinine [Mass/volume] in Urine'), 9, 'mg/dL', '0.5-2')],
  ['another fraction', lab('Calcium (free)', 1.1, 'mmol/L', '2.1-2.6')],
  ['a test that is only mentioned', lab('Glucose-6-phosphate dehydrogenase', 1, 'U/g Hb', '4.6-13.5')],
  ['a percentage', lab('751-8', 0.5, '%', '2-7')],
  ['a CRP in mg/L', lab('1988-5', 45, 'mgs/l', '<5')],
  ['a urea nitrogen in mg/dL', lab('3094-0', 35, 'mgs/dl', '7-20')],
  ['a count in thousands', lab('6690-2', 12_000, 'per cmm', '4,000-11,000')],
  ['a normal temperature in °F', sign('Temp', 98.6)],
  ['a room’s temperature', sign('Temp', 21)],
  ['the points of a score', sign('Resp', 3)],
  ['a fetal heart rate', result(coded(LOINC, '55283-6', 'Heart rate'), [150], VITAL)],
  ['a heart rate under another code', result(unusual('Heart rate'), [150, '/min'], VITAL)],
  ['a target', lab('Target potassium', 7.2, 'mmol/L', '3.5-5.1')],
])('raises no alert for %s', (_, resource) => expect(alerts(resource)).toBe(''));

it('reads a bare C as critical only outside the range, and not on a correction', () => {
  const troponin = (value: number, ...more: object[]) =>
    lab('10839-9', value, 'ng/mL', '<0.04', flag('C'), ...more);
  expect(alerts(troponin(10))).toBe('flagged');
  expect(JSON.stringify(displayResource(troponin(10)))).toContain('flagged-by-letter');
  const quiet = [
    troponin(0.01),
    troponin(10, { status: 'corrected' }),
    troponin(10, flag('C', 'Changed result')),
    troponin(10, flag('X')),
  ];
  expect(quiet.map((one) => alerts(one))).toEqual(['', '', '', '']);
});

it('does not call a series checked if it cannot read a sample', () => {
  const series = (data: string) =>
    observation(VITAL, {
      code: coded(LOINC, '8310-5'),
      valueSampledData: { origin: { value: 0, unit: 'Cel' }, period: 1000, dimensions: 1, data },
    });
  expect(screen(series('37 E 37.5'))).toMatchObject({ unchecked: [], needsReview: false });
  expect(screen(series('37 41,5 37'))).toMatchObject({ unchecked: ['value'], needsReview: true });
  expect(alerts(series('41 41,5'))).toBe('8310-5 high');
});
