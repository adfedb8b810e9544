import { describe, expect, it } from 'vitest';
import { ENGLISH_DISPLAY_MESSAGES, renderPhrase, type Phrase } from '#client/clinical';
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
    expect(text(results[1]!.previous!.value)).toBe('1.4 mg/dL');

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
});
