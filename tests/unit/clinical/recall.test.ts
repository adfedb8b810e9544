/** Which diagnoses and results a recall list counts. */
import { expect, it } from 'vitest';
import {
  createRecordContext,
  currentValuesOf,
  findCondition,
  parseConditions,
  parseTest,
  wantedKeywords,
} from '#client/clinical';
import { dueOf } from '../../../client/sdk/teamwork/recall/due.ts';
import { coded, observation, part, snomed } from './results.ts';

const nowMs = Date.parse('2027-01-05T12:00:00Z');
const icd = (code: string, text?: string, system = 'http://hl7.org/fhir/sid/icd-10') =>
  coded(system, code, text);
const status = (code: string) => ({ coding: [{ code }] });

it.each<[string, object | string, string | undefined, object?]>([
  ['diabetes', icd('E11.9'), 'certain'],
  ['diabetes', icd('E11.311', undefined, 'http://hl7.org/fhir/sid/icd-10-cm'), 'certain'],
  ['diabetes', icd('E119', undefined, 'urn:oid:2.16.578.1.12.4.1.1.7110'), 'certain'],
  ['diabetes', snomed('44054006'), 'certain'],
  ['diabetes', 'T2DM', 'certain'],
  ['diabetes', 'Diabetes mellitus, type II', 'certain'],
  ['diabetes', 'Diabetes insipidus', undefined],
  ['diabetes', icd('E23.2', 'Central diabetes insipidus'), undefined],
  ['diabetes', 'Diabetes insipidus and diabetes mellitus', 'wording'],
  ['diabetes', 'Prediabetes', undefined],
  ['diabetes', 'Diabetes?', 'wording'],
  ['diabetes', 'Gestational diabetes', 'wording'],
  ['diabetes', 'Diabète de type 2', 'wording'],
  ['diabetes', 'E11.9', 'wording'],
  ['diabetes', icd('I10'), undefined],
  ['diabetes', 'Asthma', undefined],
  ['diabetes', snomed('38341003'), undefined],
  ['diabetes', snomed('422014003'), 'code-only'],
  ['diabetes', coded('urn:icpc-2', 'T90'), 'code-only'],
  ['diabetes', 'T2DM', 'unconfirmed', { verificationStatus: status('provisional') }],
  ['diabetes', 'T2DM', undefined, { verificationStatus: status('refuted') }],
  ['diabetes', 'T2DM', undefined, { verificationStatus: status('entered-in-error') }],
  ['diabetes', 'T2DM', undefined, { clinicalStatus: status('resolved') }],
  ['diabetes', 'T2DM', 'certain', { clinicalStatus: status('remission') }],
  ['type 2 diabetes', 'Type 1 diabetes', undefined],
  ['type 2 diabetes', 'Diabetes mellitus', 'wording'],
  ['icd-10:E11', icd('E11.9'), 'certain'],
  ['E10 E11', icd('E10.1'), 'certain'],
  ['E11', icd('E10.9', 'Diabetes'), undefined],
  ['E11', 'T2DM', 'wording'],
  ['E11.2', icd('E11'), 'wording'],
  ['hypertension', 'Pulmonary hypertension', undefined],
  ['gout, asthma', 'Gout', 'certain'],
  ['gout', 'Tophaceous gout', 'wording'],
  ['gout', icd('M10.0'), 'code-only'],
])('asked for %s, takes %j as %s', (asked, code, expected, more = {}) => {
  const condition = {
    resourceType: 'Condition',
    code: typeof code === 'string' ? { text: code } : code,
    ...more,
  };
  const match = findCondition(parseConditions(asked), createRecordContext([condition], { nowMs }));
  expect(match && (match.doubt ?? 'certain')).toBe(expected);
});

const a1c = (
  value: Parameters<typeof part>[1],
  date: string | undefined,
  more: object = {},
  test = '4548-4',
) => observation(part(test, value), { effectiveDateTime: date }, more);
const FINE = a1c([6.5, '%'], '2026-11-01');
const HIGH = a1c([9, '%'], '2026-10-01');

function due(resources: object[], test = 'HbA1c', limits: object = { unit: 'mmol/mol', above: 64 }) {
  const records = resources.map((resource, i) => ({
    recordId: `${i}`,
    writer: '',
    isAmended: false,
    resource,
  }));
  const query = { condition: '', test, olderThanMonths: 6, ...limits };
  const values = currentValuesOf(
    { ...parseTest(test), ...limits },
    records,
    createRecordContext(resources, { nowMs }),
  );
  const found = dueOf(values, query, nowMs);
  return (
    found &&
    [...found.reasons, found.result?.value, found.other?.doubt].filter((one) => one !== undefined).join(' ')
  );
}

it.each<[string, object[], string | undefined]>([
  ['no result', [], 'no-result'],
  ['a fine result after a high one', [HIGH, FINE], undefined],
  ['a per cent value', [HIGH], 'above 74.9'],
  ['the limit itself', [a1c([64, 'mmol/mol'], '2026-12-01', {}, '59261-8')], undefined],
  ['six months to the day', [a1c([6, '%'], '2026-07-05')], undefined],
  ['a day more', [a1c([6, '%'], '2026-07-04')], 'old 42.1'],
  ['a withdrawn result', [HIGH, { ...FINE, status: 'entered-in-error' }], 'above 74.9'],
  ['a fine preliminary one', [HIGH, { ...FINE, status: 'preliminary' }], 'above 74.9 unconfirmed'],
  [
    'a high preliminary one',
    [FINE, a1c([9, '%'], '2026-12-01', { status: 'preliminary' })],
    'above 47.5 unconfirmed',
  ],
  ['a date in the future', [HIGH, a1c([6, '%'], '2027-03-01')], 'above 74.9 future'],
  ['no date', [a1c([6, '%'], undefined)], 'no-result undated'],
  ['two results of one day', [FINE, a1c([9, '%'], '2026-11-01')], 'above 74.9'],
  ['words', [a1c('See comment', '2026-12-01')], 'not-compared'],
  ['no unit', [FINE, a1c([9], '2026-12-01')], 'not-compared'],
  ['a high bound', [a1c([130, 'mmol/mol', '>'], '2026-12-01')], 'above 130'],
  ['a low bound', [a1c([20, 'mmol/mol', '<'], '2026-12-01')], undefined],
  [
    'a name that only contains it',
    [FINE, a1c([90, 'mmol/mol'], '2026-12-01', {}, 'HbA1c POCT Afinion')],
    'above 47.5 test',
  ],
  ['another test', [a1c([140, 'g/L'], '2026-12-01', {}, 'Haemoglobin')], 'no-result'],
])('judges %s', (_, resources, expected) => expect(due(resources)).toBe(expected));

it('takes a vital sign from its series, in the unit that was asked for', () => {
  const weight = (value: number, effectiveDateTime: string) =>
    observation(part('29463-7', [value, '[lb_av]']), {
      category: [status('vital-signs')],
      effectiveDateTime,
    });
  const weights = [weight(230, '2026-12-01'), weight(150, '2027-03-01'), weight(140, '2026-11-01')];
  expect(due(weights, '29463-7', { unit: 'kg', above: 100 })).toBe('above 104 future');
});

it('refuses an unknown test, and looks for HbA1c without opening every haemoglobin', () => {
  expect(['HbA1x', 'Blood pressure', ''].map(parseTest)).toEqual([undefined, undefined, undefined]);
  expect(wantedKeywords(parseTest('hba1c'))).not.toContain('haemoglobin');
});
