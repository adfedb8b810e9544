import { describe, expect, it } from 'vitest';
import {
  areValidLimits,
  createRecordContext,
  limitsResource,
  LOINC,
  patientLimitsIn,
  URGENT_MEASURES,
  urgentRangeFor,
  vitalSignOf,
  type PatientLimits,
} from '#client/clinical';
import { normalRangeForAge } from '../../../client/clinical/measurement/normal-ranges.ts';
import { screenObservation } from '../../../client/clinical/measurement/screen.ts';

const part = (code: string, value: number | string, unit?: string, comparator?: string) => ({
  code: { coding: [{ system: LOINC, code }] },
  valueQuantity: { value, unit, comparator },
});

function urgentSideOfPart(
  value: object,
  { years = 40, limits = {} }: { years?: number; limits?: PatientLimits } = {},
) {
  const nowMs = Date.UTC(2026, 0, 1);
  const birthDate = new Date(nowMs - years * 365.25 * 86_400_000).toISOString().slice(0, 10);
  const context = { ...createRecordContext([], { nowMs }), limits, birthDate };
  return screenObservation({ resourceType: 'Observation', ...value }, context).measurements[0]?.urgent[0]
    ?.side;
}

describe('urgent limits', () => {
  it.each([
    ['8867-4', 192, '/min', 'high'],
    ['8867-4', 131, 'bpm', 'high'],
    ['8867-4', 130, '/min', undefined],
    ['8867-4', 40, '/min', 'low'],
    ['59408-5', 78, '%', 'low'],
    ['8480-6', 215, 'mmHg', 'high'],
    ['8462-4', 125, 'mm[Hg]', 'high'],
    ['8310-5', 105.1, '°F', 'high'],
    ['8310-5', 102.3, '°F', 'high'],
    ['8310-5', 102.2, '°F', undefined],
    ['2339-0', 45, 'mg/dL', 'low'],
    ['2339-0', 55, 'mg/dL', undefined],
    ['2339-0', 359, 'mg/dL', undefined],
    ['2339-0', 360, 'mg/dL', 'high'],
    ['2345-7', 360, 'mg/dL', 'high'],
    ['1558-6', 360, 'mg/dL', 'high'],
    ['2823-3', '7.0', 'mEq/L', 'high'],
    ['2823-3', 5.4, 'mmol/L', undefined],
    ['718-7', 6.5, 'g/dL', 'low'],
    ['718-7', 13, 'g/dL', undefined],
    ['777-3', 20_000, '/µL', 'low'],
    ['17861-6', 9.5, 'mg/dL', undefined],
    ['6301-6', 6.2, undefined, 'high'],
    ['718-7', 13, undefined, undefined],
    ['2089-1', 400, 'mg/dL', undefined],
  ])('%s of %s %s is %s for an adult', (code, value, unit, side) => {
    expect(urgentSideOfPart(part(code, value, unit))).toBe(side);
  });

  it('treats a comparator value as urgent only if every value that it allows is urgent', () => {
    expect(urgentSideOfPart(part('2823-3', 8, 'mmol/L', '>'))).toBe('high');
    expect(urgentSideOfPart(part('2823-3', 8, 'mmol/L', '<'))).toBeUndefined();
  });

  it("uses limits that depend on the patient's age", () => {
    expect(urgentSideOfPart(part('8867-4', 150, '/min'), { years: 0.5 })).toBeUndefined();
    expect(urgentSideOfPart(part('8867-4', 55, '/min'), { years: 0.5 })).toBe('low');
    expect(urgentSideOfPart(part('8310-5', 38.1, 'Cel'), { years: 0.1 })).toBe('high');
  });

  it('never marks a value as urgent inside the usual range for that age', () => {
    for (const { code } of URGENT_MEASURES) {
      const sign = vitalSignOf(code);
      for (let years = 0; sign !== undefined && years < 20; years += 0.05) {
        const [usualLow = 0, usualHigh = 0] = normalRangeForAge(sign, years) ?? [];
        const { low, high } = urgentRangeFor(code, { years }) ?? {};
        expect(low ?? 0, `${code} at ${years}`).toBeLessThanOrEqual(usualLow);
        expect(high ?? usualHigh, `${code} at ${years}`).toBeGreaterThanOrEqual(usualHigh);
      }
    }
  });

  it("reads a patient's own limits from her newest limits record", () => {
    const limits = { '8867-4': { low: null, high: 110 }, '2708-6': { low: null, high: null } };
    const records = [limits, { '8867-4': { low: 30, high: 200 } }].map((one, i) =>
      limitsResource(one, { subject: 'Patient/1', timeMs: 1_000 - i }),
    );
    expect(patientLimitsIn([...records, { resourceType: 'Goal' }])).toEqual(limits);
    expect(urgentSideOfPart(part('8867-4', 115, '/min'), { limits })).toBe('high');
    expect(urgentSideOfPart(part('59408-5', 88, '%'), { limits })).toBeUndefined();
  });

  it('refuses limits with low above high, or for an unsupported measure', () => {
    expect(areValidLimits({ '8867-4': { low: 50, high: 120 } })).toBe(true);
    expect(areValidLimits({ '8867-4': { low: 120, high: 50 } })).toBe(false);
    expect(areValidLimits({ '29463-7': { low: 50, high: 120 } })).toBe(false);
  });
});
