import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import type { PhrClient } from '#client/sdk';
import {
  chartEntryResource,
  ENGLISH_DISPLAY_MESSAGES,
  matchesAllergen,
  renderPhraseInline,
  type ChartEntry,
  type Phrase,
} from '#client/clinical';
import { addNote } from '../../../../dashboard/app/worker/doctor/notes.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { patientCalls } from '../../../../dashboard/app/worker/patient/calls.ts';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import type { WorkerContext } from '../../../../dashboard/app/worker/rpc/context.ts';
import { fhirPackageErrors } from '../../clinical/fhir-validators.ts';
import { openClinic } from '../../sdk/support/clinic.ts';

const contextOf = (client: PhrClient, role: string) =>
  ({
    signedIn: () => ({ client, person: { id: toHex(client.keys.id), role, name: '' } }),
    signal: new AbortController().signal,
    progress: () => undefined,
    part: () => undefined,
  }) as unknown as WorkerContext;

async function openChart() {
  const { maria, alice, bob } = await openClinic();
  const [doctor, patient] = [contextOf(alice, 'doctor'), toHex(maria.keys.id)];
  const section = async (name: string): Promise<string[]> => {
    const { sections } = await recordCalls['record.getKeyInformation'](doctor, { patient });
    return sections.find((one) => one.section === name)?.lines.map((line) => text(line.text)) ?? [];
  };
  return {
    maria,
    own: contextOf(maria, 'patient'),
    doctor,
    stranger: contextOf(bob, 'doctor'),
    patient,
    section,
  };
}

const text = (phrase: Phrase): string => renderPhraseInline(phrase, ENGLISH_DISPLAY_MESSAGES);
const effective = new Date(Date.now() - 60_000).toISOString();
const POTASSIUM: ChartEntry = {
  kind: 'result',
  test: 'Potassium',
  value: 7.2,
  unit: 'mmol/L',
  low: 3.5,
  high: 5.1,
  flag: '',
  effective,
};
const CULTURE: ChartEntry = {
  kind: 'result',
  test: 'Blood culture',
  value: 'MRSA',
  unit: '',
  flag: 'AA',
  effective,
};
const VACCINATION: ChartEntry = { kind: 'vaccination', vaccine: 'Influenza', date: '2025-10-02', lot: 'X1' };
const BLOOD_GROUP: ChartEntry = { kind: 'blood-group', group: 'A+' };
const CONTACT: ChartEntry = { kind: 'contact', name: 'Jo Keller', relationship: 'Son', phone: '030 123456' };

it('chart entries are valid FHIR, and malformed ones are refused', () => {
  const by = {
    id: 'a',
    subject: 'Patient/b',
    author: 'cd'.repeat(32),
    isProfessional: false,
    now: effective,
  };
  for (const entry of [POTASSIUM, CULTURE, VACCINATION, BLOOD_GROUP, CONTACT])
    expect(fhirPackageErrors(chartEntryResource(entry, by))).toEqual([]);
  for (const entry of [
    { ...POTASSIUM, value: Number.NaN },
    { ...POTASSIUM, low: 9 },
    { ...VACCINATION, date: 'soon' },
    { ...CONTACT, name: ' ' },
  ])
    expect(() => chartEntryResource(entry, by)).toThrow(
      expect.objectContaining({ code: 'profile-violated' }),
    );
});

