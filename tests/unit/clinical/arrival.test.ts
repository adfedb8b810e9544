import { expect, it } from 'vitest';
import { createRecordContext, isArrival, isNoteOrFinding, type Resource } from '#client/clinical';
import { observation, result, RESULT_TIME, VITAL } from './results.ts';

const contextOf = (resource: Resource) => createRecordContext([resource], { nowMs: Date.parse(RESULT_TIME) });
const report = (more: object): Resource => observation({ resourceType: 'DiagnosticReport', ...more });
const under = (code: string): object => ({ category: [{ coding: [{ code }] }] });
const DEVICE = { device: { display: 'Model 7' } };

it.each<[string, boolean, Resource]>([
  [
    'a comment without a value',
    true,
    observation({ code: { text: 'Film' }, note: [{ text: 'Blasts seen' }] }),
  ],
  ['a report in words', true, report({ conclusion: 'Blasts seen' })],
  ['a cancelled report', true, report({ status: 'cancelled' })],
  [
    'a report that has only this month as its date',
    true,
    report({ effectiveDateTime: RESULT_TIME.slice(0, 7) }),
  ],
  ['an old report', false, report({ effectiveDateTime: '2020' })],
  ['a withdrawn report', false, report({ status: 'entered-in-error' })],
  ["a scanner's finding", true, result('Impression', 'Free air', under('imaging'), DEVICE)],
  ["a bedside analyser's result", true, result('Ketones', [5, 'mmol/L'], under('exam'), DEVICE)],
  ["a wearable's own metric", false, result('Stress level', [40], { category: undefined }, DEVICE)],
  ["a sensor's glucose", false, result('99504-3', [100, 'mg/dL'])],
  ['a vital sign', false, result('8867-4', [70, '/min'], VITAL)],
])('whether %s is an arrival: %s', (_, expected, resource) => {
  expect(isArrival(resource, contextOf(resource))).toBe(expected);
});

it.each<[boolean, Resource]>([
  [false, result('SARS-CoV-2 RNA', 'Detected')],
  [false, result('Syphilis antibodies', 'Reactive')],
  [false, result('Ammonia', [300, 'umol/L'])],
  [false, result('Swab', 'Streptococcus', { specimen: { display: 'Throat' } })],
  [true, result('Chest', 'Clear')],
  [true, result('Intraocular pressure', [15, 'mmHg'])],
])('says %s of whether a typed examination is a bedside finding: %j', (expected, one) => {
  const resource = { ...one, ...under('exam') };
  expect(isNoteOrFinding(resource, contextOf(resource))).toBe(expected);
});
