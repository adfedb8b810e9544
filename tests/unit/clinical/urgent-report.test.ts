import { expect, it } from 'vitest';
import {
  createRecordContext,
  HEART_RATE,
  measure,
  defaultLimits,
  parseLocalCodes,
  screenRecord,
  urgentResults,
  withLocalCodes,
  withOrigin,
} from '#client/clinical';
import { observation, range, result, RESULT_TIME, VITAL } from './results.ts';

const potassium = (value: number, ...more: object[]) => result('2823-3', [value, 'mmol/L'], ...more);
const screened = (resource, ...others) =>
  screenRecord(resource, createRecordContext([resource, ...others], { nowMs: Date.parse(RESULT_TIME) }));

it('lists the low and the high value of one report as separate alerts', () => {
  const about = { subject: 'Patient/1', effective: '2026-01-01T08:00:00Z' };
  const contained = [25, 70, 192].map((value) => measure(HEART_RATE, { value }, about));
  const results = urgentResults({ resourceType: 'DiagnosticReport', contained }, [
    'alert:8867-4-low',
    'alert:8867-4-high',
  ]);
  expect(results.map(({ resource }) => resource.valueQuantity.value)).toEqual([25, 192]);
  expect(new Set(results.map(({ run }) => run)).size).toBe(2);
});

it.each([
  ['Condition', 1],
  ['RelatedPerson', 0],
])('resolves a focus on a %s in the same upload', (resourceType, count) => {
  const focus = withOrigin({ resourceType }, { fullUrl: 'urn:uuid:1' });
  expect(screened(potassium(7, { focus: [{ reference: 'urn:uuid:1' }] }), focus).findings).toHaveLength(
    count,
  );
});

const report = (...contained: object[]) => ({ resourceType: 'DiagnosticReport', status: 'final', contained });

it('raises no alert for the results inside a withdrawn report', () => {
  expect(screened(report(potassium(7))).findings).toHaveLength(1);
  expect(screened({ ...report(potassium(7)), status: 'entered-in-error' }).findings).toEqual([]);
});

it.each([
  [{ status: 'entered-in-error' }, 7],
  [{ effectiveDateTime: '2025-01-01' }, 7],
  [{ focus: [{ display: 'Donor' }] }, 7],
  [range('5-125'), 7],
  [{}, 9],
])('shows the value that raised the alert beside a worse one with %j', (more, value) => {
  const results = urgentResults(report(potassium(9, more), potassium(7)), ['alert:2823-3-high']);
  expect(results).toMatchObject([{ resource: { valueQuantity: { value } } }]);
});

const localLimits = (...limits: object[]) => parseLocalCodes(JSON.stringify({ version: 1, limits }));

it.each([1, 7, 14, 28, 90])('applies a local limit from the age of exactly %i days', (days) => {
  const { limits } = localLimits({ loinc: '2823-3', unit: 'mmol/L', high: 5.55, fromAge: `${days} days` });
  const highAt = (age: number) =>
    defaultLimits('2026-01-01', Date.UTC(2026, 0, 1 + age), limits)['2823-3'].high;
  expect(highAt(days)).toBe(5.55);
  expect(highAt(days - 1)).not.toBe(5.55);
});

it('keeps the earlier limits of the tests for which a correcting writer has none', () => {
  const first = withLocalCodes(
    report(potassium(5.7), result('2951-2', [140, 'mmol/L'])),
    localLimits({ loinc: '2823-3', unit: 'mmol/L', high: 5.5 }),
  );
  const corrected = withLocalCodes(first, localLimits({ loinc: '2951-2', unit: 'mmol/L', high: 155 }));
  expect(screened(corrected).findings).toEqual([{ code: '2823-3', side: 'high' }]);
});

it('shows an urgent rate that has a waveform beside it', () => {
  const { code, valueQuantity } = result('8867-4', [190, '/min']);
  const valueSampledData = { origin: { value: 0 }, period: 2, dimensions: 1, data: '1 2 3' };
  const ecg = observation({
    code: { text: 'ECG' },
    component: [
      { code, valueQuantity },
      { code: { text: 'Lead I' }, valueSampledData },
    ],
  });
  expect(urgentResults(ecg, ['alert:8867-4-high'])[0].resource.component[0]).toEqual({ code, valueQuantity });
});

it.each([{}, { interpretation: [{ coding: [{ code: 'HH' }] }] }])(
  'leaves a withdrawn value with %j out of an alert by her own limits',
  (more) => {
    const sent = report(potassium(9, { status: 'entered-in-error' }, more), potassium(5.7));
    expect(urgentResults(sent, ['alert:2823-3-high'])).toMatchObject([
      { resource: { valueQuantity: { value: 5.7 } } },
    ]);
  },
);

