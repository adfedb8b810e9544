import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { getDoctorHome } from '../../../../dashboard/app/worker/doctor/home.ts';
import { downloadAll } from '../../../../dashboard/app/worker/patient/download.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import type { ChartRef } from '../../../../dashboard/app/worker/record/resolve-access.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { shareWithBob, writeUnderLostKey } from '../../sdk/support/search-gaps.ts';
import { letter, RESTRICTED_CODE } from '../../sdk/withholding/letters.ts';
import { allergy, openScene } from '../../sdk/withholding/scene.ts';
import { allergyFixture, fakeWorkerContext, uploadRecordFixture } from './helpers.ts';

const NOW = new Date().toISOString();
const MONTH = NOW.slice(0, 7);
const PULSE = uploadRecordFixture({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ code: 'vital-signs' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  effectiveDateTime: NOW,
  valueQuantity: { value: 71, unit: '/min', code: '/min', system: 'http://unitsofmeasure.org' },
});
const PENICILLIN = uploadRecordFixture(allergyFixture('Penicillin', { recordedDate: NOW }));

/** Returns the gap that each page's proof reports, and the reason why no allergy is listed. */
async function told(context: WorkerContext, whose: ChartRef) {
  const holds = await recordCalls['record.getKeyInformation'](context, whose);
  const list = await recordCalls['record.buildRecordList'](context, { ...whose, keywords: [], count: 10 });
  const search = await recordCalls['record.buildRecordList'](context, {
    ...whose,
    keywords: ['penicillin'],
    count: 10,
  });
  const latest = await recordCalls['record.getLatestMeasurements'](context, whose);
  const series = await recordCalls['record.loadSeriesPlots'](context, { ...whose, code: '8867-4', days: 92 });
  return {
    gaps: [...new Set([holds, list, search, latest, series].map(({ proof }) => proof?.gap))],
    isComplete: [list, search, series].some(({ isComplete }) => isComplete),
    allergies: holds.banner.gap,
  };
}

async function withPulse() {
  const clinic = await openClinic();
  const patient = clinic.maria.keys.id;
  await clinic.maria.records.upload({ patient, records: [PULSE] });
  return { clinic, patient };
}

describe('the pages of a record', () => {
  it('never marks the record as complete when it has entries under keys that the reader lacks', async () => {
    const { clinic, patient } = await withPulse();
    const [alice, maria] = [fakeWorkerContext(clinic.alice, 'doctor'), fakeWorkerContext(clinic.maria)];
    const whose = { patient: toHex(patient) };
    expect(await told(alice, whose)).toEqual({ gaps: [undefined], isComplete: true, allergies: null });
    await writeUnderLostKey(clinic, PENICILLIN);
    const lacking = { gaps: ['keys-missing'], isComplete: false, allergies: 'incomplete' };
    expect(await told(alice, whose)).toEqual(lacking);
    expect(await told(maria, { patient: '' })).toEqual(lacking);
    expect(await downloadAll(maria)).toMatchObject({ isComplete: false });
  });

  it('never marks a share as complete once it no longer covers newer records', async () => {
    const { clinic, patient } = await withPulse();
    const grant = await shareWithBob(clinic, ['vital-signs', 'allergy'], MONTH);
    const [bob, whose] = [fakeWorkerContext(clinic.bob, 'doctor'), { patient: '', grant: toHex(grant) }];
    expect(await told(bob, whose)).toEqual({ gaps: [undefined], isComplete: true, allergies: 'unshared' });
    await clinic.maria.care.startGeneration(patient);
    await clinic.maria.records.upload({ patient, records: [PENICILLIN] });
    expect(await told(bob, whose)).toEqual({
      gaps: ['share-outdated'],
      isComplete: false,
      allergies: 'incomplete',
    });
  });

  it('warns of an outdated share on the first page, even if the share covers nothing on that page', async () => {
    const { clinic, patient } = await withPulse();
    const study = uploadRecordFixture({ resourceType: 'ImagingStudy', status: 'available', started: NOW });
    await clinic.maria.records.upload({ patient, records: [study] });
    const grant = await shareWithBob(clinic, ['imaging'], MONTH);
    const [bob, whose] = [fakeWorkerContext(clinic.bob, 'doctor'), { patient: '', grant: toHex(grant) }];
    expect((await told(bob, whose)).gaps).toEqual([undefined]);
    await clinic.maria.care.startGeneration(patient);
    await clinic.maria.records.upload({ patient, records: [study] });
    expect(await told(bob, whose)).toMatchObject({ gaps: ['share-outdated'], isComplete: false });
  });

  it('shows "not shared" rather than "none" for categories outside a share', async () => {
    const { clinic, patient } = await withPulse();
    await clinic.maria.records.upload({ patient, records: [PENICILLIN] });
    const grant = await shareWithBob(clinic, ['vital-signs'], MONTH);
    const whose = { patient: '', grant: toHex(grant) };
    const { banner, sections } = await recordCalls['record.getKeyInformation'](
      fakeWorkerContext(clinic.bob, 'doctor'),
      whose,
    );
    expect(banner).toMatchObject({ allergies: [], gap: 'unshared' });
    expect(new Set(sections.map(({ gap }) => gap))).toEqual(new Set(['unshared']));
  });

  it('marks the lists that an unshared document concerns, and does not call the whole search partial', async () => {
    using scene = await openScene();
    await scene.own.create(allergy('Latex'));
    await scene.own.import(
      letter(2020, { Allergies: 'zqabacavir', Medicines: 'zqlithium' }, { header: RESTRICTED_CODE }),
    );
    const { grant } = await scene.share('allergy', 'medication');
    const { proof, banner, sections } = await recordCalls['record.getKeyInformation'](
      fakeWorkerContext(scene.bob, 'doctor'),
      { patient: '', grant: toHex(grant) },
    );
    expect(proof?.gap).toBeUndefined();
    expect(JSON.stringify(banner.omittedAllergies)).toContain('omitted.not-shared');
    const marked = sections.filter(({ lines }) => JSON.stringify(lines).includes('omitted.not-shared'));
    expect(marked.map(({ section }) => section)).toEqual(['allergies', 'drugs']);
    // A section with the gap `unshared` is not displayed.
    expect(marked.map(({ gap }) => gap)).not.toContain('unshared');
  });

  it("counts a patient once on a colleague's home page, however many shares he has", async () => {
    const { clinic } = await withPulse();
    for (const category of ['vital-signs', 'allergy']) await shareWithBob(clinic, [category], MONTH);
    expect(await getDoctorHome(fakeWorkerContext(clinic.bob, 'doctor'))).toMatchObject({ shared: 1 });
  });
});
