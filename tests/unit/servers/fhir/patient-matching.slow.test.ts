import { beforeAll, describe, expect, it } from 'vitest';
import { areNamesakes } from '../../../../servers/fhir/account/patient-matching.ts';
import { toHex } from '#crypto';
import { registerAndApprove } from '../../sdk/support/clinic.ts';
import {
  catchFhirError,
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  openFhirFixture,
  responseEntries,
  type FhirFixture,
  type FhirTestResponse,
} from './router-fixture.ts';

const FAMILY = { system: 'urn:insurance', value: 'F-1' };
const number = (value: string) => ({ system: 'urn:hospital', value });
const glucose = (more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Glucose' },
  valueQuantity: { value: 4, unit: 'mmol/L' },
  ...more,
});

let fixture: FhirFixture;
let olga: string;
const post = (resource: { resourceType: string }): Promise<FhirTestResponse> =>
  fixture.call('POST', resource.resourceType, { body: resource });
const transaction = (...entry: unknown[]): Promise<FhirTestResponse> =>
  fixture.call('POST', '', { body: { resourceType: 'Bundle', type: 'transaction', entry } });

/** A mother and her daughter, who share an insurance number. */
beforeAll(async () => {
  const mother = { resourceType: 'Patient', birthDate: '1970-05-01', identifier: [number('1'), FAMILY] };
  fixture = await openFhirFixture([fhirUploadRecord(mother)]);
  const { alice, administrators, network } = fixture;
  const daughter = await registerAndApprove(network, 'olga', 'patient');
  const { id } = daughter.keys;
  olga = toHex(id);
  const record = fhirUploadRecord({
    resourceType: 'Patient',
    birthDate: '1999',
    identifier: [number('2'), FAMILY],
  });
  await daughter.records.upload({ patient: id, records: [record] });
  await administrators[0]?.care.assign(id, alice.keys.id);
  await daughter.care.acceptAssignment(alice.keys.id);
  fixture = { ...fixture, call: createRouterCaller(createTestRouter(alice)) };
});

describe('the patient of a resource written through the FHIR server', () => {
  it.each([
    ['a number that two patients have', { reference: 'Patient?identifier=urn:insurance|F-1' }, 412],
    ['that number as an identifier', { identifier: FAMILY }, 422],
    [
      "one patient's URL and another patient's number",
      { reference: 'Patient?identifier=urn:hospital|1', identifier: number('2') },
      412,
    ],
    ['a group', { reference: 'Group/1' }, 422],
    ['a name alone', { display: 'Olga' }, 422],
    ['a URL that cannot be parsed', { reference: 'Patient?identifier=%zz' }, 422],
  ])('does not guess the patient from %s', async (_, subject, status) => {
    const error = await catchFhirError(post(glucose({ subject })));
    expect([error.status, error.issues[0]?.expression]).toEqual([status, 'Observation.subject']);
  });

  it('finds the patient by a number without its system, if only one patient has that number', async () => {
    const { body } = await post(glucose({ subject: { reference: 'Patient?identifier=2' } }));
    expect(body.subject.reference).toBe(`Patient/${olga}`);
  });

  it("finds the patient among an appointment's participants", async () => {
    const participant = ['Practitioner/7', `Patient/${olga}`].map((reference) => ({
      actor: { reference },
      status: 'accepted',
    }));
    const made = await post({ resourceType: 'Appointment', status: 'booked', participant } as never);
    expect(made.status).toBe(201);
    const found = await fixture.call('GET', `Appointment?patient=Patient/${olga}`);
    expect(found.body.total).toBe(1);
  });

  it('assigns a measurement to the patient whose device took it', async () => {
    const device = `urn:uuid:${crypto.randomUUID()}`;
    const create = (resource: { resourceType: string }, fullUrl?: string) => ({
      fullUrl,
      resource,
      request: { method: 'POST', url: resource.resourceType },
    });
    const pump = { resourceType: 'Device', patient: { reference: `Patient/${olga}` } };
    const done = await transaction(create(pump, device), create(glucose({ subject: { reference: device } })));
    expect(responseEntries(done).map(({ response }) => response.status)).toEqual([
      '201 Created',
      '201 Created',
    ]);
  });

  it('does not match a patient by number if the birth date differs', async () => {
    const patient = `urn:uuid:${crypto.randomUUID()}`;
    const sent = (birthDate: string): Promise<FhirTestResponse> =>
      transaction(
        {
          fullUrl: patient,
          resource: { resourceType: 'Patient', birthDate, identifier: [number('2')] },
          request: { method: 'POST', url: 'Patient', ifNoneExist: 'identifier=urn:hospital|2' },
        },
        {
          resource: glucose({ subject: { reference: patient }, effectiveDateTime: birthDate }),
          request: { method: 'POST', url: 'Observation' },
        },
      );
    expect((await catchFhirError(sent('1970-05-01'))).issues[0]?.expression).toBe(
      'Bundle.entry[0].resource.birthDate',
    );
    expect(responseEntries(await sent('1999-12-24'))).toHaveLength(2);
  });

  it("refuses to change a resource's patient to an unknown person", async () => {
    const { body } = await post(
      glucose({ subject: { reference: `Patient/${olga}` }, issued: '2026-01-01T00:00:00Z' }),
    );
    const moved = { ...body, subject: { reference: 'Patient/elsewhere' } };
    const error = await catchFhirError(fixture.call('PUT', `Observation/${body.id}`, { body: moved }));
    expect([error.status, error.issues[0]?.expression]).toEqual([422, 'Observation.subject']);
  });
});

describe('deletions through the FHIR server', () => {
  const create = (value: number): Promise<FhirTestResponse> =>
    post(
      glucose({
        subject: { reference: `Patient/${olga}` },
        valueInteger: undefined,
        note: [{ text: `${value}` }],
      }),
    );

  it('skips a resource that has changed since the caller read it', async () => {
    const { body } = await create(1);
    const address = `Observation/${body.id}`;
    await fixture.call('PUT', address, { body: { ...body, status: 'amended' } });
    const headers = { 'if-match': 'W/"1"' };
    expect((await catchFhirError(fixture.call('DELETE', address, { headers }))).status).toBe(412);
    const request = { method: 'DELETE', url: address, ifMatch: 'W/"1"' };
    expect((await catchFhirError(transaction({ request }))).status).toBe(412);
    expect((await fixture.call('GET', address)).body.status).toBe('amended');
  });

  it('skips a resource that the same transaction creates again', async () => {
    const { body } = await create(2);
    const { id: _, meta: _meta, ...resource } = body;
    const address = `Observation/${body.id}`;
    const remove = { request: { method: 'DELETE', url: address } };
    await transaction(remove, { resource, request: { method: 'POST', url: 'Observation' } });
    expect((await fixture.call('GET', address)).status).toBe(200);
    expect((await catchFhirError(transaction(remove, remove))).issues[0]?.code).toBe('duplicate');
  });
});

it.each([
  ['Lee, Ann Marie', true],
  ['Ann Lee, PhD', true],
  ['Mrs. Ann Lee', true],
  ['Ann L’ee', true],
  ['Lee, Ben', false],
])('takes "%s" for a namesake of Ann Lee: %s', (text, expected) => {
  const stored = { resourceType: 'Patient', name: [{ given: ['Ann'], family: 'Lee' }] };
  expect(areNamesakes({ resourceType: 'Patient', name: [{ text }] }, stored)).toBe(expected);
});
