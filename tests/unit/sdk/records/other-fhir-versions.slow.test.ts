import { describe, expect, it } from 'vitest';
import { resourceRecord } from '#client/sdk';
import { openClinic } from '../support/clinic.ts';

const order = (text: string) => ({
  resourceType: 'MedicationOrder',
  status: 'completed',
  dateWritten: '2026-11-03',
  medicationCodeableConcept: { text },
});

describe('a DSTU2 prescription', () => {
  it('is filed as medication, and is not duplicated if an earlier release filed it elsewhere', async () => {
    const { maria } = await openClinic();
    const patient = maria.keys.id;
    const [old, fresh] = [resourceRecord(order('Warfarin')), resourceRecord(order('Digoxin'))];
    expect(fresh).toMatchObject({ category: 'medication', month: '2026-11' });
    expect(fresh.keywords).toContain('digoxin');
    await maria.records.uploadOnce({ patient, records: [{ ...old, category: 'other', month: 'all' }] });

    const { uploaded, anchored } = await maria.records.uploadOnce({ patient, records: [old, fresh] });
    expect([uploaded.length, anchored]).toEqual([1, 1]);
    const selection = { patient, categories: ['medication'], months: ['2026-11'], keywords: '*' };
    expect((await maria.records.search(selection)).hits).toHaveLength(1);
  });
});
