import { describe, expect, it } from 'vitest';
import { appointmentResource, cancelledAppointment, toAppointmentEntry } from '#client/clinical';
import { requireValidResource } from '../../../servers/fhir/write/resource-draft.ts';

const by = { id: 'a1', subject: 'Patient/1', now: '2026-12-24T08:00:00Z' };
const entry = {
  what: 'Blood test',
  start: '2027-01-07T08:30:00+01:00',
  minutes: 20,
  who: 'Dr Berg',
  place: 'Room 2',
  note: 'Come without breakfast',
};

describe('a manually entered appointment', () => {
  it("is valid FHIR R4, and converts back to the form's values", () => {
    const made = appointmentResource(entry, by);
    expect(requireValidResource(made, 'Appointment')).toMatchObject({
      status: 'booked',
      end: '2027-01-07T07:50:00.000Z',
      participant: [
        { actor: { reference: 'Patient/1' } },
        { actor: { display: 'Dr Berg' } },
        { actor: { type: 'Location', display: 'Room 2' } },
      ],
    });
    expect(toAppointmentEntry(made)).toEqual(entry);
    expect(toAppointmentEntry({ resourceType: 'Encounter' })).toBeUndefined();
  });

  it('editing keeps fields that the form does not show, and rebooks a cancelled appointment', () => {
    const stored = {
      resourceType: 'Appointment',
      id: 'x',
      status: 'pending',
      serviceType: [{ text: 'Cardiology' }],
      start: '2027-01-07T08:30:00Z',
      participant: [
        { actor: { reference: 'Practitioner/7', display: 'Dr Vogel' }, status: 'tentative' },
        { actor: { reference: 'urn:uuid:1', display: 'Maria' }, status: 'accepted' },
        { actor: { reference: 'Practitioner/8', display: 'Dr Berg' }, status: 'accepted' },
      ],
    };
    const read = toAppointmentEntry(stored)!;
    expect(read).toMatchObject({ what: 'Cardiology', who: 'Dr Vogel', place: '', minutes: 30 });
    expect(appointmentResource(read, by, stored)).toEqual({ ...stored, meta: { lastUpdated: by.now } });
    const [first, ...others] = stored.participant;
    const changed = appointmentResource({ ...read, who: '' }, by, cancelledAppointment(stored, by.now));
    expect(changed).toMatchObject({ status: 'booked', participant: others });
    expect(changed['participant']).not.toContainEqual(first);
  });
});

it('books a missed appointment again only if it is moved', () => {
  const missed = { ...appointmentResource(entry, by), status: 'noshow' };
  expect(appointmentResource({ ...entry, start: '2027-02-01T08:00:00Z' }, by, missed)['status']).toBe(
    'booked',
  );
  expect(appointmentResource({ ...entry, note: '' }, by, missed)['status']).toBe('noshow');
});

it.each([
  ['cancelled', entry.start, 'needs-action'],
  ['booked', '2027-02-01T08:00:00Z', 'needs-action'],
  ['booked', '2027-01-07T07:30:00Z', 'declined'],
])('a %s appointment that she declined, saved for %s, has her as %s', (status, start, answer) => {
  const participant = [{ actor: { reference: by.subject }, status: 'declined' }];
  const before = { ...appointmentResource(entry, by), status, participant };
  expect(appointmentResource({ ...entry, start, who: '', place: '' }, by, before)['participant']).toEqual([
    { ...participant[0], status: answer },
  ]);
});

it('keeps an additional narrative of an edited appointment', () => {
  const before = {
    resourceType: 'Appointment',
    text: { status: 'additional', div: '<div>Bring scans</div>' },
  };
  expect(appointmentResource(entry, by, before)['comment']).toContain('Bring scans');
});

it('reads a length without an end, and a versioned reference', () => {
  const participant = [{ actor: { reference: 'Practitioner/7/_history/2', display: 'Dr Berg' } }];
  const read = toAppointmentEntry({ resourceType: 'Appointment', minutesDuration: 90, participant });
  expect(read).toMatchObject({ minutes: 90, who: 'Dr Berg' });
});

it('shows the service and instructions of an R5 appointment in the form', () => {
  const concepts = (...texts: string[]) => texts.map((text) => ({ concept: { text } }));
  const stored = {
    resourceType: 'Appointment',
    serviceType: concepts('Colonoscopy'),
    patientInstruction: concepts('Fast', 'Do not drive'),
  };
  expect(toAppointmentEntry(stored)).toMatchObject({ what: 'Colonoscopy', note: 'Fast; Do not drive' });
});

it('replaces a place and a doctor that are contained or named by a URN', () => {
  const room = { resourceType: 'Location', name: 'Room 4' };
  const stored = {
    ...appointmentResource(entry, by),
    contained: [{ resourceType: 'Practitioner', id: 'd', name: [{ given: ['Eva'], family: 'Berg' }] }],
    participant: [{ actor: { reference: 'urn:uuid:1' } }, { actor: { reference: '#d' } }],
  };
  const resolve = (actor: unknown) => (JSON.stringify(actor).includes('urn:uuid:1') ? room : undefined);
  const read = toAppointmentEntry(stored, resolve)!;
  expect(read).toMatchObject({ who: 'Eva Berg', place: 'Room 4' });
  const changed = appointmentResource({ ...read, who: 'Dr Ek', place: 'Room 9' }, { ...by, resolve }, stored);
  expect(changed['participant']).toMatchObject([
    { actor: { display: 'Room 9' } },
    { actor: { display: 'Dr Ek' } },
  ]);
});

it.each([
  ['beside a practitioner', {}, { type: 'Practitioner' }],
  [
    'in the role of a location',
    {
      type: [
        { coding: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-ParticipationType', code: 'LOC' }] },
      ],
    },
    {},
  ],
])('does not take a room that has only a name for the doctor, %s', (_, role, typed) => {
  const room = { actor: { display: 'Room 2' }, status: 'accepted', ...role };
  const doctor = { actor: { display: 'Dr Berg', ...typed }, status: 'accepted' };
  const stored = { ...appointmentResource(entry, by), participant: [room, doctor] };
  const read = toAppointmentEntry(stored)!;
  expect(read.who).toBe('Dr Berg');
  const changed = appointmentResource({ ...read, who: 'Dr Vogel' }, by, stored);
  expect([changed['participant'][0], toAppointmentEntry(changed)!.who]).toEqual([room, 'Dr Vogel']);
});