it('a doctor writes results, readings, vaccinations, files, imports and notes, and the patient reads them', async () => {
  const { own, doctor, stranger, patient, section } = await openChart();
  const reading = { patient, readings: [{ code: '85354-9', value: 150, second: 95 }], effective };
  const upload = { patient, upload: 'u', title: 'Scan', date: effective, file: new File(['x'], 'a.dcm') };
  const file = new File(
    [JSON.stringify({ resourceType: 'Condition', id: 'c', code: { text: 'Gout' } })],
    'c.json',
  );
  for (const entry of [POTASSIUM, CULTURE, VACCINATION])
    await entryCalls['entry.addChartEntry'](doctor, { patient, entry });
  await patientCalls['patient.addObservations'](doctor, reading);
  const note = await addNote(doctor, { patient, title: 'Visit <b>today</b>', text: 'Well.' });
  await patientCalls['patient.uploadDocument'](doctor, upload);
  await patientCalls['patient.uploadDocument'](doctor, {
    ...upload,
    title: 'Letter',
    file: new File(['y'], 'a.txt', { type: 'text/plain' }),
  });
  expect(await patientCalls['patient.importFile'](doctor, { patient, file })).toMatchObject({ stored: 1 });
  expect(await patientCalls['patient.lastImport'](doctor)).toBeNull();

  const { vitals, results } = await recordCalls['record.getLatestMeasurements'](own, { patient: '' });
  expect(vitals.map(({ value }) => text(value))).toEqual([expect.stringContaining('150/95')]);
  expect(results.map(({ flags }) => flags.includes('critical'))).toEqual([true, true]);
  expect(await section('immunizations')).toEqual([expect.stringContaining('Influenza')]);
  expect(await section('conditions')).toEqual([expect.stringContaining('Gout')]);
  expect((await recordCalls['record.getKeyInformation'](own, { patient: '' })).lastNote).toBe(note.id);
  const { rows } = await recordCalls['record.buildRecordList'](own, {
    patient: '',
    categories: ['document'],
    count: 60,
  });
  expect(rows.map(({ read }) => text(read?.head ?? ''))).toEqual(
    expect.arrayContaining(['Visit <b>today</b>', 'Scan', 'Letter']),
  );

  for (const write of [
    () => entryCalls['entry.addChartEntry'](stranger, { patient, entry: CONTACT }),
    () => entryCalls['entry.listAllergens'](stranger, { patient }),
    () => patientCalls['patient.addObservations'](stranger, reading),
    () => patientCalls['patient.uploadDocument'](stranger, upload),
    () => patientCalls['patient.importFile'](stranger, { patient, file }),
  ])
    await expect(write()).rejects.toMatchObject({ code: 'no-access' });
});

it('the header labels a self-reported blood group, and warns when recorded blood groups disagree', async () => {
  const { own, doctor, patient } = await openChart();
  await entryCalls['entry.addChartEntry'](own, { patient: '', entry: { kind: 'blood-group', group: 'A-' } });
  await entryCalls['entry.addChartEntry'](doctor, { patient, entry: BLOOD_GROUP });
  const { banner } = await recordCalls['record.getKeyInformation'](doctor, { patient });
  expect(banner.bloodGroup?.map(text).toSorted()).toEqual(
    expect.arrayContaining([
      expect.stringMatching(/^A negative \(self-reported\)/),
      expect.stringMatching(/^A\+/),
      text({ word: 'blood-groups-disagree' }),
    ]),
  );
});

it('next of kin appear in the emergency summary, and can be removed', async () => {
  const { maria, own, section } = await openChart();
  await patientCalls['patient.enableEmergencyAccess'](own, undefined as never);
  const { id } = await entryCalls['entry.addChartEntry'](own, { patient: '', entry: CONTACT });
  const listed = [expect.stringMatching(/Jo Keller.*Son.*030 123456/)];
  expect(await section('contacts')).toEqual(listed);
  await maria.emergencies.refresh(maria.keys.id);
  const summary = await patientCalls['patient.getEmergencySummary'](own);
  expect(
    summary?.sections.find((one) => one.section === 'contacts')?.lines.map((line) => text(line.text)),
  ).toEqual(listed);
  await entryCalls['entry.markEnteredInError'](own, { patient: '', record: id });
  expect(await section('contacts')).toEqual([]);
});

it('an allergy without a reaction keeps its severity, and is available to the medicine form', async () => {
  const { doctor, patient, section } = await openChart();
  const entry = {
    kind: 'allergy',
    name: 'Penicillin',
    detail: '',
    severity: 'severe',
    since: '',
    note: '',
    isOver: false,
    isNone: false,
  } as const;
  const { id } = await entryCalls['entry.saveEntry'](doctor, { patient, record: '', entry });
  expect(await entryCalls['entry.readEntry'](doctor, { patient, record: id })).toEqual(entry);
  expect(await section('allergies')).toEqual([expect.stringContaining('severe')]);
  expect(await entryCalls['entry.listAllergens'](doctor, { patient })).toMatchObject({
    allergies: [{ names: ['Penicillin'] }],
    isComplete: true,
  });
});

