import { describe, expect, it } from 'vitest';
import {
  ENGLISH_DISPLAY_MESSAGES,
  KEY_INFORMATION_KEYWORDS,
  keywordsOf,
  renderPhrase,
  type Phrase,
} from '#client/clinical';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { openClinic, registerAndApprove } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext, uploadRecordFixture } from './helpers.ts';

const text = (phrase: Phrase | null): string => renderPhrase(phrase ?? '', ENGLISH_DISPLAY_MESSAGES);
const daysAgo = (days: number): string => new Date(Date.now() - days * 86_400_000).toISOString();
const loinc = (code: string) => ({ coding: [{ system: 'http://loinc.org', code }] });
const category = [{ coding: [{ code: 'laboratory' }] }];

const result = (code: object, days: number, more: object) => ({
  resourceType: 'Observation',
  status: 'final',
  category,
  code,
  effectiveDateTime: daysAgo(days),
  ...more,
});

describe('laboratory results in the dashboard', () => {
  it('shows a range as it was written if only one of its bounds could be read', async () => {
    const patient = await registerAndApprove((await openClinic()).network, 'ines', 'patient');
    const ranged = (name: string, range: object) =>
      result({ text: name }, 1, { valueQuantity: { value: 2, unit: 'U/L' }, referenceRange: [range] });
    await patient.createResource(ranged('Alpha', { low: { value: 0.4 }, text: '0.4 - 4.000' }));
    await patient.createResource(ranged('Beta', { low: { value: 0.4 }, text: '>= 0.4' }));
    const page = fakeWorkerContext(patient);
    const { results } = await recordCalls['record.getLatestMeasurements'](page, { patient: '' });
    expect(results.map(({ writtenRange }) => writtenRange).toSorted()).toEqual(['0.4 - 4.000', undefined]);
  });

  it('lists an urgent culture first, and trends one test across codes and units without mixing in urine results', async () => {
    const patient = await registerAndApprove((await openClinic()).network, 'irma', 'patient');
    const quantity = (value: number, unit: string) => ({ valueQuantity: { value, unit } });
    const resources = [
      result(loinc('2160-0'), 400, quantity(0.9, 'mg/dL')),
      result({ text: 'Creatinine' }, 300, quantity(1.4, 'mg/dL')),
      result({ text: 'Creatinine' }, 200, { id: 'urine', ...quantity(120, 'mg/dL') }),
      result({ text: 'Urine chemistry' }, 200, {
        resourceType: 'DiagnosticReport',
        result: [{ reference: 'Observation/urine' }],
      }),
      result(loinc('14682-9'), 1, quantity(310, 'umol/L')),
      result({ text: 'Blood culture' }, 2, {
        valueCodeableConcept: { text: 'MRSA' },
        interpretation: [{ coding: [{ code: 'AA' }] }],
      }),
    ];
    await patient.records.upload({ patient: patient.keys.id, records: resources.map(uploadRecordFixture) });
    const irma = fakeWorkerContext(patient);

    const { results } = await recordCalls['record.getLatestMeasurements'](irma, { patient: '' });
    expect(results.map(({ course, value, flags }) => [text(course.name), text(value), flags[0]])).toEqual([
      ['Blood culture', 'MRSA', 'critical'],
      ['Creatinine', '310 umol/L', undefined],
      ['Creatinine (urine)', '120 mg/dL', undefined],
    ]);
    expect(text(results[1]!.previous!.value)).toBe('124 umol/L');

    const trend = await recordCalls['record.getTrend'](irma, { patient: '', record: results[1]!.record });
    expect(trend.found.map(({ lines }) => Array.from(lines[0]!.values, Math.round))).toEqual([
      [80, 124, 310],
    ]);
    expect(trend.histories[0]?.results.map(({ value }) => text(value))).toEqual([
      '310 umol/L',
      '1.4 mg/dL',
      '0.9 mg/dL',
    ]);
  });

  it('finds the results inside a report for their trends, but takes the report for neither a repeat nor key information', async () => {
    const patient = await registerAndApprove((await openClinic()).network, 'irma', 'patient');
    const potassium = (days: number, more = {}) =>
      result(loinc('2823-3'), days, { valueQuantity: { value: 4.1, unit: 'mmol/L' }, ...more });
    const antibody = (days: number, more = {}) =>
      result({ text: 'HIV antibody' }, days, { valueString: 'Negative', ...more });
    const report = (days: number, contained: object[]) =>
      result({ text: 'Screen' }, days, {
        resourceType: 'DiagnosticReport',
        contained: contained.map((one, i) => ({ ...one, id: `r${i}` })),
        result: contained.map((_, i) => ({ reference: `#r${i}` })),
      });
    const ferritin = result(loinc('2276-4'), 400, { valueQuantity: { value: 8, unit: 'ug/L' } });
    const serology = report(30, [antibody(30)]);
    const resources = [
      report(400, [potassium(400), ferritin]),
      serology,
      antibody(2),
      ...Array.from({ length: 140 }, (_, i) => potassium(1 + 2 * i)),
    ];
    await patient.records.upload({ patient: patient.keys.id, records: resources.map(uploadRecordFixture) });
    const irma = fakeWorkerContext(patient);

    const { results } = await recordCalls['record.getLatestMeasurements'](irma, { patient: '' });
    const counts: Record<string, number | undefined> = {};
    for (const { course, record } of results) {
      const { histories } = await recordCalls['record.getTrend'](irma, { patient: '', record });
      const name = text(course.name);
      counts[name] = histories.find((one) => text(one.name) === name)?.results.length ?? 1;
    }
    expect(counts).toEqual({ Ferritin: 1, 'HIV antibody': 2, Potassium: 141 });
    const keywords = keywordsOf(serology, { category: 'laboratory', month: 'all' });
    expect(keywords.filter((one) => KEY_INFORMATION_KEYWORDS.includes(one))).toEqual([]);
  });
});
