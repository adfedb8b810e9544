/** An action by name, or on an entry that has changed since it was read, never undoes a stop. */
import { afterAll, expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { openClinic } from '../support/clinic.ts';

const { network, maria, alice } = await openClinic();
vi.setSystemTime(network.timeMs);
afterAll(() => vi.useRealTimers());
const patient = maria.keys.id;
const [doctor, own] = [alice.chart({ patient }), maria.chart()];
const [STOP, DOSE] = [{ date: '2026-10-03', reason: 'bleed' }, { dose: '7 mg' }];
const refusal = (reason) => ({ code: 'refused', reason });

const drug = (text, more = {}) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  subject: { reference: `Patient/${toHex(patient)}` },
  authoredOn: '2026-09-10',
  medicationCodeableConcept: { text },
  dosageInstruction: [{ text: '5 mg' }],
  ...more,
});
const entryOf = async (text) => (await doctor.search({ text })).entries[0];
const sectionsOf = async (name) =>
  (await doctor.keyInformation()).sections.flatMap(({ id, lines }) =>
    lines.join().includes(name) ? id : [],
  );

it.each([
  ['Warfarin', 'Warfarin'],
  ['Apixaban 5 mg tablet', 'APIXABAN'],
  ['Lithium', 'lithium  carbonate'],
])('refuses a new dose after %s was stopped, under the name %s', async (stopped, name) => {
  await doctor.stopMedication(stopped, STOP);
  for (const chart of [doctor, own])
    await expect(chart.changeDose(name, DOSE)).rejects.toMatchObject(refusal('medicine-stopped'));
  expect(await sectionsOf(stopped)).toEqual(['drugs-ended']);
});

it.each([
  ['Digoxin', { status: 'stopped', authoredOn: '2011-01-01' }],
  ['Amoxicillin', { status: 'completed', authoredOn: undefined }],
  ['Metformin', { status: 'on-hold' }],
  ['Heparin', { status: 'cancelled' }],
])('refuses a dose by name for %s, whose prescription is %o', async (name, more) => {
  await doctor.create(drug(`${name} tablet`, more));
  await expect(doctor.changeDose(name, DOSE)).rejects.toMatchObject(refusal('medicine-stopped'));
});

it('changes the dose of a medicine that has no entry, or was started again', async () => {
  await doctor.changeDose('Ramipril', DOSE);
  await doctor.stopMedication('Ramipril', STOP);
  await doctor.create(drug('Ramipril', { authoredOn: '2026-10-05' }));
  await doctor.changeDose('Ramipril', DOSE);
  expect(await sectionsOf('Ramipril: 7 mg')).toEqual(['drugs']);
});

it('keeps a stop that a new dose overtakes', async () => {
  const entry = await doctor.create(drug('Aspirin'));
  await doctor.create(drug('Aspirin', { status: 'stopped', authoredOn: STOP.date }));
  await doctor.changeDose(entry, DOSE);
  expect(await sectionsOf('Aspirin')).toEqual(['drugs-disputed']);
  await Promise.allSettled([doctor.stopMedication('Sotalol', STOP), doctor.changeDose('Sotalol', DOSE)]);
  expect(await sectionsOf('Sotalol')).toEqual([expect.stringMatching(/disputed|ended/)]);
});

it('refuses to change an entry that a later import has stopped', async () => {
  const send = (status, lastUpdated) => {
    const resource = drug('Naproxen', { id: 'n', status, meta: { lastUpdated } });
    const entry = [{ fullUrl: 'https://hospital.example/fhir/MedicationRequest/n', resource }];
    return doctor.import({ resourceType: 'Bundle', type: 'collection', entry });
  };
  await send('active', '2026-09-10T08:00:00Z');
  const stale = await entryOf('Naproxen');
  await send('stopped', '2026-10-03T08:00:00Z');
  await expect(doctor.changeDose(stale, DOSE)).rejects.toMatchObject(refusal('entry-outdated'));
  await expect(doctor.update(stale, drug('Naproxen'))).rejects.toMatchObject(refusal('entry-outdated'));
  expect(await sectionsOf('Naproxen')).toEqual(['drugs-ended']);
});

it('does not overwrite a stop by the patient that the doctor has not seen', async () => {
  await doctor.create(drug('Codeine'));
  const stale = await entryOf('Codeine');
  await own.stopMedication(stale, STOP);
  for (const target of [stale, 'Codeine'])
    await expect(doctor.changeDose(target, DOSE)).rejects.toMatchObject({ code: 'refused' });
  expect(await sectionsOf('Stopped: Codeine')).toEqual(['drugs']);
});

it('refuses to reactivate an entry written here that an import has stopped', async () => {
  const id = '7b0c1c52-5d0e-4a55-9f3e-0a1b2c3d4e50';
  const stale = await doctor.create(drug('Ibuprofen', { id }));
  const resource = drug('Ibuprofen', {
    id,
    status: 'stopped',
    meta: { lastUpdated: '2026-10-03T08:00:00Z' },
  });
  const entry = [{ fullUrl: `urn:uuid:${id}`, resource }];
  await doctor.import({ resourceType: 'Bundle', type: 'collection', entry });
  await expect(doctor.update(stale, drug('Ibuprofen', { id }))).rejects.toMatchObject(
    refusal('entry-outdated'),
  );
  await expect(doctor.changeDose(stale, DOSE)).rejects.toMatchObject({ code: 'input-invalid' });
  expect(await sectionsOf('Ibuprofen')).toEqual(['drugs-ended']);
});