it("does not apply one result's mapped name to another that has a standard code", () => {
  const local = parseLocalCodes(
    JSON.stringify({ version: 1, sources: [{ codes: [{ code: 'Calcium', loinc: '2000-8' }] }] }),
  );
  const ionised = result('1995-0', [1.9, 'mmol/L']);
  const sent = report(
    { ...ionised, code: { text: 'Calcium' } },
    { ...ionised, code: { ...ionised.code, text: 'Calcium' } },
  );
  expect(screened(withLocalCodes(sent, local)).findings).toEqual([{ code: '1995-0', side: 'high' }]);
});

it.each([
  { unit: 'mmol/L', low: 1.9, high: 13 },
  { unit: 'mg/dL', low: 1.6, high: 3.2 },
])('keeps the defaults in place of the impossible limits %j', (limits) => {
  const local = localLimits({ loinc: '2000-8', ...limits });
  const findingsAt = (value: number) =>
    screened(withLocalCodes(result('2000-8', [value, 'mmol/L']), local)).findings;
  expect([findingsAt(1.2), findingsAt(4)]).toMatchObject([[{ side: 'low' }], [{ side: 'high' }]]);
  expect(local.warnings).toEqual([expect.stringContaining('not a possible limit')]);
});

it.each([
  ['19123-9', { unit: 'mg/dL', low: 0.5, high: 2 }, [0.3, 'mmol/L']],
  ['19123-9', { unit: 'mg/dL', low: 0.4 }, [0.3, 'mmol/L']],
  ['19123-9', { unit: 'mg/dL', low: 0.5 }, [0.3, 'mmol/L']],
  ['2601-3', { unit: 'mEq/L', low: 0.4 }, [0.3, 'mmol/L']],
  ['2601-3', { unit: 'mmol/L', low: 1, high: 4 }, [3, 'mmol/L']],
  ['17861-6', { unit: 'mg/dL', low: 1.75 }, [1.2, 'mmol/L']],
  ['17864-0', { unit: 'mg/dL', low: 0.8 }, [0.6, 'mmol/L']],
  ['2777-1', { unit: 'mg/dL', low: 0.32 }, [0.2, 'mmol/L']],
  ['718-7', { unit: 'g/dL', low: 4.3 }, [55, 'g/L']],
  ['718-7', { unit: 'mmol/L', low: 7, high: 20 }, [230, 'g/L']],
  ['3094-0', { unit: 'mmol/L', high: 100 }, [60, 'mmol/L']],
  ['2703-7', { unit: 'mm[Hg]', low: 8 }, [35, 'mm[Hg]']],
  ['3968-5', { unit: 'mg/L', high: 100 }, [50, 'mg/L']],
  ['3432-2', { unit: 'mg/L', high: 63 }, [30, 'mg/L']],
  ['4049-3', { unit: 'mg/L', high: 110 }, [50, 'mg/L']],
] as const)('still alerts if the limits of %s were meant in another unit: %j', (loinc, limits, value) => {
  const local = localLimits({ loinc, ...limits });
  expect(screened(withLocalCodes(result(loinc, [...value]), local)).findings).toHaveLength(1);
  expect(local.warnings).toEqual([expect.stringContaining(`is the unit really ${limits.unit}`)]);
});

