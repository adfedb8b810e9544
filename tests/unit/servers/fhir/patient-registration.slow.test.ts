import { beforeAll, describe, expect, it, vi } from 'vitest';
import { derivePersonKeys, rootFromRecoveryCode, toHex } from '#crypto';
import { FhirRouter, PatientRegistration, PersonAccount, type RegisteredPatient } from '#servers/fhir';
import {
  catchFhirError,
  createRouterCaller,
  openFhirFixture,
  responseEntries,
  type FhirFixture,
  type FhirTestResponse,
} from './router-fixture.ts';

const JOHN = {
  resourceType: 'Patient',
  name: [{ family: 'Smith', given: ['John', 'A.'] }],
  gender: 'male',
  birthDate: '1974-12-25',
};

let fixture: FhirFixture;
let router: FhirRouter;
let call: FhirFixture['call'];
const codes: RegisteredPatient[] = [];
const failures: unknown[] = [];
const onFailure = (error: unknown): void => void failures.push(error);

beforeAll(async () => {
  fixture = await openFhirFixture([]);
  const { administrators, alice, network } = fixture;
  const others = network.administrators.slice(1).map(([keys], i) => network.client(keys, { node: i + 1 }));
  for (const other of others) await other.identities.publishKey();
  const registration = new PatientRegistration({
    doctor: alice,
    administrator: administrators[0]!,
    clientOf: (keys) => network.client(keys),
    keep: (patient) => void codes.push(patient),
  });
  const account = new PersonAccount(alice, onFailure, registration);
  router = new FhirRouter({ version: '1', account, onFailure });
  call = createRouterCaller(router);
});

const post = (resource: { resourceType: string }): Promise<FhirTestResponse> =>
  call('POST', resource.resourceType, { body: resource });

describe('a program that creates patients', () => {
  it('registers patients, writes to their records, and finds them again', async () => {
    const created = await post(JOHN);
    const { id } = created.body;
    expect([created.status, created.body]).toMatchObject([201, { name: JOHN.name, gender: 'male' }]);
    const subject = { reference: `Patient/${id}` };
    const weight = { resourceType: 'Observation', status: 'final', code: { text: 'Weight' }, subject };
    expect((await post(weight)).status).toBe(201);
    expect(
      (await call('GET', 'Patient?family=smith&birthdate=1974-12-25')).body.entry?.[0]?.resource.id,
    ).toBe(id);
    // Without a patient number, matching demographics do not prove that it is the same person.
    expect((await catchFhirError(post(JOHN))).status).toBe(409);
    // The patient claims the account with the code, and gets the whole record.
    const [{ recoveryCode, name, ...kept }] = codes as [RegisteredPatient];
    expect([name, kept]).toEqual(['John A. Smith', { id, birthDate: '1974-12-25' }]);
    const john = fixture.network.client(
      derivePersonKeys(fixture.alice.backend, rootFromRecoveryCode(recoveryCode)),
    );
    expect(toHex(john.keys.id)).toBe(id);
    const own = createRouterCaller(
      new FhirRouter({ version: '1', account: new PersonAccount(john, onFailure), onFailure }),
    );
    expect((await own('GET', 'Observation')).body.total).toBe(1);
    expect(failures).toEqual([]);
  });

  it('creates a patient with results in the same Bundle', async () => {
    const patient = `urn:uuid:${crypto.randomUUID()}`;
    const entry = [
      { fullUrl: patient, resource: { resourceType: 'Patient', name: [{ text: 'Ana' }] } },
      { resource: { resourceType: 'Condition', code: { text: 'Asthma' }, subject: { reference: patient } } },
    ].map((one) => ({ ...one, request: { method: 'POST', url: one.resource.resourceType } }));
    const done = await call('POST', '', { body: { resourceType: 'Bundle', type: 'transaction', entry } });
    const [ana, asthma] = responseEntries(done);
    expect([ana?.response.status, asthma?.response.status]).toEqual(['201 Created', '201 Created']);
    expect(asthma?.resource.subject.reference).toBe(`Patient/${ana?.resource.id}`);
  });

  it('registers a patient who has only a given name', async () => {
    const sari = { resourceType: 'Patient', name: [{ given: ['Sari'] }] };
    expect((await post(sari)).status).toBe(201);
  });

  it('resumes after the network fails midway', async () => {
    const before = codes.length;
    const { care } = fixture.administrators[0]!;
    const assign = vi.spyOn(care, 'assign').mockRejectedValueOnce(new Error('away'));
    const eve = { resourceType: 'Patient', name: [{ family: 'Eve' }] };
    await expect(post(eve)).rejects.toThrow('away');
    expect((await post(eve)).status).toBe(201);
    expect([assign.mock.calls.length, codes.length]).toEqual([2, before + 1]);
  });

  it('creates only one patient when a refused Bundle is retried', async () => {
    const before = codes.length;
    const patient = `urn:uuid:${crypto.randomUUID()}`;
    const send = async (reference: string): Promise<FhirTestResponse> => {
      const entry = [
        { fullUrl: patient, resource: { resourceType: 'Patient', name: [{ family: 'Iva' }] } },
        { resource: { resourceType: 'Condition', code: { text: 'Asthma' }, subject: { reference } } },
      ].map((one) => ({ ...one, request: { method: 'POST', url: one.resource.resourceType } }));
      return await call('POST', '', { body: { resourceType: 'Bundle', type: 'transaction', entry } });
    };
    expect((await catchFhirError(send('Group/1'))).status).toBe(422);
    expect(responseEntries(await send(patient)).map(({ response }) => response.status)).toEqual([
      '201 Created',
      '201 Created',
    ]);
    expect(codes.length).toBe(before + 1);
  });

  it('gets an error for a missing name, and an error for a duplicate patient that does not reveal the account number', async () => {
    const again = { ...JOHN, telecom: [{ system: 'phone', value: '555' }] };
    const duplicate = await catchFhirError(post(again));
    expect(duplicate).toMatchObject({ status: 409, issues: [{ code: 'duplicate' }] });
    expect(JSON.stringify(duplicate)).toContain('already registered');
    expect(JSON.stringify(duplicate)).not.toMatch(/[0-9a-f]{16}/);
    const nameless = { resourceType: 'Patient', gender: 'male' };
    expect((await catchFhirError(post(nameless))).issues[0]?.expression).toBe('Patient.name');
  });

  it('cannot create a patient with a token that is confined to one patient', async () => {
    const before = codes.length;
    const app = createRouterCaller(router, fixture.patient);
    const body = { ...JOHN, birthDate: '1975-01-01' };
    const refused = await catchFhirError(app('POST', 'Patient', { body, scopes: 'patient/*.cruds' }));
    expect([refused.status, codes.length]).toEqual([422, before]);
  });
});
