import { afterEach, expect, it, vi } from 'vitest';
import { DAY_MS, HOUR_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, HEART_RATE, measure, renderPhraseInline } from '#client/clinical';
import { resourceRecord } from '#client/sdk';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { openClinic } from '../../sdk/support/clinic.ts';
import { fakeWorkerContext, uploadRecordFixture } from './helpers.ts';

afterEach(() => void vi.useRealTimers());

async function openClinicNow() {
  const clinic = await openClinic();
  vi.setSystemTime(clinic.network.timeMs);
  return clinic;
}

const dayOf = (daysAgo: number) => new Date(Date.now() - daysAgo * DAY_MS).toISOString().slice(0, 10);

/** Seven pulses of the past day, and one from three weeks ago. */
async function withPulses() {
  const clinic = await openClinicNow();
  const patient = clinic.maria.keys.id;
  const records = [500, 19, 16, 13, 10, 7, 4, 1].map((hours, i) => {
    const effective = new Date(Date.now() - hours * HOUR_MS).toISOString();
    return resourceRecord(
      measure(HEART_RATE, { value: 70 + i }, { subject: `Patient/${toHex(patient)}`, effective }),
    );
  });
  const written = await clinic.maria.records.upload({ patient, records });
  return { ...clinic, patient, ids: written.map(({ recordId }) => toHex(recordId)) };
}

it('gives the strip a course, and an entry the readings around it with their ids', async () => {
  const { alice, patient, ids } = await withPulses();
  const [page, chart] = [fakeWorkerContext(alice, 'doctor'), { patient: toHex(patient) }];
  const { found, focusMs } = await recordCalls['record.getReadingCourse'](page, {
    ...chart,
    record: ids[5]!,
  });
  const [{ values, records }] = found[0]!.lines;
  expect([...values]).toEqual([71, 72, 73, 74, 75, 76, 77]);
  expect(Array.from(records.indexes, (i) => records.ids[i])).toEqual(ids.slice(1));
  expect(focusMs).toBe(found[0]!.timesMs[4]);
  const { vitals } = await recordCalls['record.getLatestMeasurements'](page, chart);
  expect(vitals[0]!.course!.runs.map((run) => run.at(-1)![2])).toEqual([70, 77]);
});

it('opens the readings around a shared entry only on request', async () => {
  const { maria, bob, patient, ids } = await withPulses();
  const { grant } = await maria.sharing.grant({
    patient,
    delegate: bob.keys.id,
    categories: ['vital-signs'],
    expiresAtMs: Date.now() + DAY_MS,
  });
  const page = fakeWorkerContext(bob, 'doctor');
  const input = { patient: toHex(patient), grant: toHex(grant), record: ids[7]! };
  expect(await recordCalls['record.getReadingCourse'](page, input)).toMatchObject({
    found: [],
    isOnRequest: true,
  });
  const { found } = await recordCalls['record.getReadingCourse'](page, { ...input, isRequested: true });
  expect(found[0]!.timesMs).toHaveLength(7);
  const medicines = await recordCalls['record.getPlottedMedicines'](page, {
    ...input,
    fromMs: 0,
    withVersions: true,
  });
  expect(medicines).toMatchObject({ marks: [], isPartial: true });
});

it('marks a start, every change of dose and a stop, but no medicine that was never taken', async () => {
  const { network, maria, alice } = await openClinicNow();
  const patient = maria.keys.id;
  const medicine = (text: string, status: string, start = dayOf(20)) =>
    uploadRecordFixture({
      resourceType: 'MedicationStatement',
      status,
      medicationCodeableConcept: { text },
      effectivePeriod: { start },
      dosage: [{ text: 'One daily' }],
    });
  const records = [
    medicine('Metoprolol', 'active'),
    medicine('Warfarin', 'entered-in-error'),
    medicine('Aspirin', 'not-taken'),
    medicine('Digoxin', 'intended'),
    medicine('Ramipril', 'active', dayOf(0).slice(0, 7)),
    uploadRecordFixture({
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationCodeableConcept: { text: 'Thyroxine' },
      effectiveDateTime: dayOf(25),
    }),
  ];
  await alice.records.upload({ patient, records });
  const chart = alice.chart({ patient });
  await chart.changeDose('Metoprolol', { dose: 'Two daily' });
  await chart.changeDose('Metoprolol', { dose: 'Three daily' });
  await chart.stopMedication('Metoprolol');
  const page = fakeWorkerContext(network.client(alice.keys), 'doctor');
  const read = (withVersions: boolean) =>
    recordCalls['record.getPlottedMedicines'](page, { patient: toHex(patient), fromMs: 0, withVersions });
  expect((await read(false)).isPartial).toBe(true);
  const { marks, isPartial } = await read(true);
  expect(marks.map(({ kind, name, dose }) => [kind, name, dose])).toEqual([
    ['listed', 'Thyroxine', ''],
    ['started', 'Metoprolol', ''],
    ['changed', 'Metoprolol', 'Two daily'],
    ['changed', 'Metoprolol', 'Three daily'],
    ['stopped', 'Metoprolol', ''],
  ]);
  expect([isPartial, new Set(marks.map(({ record }) => record)).size]).toEqual([false, 2]);
});