it.each(['#m', 'Medication/m'])(
  'a correction shows and keeps the drug %s, with its strength',
  async (reference) => {
    const { maria, own, section } = await openChart();
    const strength = { numerator: { value: 5, unit: 'mg' }, denominator: { value: 1, unit: 'mL' } };
    const ingredient = [{ itemCodeableConcept: { text: 'Morphine' }, strength }];
    const drug = { resourceType: 'Medication', id: 'm', code: { text: 'Oramorph' }, ingredient };
    const taken = {
      resourceType: 'MedicationStatement',
      id: 's',
      status: 'active',
      subject: { reference: `Patient/${toHex(maria.keys.id)}` },
      medicationReference: { reference },
    };
    const resources = reference === '#m' ? [{ ...taken, contained: [drug] }] : [drug, taken];
    await maria
      .chart()
      .import(new File([resources.map((one) => JSON.stringify(one)).join('\n')], 'a.ndjson'));
    const [{ hit }] = (await maria.chart().search({ type: 'MedicationStatement' })).entries;
    const locator = { patient: '', record: toHex(hit.recordId) };
    const entry = await entryCalls['entry.readEntry'](own, locator);
    expect(entry.name).toMatch(/^Oramorph, Morphine 5.mg/);
    await entryCalls['entry.saveEntry'](own, { ...locator, entry: { ...entry, detail: 'At night' } });
    expect((await section('drugs'))[0]).toMatch(/^Oramorph.*Morphine 5.mg.*At night/);
    const [{ resource }] = (await maria.chart().search({ type: 'MedicationStatement' })).entries;
    expect(resource.medicationCodeableConcept).toBeUndefined();
  },
);

it.each([
  ['Penicillin V 500 mg', 'Penicillin', true],
  ['benzylpenicillin', 'Allergy to PENICILLIN', true],
  ['Pénicilline', 'Penicillin', true],
  ['Sulfamethoxazole', 'Sulfa drugs', true],
  ['5FU 500 mg', '5-FU', true],
  ['Ramipril 5mg', 'Amlodipine 5mg', false],
  ['ASA 100', 'ASA', true],
  ['بنسلين 500', 'بنسلين', true],
  ['Metformin 500 mg oral tablet', 'Codeine 500 mg oral tablet', false],
  ['Amoxicillin', 'Penicillin', false],
])('the medicine %s matches an allergy to %s: %s', (medicine, allergen, isMatch) => {
  expect(matchesAllergen(medicine, allergen)).toBe(isMatch);
});

it.each([
  ['Haemolysed', 'Haemolysed'],
  ['About 4', 'About 4 mmol/L'],
])('the result %j is stored as %j', (value, valueString) => {
  const by = { id: 'a', subject: 'Patient/b', author: '', isProfessional: true, now: effective };
  expect(chartEntryResource({ ...POTASSIUM, value }, by)).toMatchObject({ valueString });
});

it('the form brings back a wrong document only with a title or date that somebody has typed', async () => {
  const { maria, own } = await openChart();
  const add = (name: string, day: number, title = name) => {
    const file = new File(['x'], name, { lastModified: new Date(2020, 10, day, 12).getTime() });
    const date = `2020-11-${day}T12:00:00Z`;
    return patientCalls['patient.uploadDocument'](own, { patient: '', upload: title, file, title, date });
  };
  const documents = async () => (await maria.chart().search({ type: 'DocumentReference' })).entries;
  await add('a.dcm', 10);
  const [{ id, resource }] = await documents();
  await maria.chart().update(id, { ...resource, status: 'entered-in-error' });
  await expect(add('b.dcm', 11)).rejects.toMatchObject({ reason: 'document-retracted' });
  await add('b.dcm', 11, 'Knee');
  expect(await documents()).toMatchObject([{ resource: { status: 'current', type: { text: 'Knee' } } }]);
});
