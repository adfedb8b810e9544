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