/** Plays steps such as `alice dose 50` on a medicine that began with 25 mg, and returns what its plot says. */
async function marksAfter(writer: string, steps: string) {
  const clinic = await openClinicNow();
  const patient = clinic.maria.keys.id;
  const pageOf = (who) => fakeWorkerContext(clinic[who], who === 'alice' ? 'doctor' : 'patient');
  const locate = (who, record = '') => ({ patient: who === 'alice' ? toHex(patient) : '', record });
  const save = async (who, record, entry) =>
    (await entryCalls['entry.saveEntry'](pageOf(who), { ...locate(who, record), entry })).id;
  const blank = { kind: 'drug', severity: '', note: '', isOver: false, isNone: false };
  let record = await save(writer, '', { ...blank, name: 'Metoprolol', detail: '25', since: dayOf(20) });
  for (const [i, step] of steps.split(', ').entries()) {
    const [who = '', act, dose] = step.split(' ');
    const chart = clinic[who].chart({ patient });
    const date = dayOf(10 - i);
    if (act === 'edit' || act === 'resume') {
      const entry = await entryCalls['entry.readEntry'](pageOf(who), locate(who, record));
      record = await save(who, record, {
        ...entry,
        ...(dose ? { detail: dose } : { isOver: false, until: '' }),
      });
    } else {
      const written = await {
        dose: () => chart.changeDose('Metoprolol', { dose, date }),
        stop: () => chart.stopMedication('Metoprolol', { date }),
        accept: () => chart.acceptCorrection(fromHex(record)),
        reject: () => chart.rejectCorrection(fromHex(record)),
      }[act!]!();
      record = toHex([written].flat()[0].recordId);
    }
  }
  const { marks, isPartial } = await recordCalls['record.getPlottedMedicines'](
    fakeWorkerContext(clinic.network.client(clinic.alice.keys), 'doctor'),
    { patient: toHex(patient), fromMs: 0, withVersions: true },
  );
  const texts = marks.map(({ kind, dose }) =>
    `${kind} ${renderPhraseInline(dose, ENGLISH_DISPLAY_MESSAGES)}`.trim(),
  );
  return [...texts, ...(isPartial ? ['partial'] : [])].join(', ');
}

it.each([
  ['alice', 'alice dose 50, maria dose 10, alice reject', 'started, changed 50'],
  ['alice', 'alice dose 50, maria dose 10, alice accept', 'started, changed 50, changed 10'],
  ['alice', 'maria dose 10, alice dose 50', 'started, changed 50'],
  ['alice', 'alice dose 50, alice dose 75, maria edit 10, alice reject', 'started, changed 50, changed 75'],
  ['maria', 'maria dose 50, alice stop', 'started, changed 50, stopped'],
  ['alice', 'alice edit 100', 'started 100'],
  ['alice', 'alice dose 50, alice dose 1000, alice edit 100', 'started, changed 50, partial'],
  ['alice', 'alice dose 50, alice stop, alice resume', 'started, changed 50, partial'],
  ['alice', 'alice dose 500, alice stop, alice resume, alice edit 50', 'started, partial'],
  ['alice', 'alice dose 500, alice edit 50, alice dose 75', 'started, changed 75, partial'],
])('marks only doses that held, for a medicine from %s after: %s', async (writer, steps, expected) => {
  expect(await marksAfter(writer, steps)).toBe(expected);
});
