import { beforeAll, describe, expect, it, vi } from 'vitest';
import {
  anyValueKeywords,
  HEART_RATE,
  SYSTOLIC,
  completeQueryYear,
  ENGLISH_DISPLAY_MESSAGES,
  renderPhrase,
  searchTermsOf,
} from '#client/clinical';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { openClinic, registerAndApprove, type Clinic } from '../../sdk/support/clinic.ts';
import { allergyFixture, fakeWorkerContext, uploadRecordFixture } from './helpers.ts';

let clinic: Clinic;
beforeAll(async () => {
  clinic = await openClinic();
});

describe('a search for a word', () => {
  it('matches a prefix, a typo, a flag and a day, and opens each record once', async () => {
    const { network } = clinic;
    const patient = await registerAndApprove(network, 'rosa', 'patient');
    const result = (text: string, day: string, flag: string, value = 5) => ({
      resourceType: 'Observation',
      status: 'final',
      category: [{ coding: [{ code: 'laboratory' }] }],
      code: { text },
      effectiveDateTime: `${day}T23:30:00-05:00`,
      valueQuantity: { value, unit: 'mmol/L' },
      interpretation: [{ coding: [{ code: flag }] }],
    });
    const results = [
      result('Creatinine in serum', '2026-11-12', 'N', 0.07),
      result('Potassium in serum', '2026-11-13', 'H'),
      result('Sodium in urine', '2019-03-01', 'L'),
    ];
    await patient.records.upload({ patient: patient.keys.id, records: results.map(uploadRecordFixture) });
    const rosa = fakeWorkerContext(patient);
    const found = async (typed: string) => {
      const input = { patient: '', keywords: [typed], count: 10 };
      const { rows, similar } = await recordCalls['record.buildRecordList'](rosa, input);
      return [
        rows.map(({ read }) => renderPhrase(read!.head, ENGLISH_DISPLAY_MESSAGES).split(' ')[0]).join(),
        similar?.words.join(),
      ];
    };
    const opening = vi.spyOn(patient.records, 'openAvailable');
    expect(await found('potassium')).toEqual(['Potassium', undefined]);
    const expected = {
      creati: ['Creatinine', 'creatinine'],
      potasium: ['Potassium', 'potassium'],
      'pota ser high': ['Potassium', 'potassium,serum'],
      high: ['Potassium', undefined],
      low: ['Sodium', undefined],
      '2026-11-12': ['Creatinine', undefined],
      'ser 13 November 2026': ['Potassium', 'serum'],
      '13/11/2026': ['Potassium', undefined],
      '11/13/2026': ['Potassium', undefined],
      '2019': ['Sodium', undefined],
      'sodium serum': ['Sodium', undefined],
      warfarin: ['', undefined],
      zolpidem: ['', ''],
    };
    for (const [typed, rows] of Object.entries(expected)) expect(await found(typed), typed).toEqual(rows);
    expect(opening.mock.calls.flatMap(([hits]) => hits)).toHaveLength(results.length);
    // The 12th of November, or the 11th of December.
    await expect(found('12/11/2026')).rejects.toMatchObject({ facts: { what: 'no keyword' } });
  });

  it('interprets a date without a year as the most recent such day, and recognises everyday names of measurements', () => {
    const typed = ['20 Dec', '26-Dec', '27 december', '2 tablets', 'may'];
    expect(typed.map((query) => completeQueryYear(query, new Date(2026, 11, 26, 9)))).toEqual([
      '20 Dec 2026',
      '26-Dec 2026',
      '27 december 2025',
      '2 tablets',
      'may',
    ]);
    expect(searchTermsOf('BP pulse')).toEqual([
      ['bp', 'loinc:85354-9', ...anyValueKeywords(SYSTOLIC)],
      ['pulse', 'loinc:8867-4', ...anyValueKeywords(HEART_RATE)],
    ]);
  });

  it("tells the user when the search ran on the institution's node, which can see which records match", async () => {
    const { network } = clinic;
    // Use only one category, since queries go through each of its months.
    const patient = await registerAndApprove(network, 'quinn', 'patient');
    const records = [uploadRecordFixture(allergyFixture('Peanut', { recordedDate: '2026-11-02' }))];
    await patient.records.upload({ patient: patient.keys.id, records });
    const search = async (keywords: string[]): Promise<boolean> => {
      const again = fakeWorkerContext(network.client(patient.keys));
      return (await recordCalls['record.buildRecordList'](again, { patient: '', keywords, count: 10 }))
        .wasAsked;
    };
    expect(await search(['peanut'])).toBe(false);
    network.tampering = { isWithoutLog: true };
    try {
      expect([await search(['peanut']), await search([])]).toEqual([true, false]);
    } finally {
      network.tampering = {};
    }
  });
});