// The spread of laboratories’ critical limits, with those for obstetrics and dialysis. It is model-labelled.
it.each([
  ['19123-9', 'mg/dL', [0.7, 0.9, 1, 1.2, 1.5], [3, 3.5, 4, 4.7, 5, 6, 7, 8, 9]],
  ['2601-3', 'mmol/L', [0.3, 0.4, 0.5, 0.6, 0.7], [1.2, 1.5, 2, 2.5, 3, 3.5, 3.7]],
  ['2601-3', 'mEq/L', [0.7, 0.8, 1, 1.2], [3, 4, 5, 6, 7, 8]],
  ['17861-6', 'mg/dL', [5, 6, 6.5, 7, 7.5], [11.5, 12, 13, 14, 15]],
  ['2000-8', 'mmol/L', [1.25, 1.5, 1.65, 1.8, 2], [2.9, 3, 3.25, 3.5]],
  ['17864-0', 'mg/dL', [2, 3, 3.5], [6, 6.5, 7]],
  ['1995-0', 'mmol/L', [0.5, 0.75, 0.8, 0.9], [1.5, 1.6, 1.75]],
  ['2777-1', 'mg/dL', [0.7, 1, 1.2, 1.5, 2], [8, 9, 10]],
  ['14879-1', 'mmol/L', [0.25, 0.3, 0.4, 0.5, 0.65], [2.5, 2.9, 3.5]],
  ['718-7', 'g/dL', [5, 6, 6.5, 7, 8, 10], [18, 19, 20, 22.5, 25]],
  ['718-7', 'g/L', [40, 50, 60, 70, 80], [190, 200, 230]],
  ['718-7', 'mmol/L', [3, 3.5, 4, 4.5, 5, 6], [12, 12.5, 14, 15]],
  ['3094-0', 'mg/dL', [], [50, 80, 100, 150]],
  ['22664-7', 'mmol/L', [], [20, 30, 35, 40, 50]],
  ['2703-7', 'mm[Hg]', [30, 40, 45, 55, 60], []],
  ['2703-7', 'kPa', [4, 5.3, 6, 8], []],
  ['2524-7', 'mmol/L', [], [2, 4, 5, 10]],
  ['10535-3', 'ng/mL', [], [2, 2.5, 3, 4]],
  ['10535-3', 'nmol/L', [], [2.5, 3, 4, 5]],
  ['3968-5', 'mg/L', [], [20, 30, 40]],
  ['3432-2', 'mg/L', [], [12, 15, 20, 25]],
  ['4049-3', 'mg/L', [], [20, 30, 40]],
  ['3298-7', 'mg/L', [], [30, 100, 150, 200, 250]],
  ['4024-6', 'mg/L', [], [300, 400, 500, 700]],
])('accepts the usual limits of %s in %s', (loinc, unit, lows: number[], highs: number[]) => {
  const entries = [undefined, ...lows].flatMap((low) => [undefined, ...highs].map((high) => ({ low, high })));
  const doubted = entries.slice(1).filter((one) => localLimits({ loinc, unit, ...one }).warnings?.length);
  expect(doubted).toEqual([]);
});

it('accepts an unusual limit in the unit that its warning offers', () => {
  expect(localLimits({ loinc: '2601-3', unit: 'mmol/L', high: 4 }).warnings?.[0]).toContain(
    'convert it to mg/dL',
  );
  expect(localLimits({ loinc: '2601-3', unit: 'mg/dL', high: 9.7 }).warnings).toEqual([]);
});

it('warns that a limit on the blood pressure panel applies to neither pressure', () => {
  expect(localLimits({ loinc: '85354-9', unit: 'mm[Hg]', high: 160 }).warnings).toEqual([
    expect.stringContaining('8480-6'),
  ]);
});

it('shows the whole report if a finding belongs to a result whose mapping was too large to store', () => {
  const sent = report(potassium(7), result('X17', [110, 'mmol/L']));
  expect(urgentResults(sent, ['alert:2823-3-high', 'alert:2951-2-low'])).toMatchObject([
    { resource: { valueQuantity: { value: 7 } } },
    { resource: { resourceType: 'DiagnosticReport' }, findings: [{ code: '2951-2', side: 'low' }] },
  ]);
});

it.each([
  [{ effectiveDateTime: '2025-01-01' }, 5.7],
  [{ focus: [{ display: 'Donor' }] }, 5.7],
  [{ effectiveDateTime: '2026-11-01', issued: RESULT_TIME }, 9],
  [range('5-125'), 9],
])('finds the cause of an alert by her own limits beside a value with %j', (more, value) => {
  const sent = report(potassium(9, more), potassium(5.7), potassium(4, { effectiveDateTime: '2062-11-22' }));
  expect(urgentResults(sent, ['alert:2823-3-high'], Date.parse(RESULT_TIME))).toMatchObject([
    { resource: { valueQuantity: { value } } },
  ]);
});

it('does not list a withdrawn result as a late report', () => {
  const late = potassium(5.4, range('3.5-5.1'), { effectiveDateTime: '2026-07-01', issued: RESULT_TIME });
  expect(screened(late).isLate).toBe(true);
  expect(screened({ ...late, status: 'entered-in-error' }).isLate).toBeUndefined();
});

it.each([
  ['5.5 L L 5.1', {}, ['bound']],
  ['5.5 U', { lowerLimit: 2.2 }, ['bound']],
  ['5.5 E 5.1', {}, []],
])('says whether the glucose series %s with %j was checked', (data, limits, unchecked) => {
  const valueSampledData = {
    origin: { value: 0, code: 'mmol/L' },
    period: 300_000,
    dimensions: 1,
    data,
    ...limits,
  };
  const series = observation({ code: result('15074-8', '').code, valueSampledData }, VITAL);
  expect(screened(series)).toMatchObject({ unchecked, needsReview: unchecked.length > 0 });
});
