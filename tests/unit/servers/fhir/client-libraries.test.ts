import { MedplumClient } from '@medplum/core';
import fhirclient from 'fhirclient';
import { Client as KitClient } from 'fhir-kit-client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { FhirServer } from '#servers/fhir';
import {
  fhirUploadRecord,
  openFhirFixture,
  type FhirFixture,
  type TestBundle,
  type TestResource,
} from './router-fixture.ts';

/** Tests the server with published FHIR client libraries. */
const TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
const code = { coding: [{ system: 'http://loinc.org', code: '4548-4' }] };

let [fixture, server, baseUrl]: [FhirFixture?, FhirServer?, string?] = [];
beforeAll(async () => {
  const result = { resourceType: 'Observation', status: 'final', code, effectiveDateTime: '2026-11-02' };
  fixture = await openFhirFixture([fhirUploadRecord(result)]);
  const onFailure = (error: unknown): never => {
    throw error;
  };
  server = new FhirServer({ router: fixture.router, port: 0, token: TOKEN, onFailure });
  baseUrl = `http://127.0.0.1:${await server.start()}/fhir`;
});
afterAll(async () => await server?.stop());

const note = (text: string) => ({
  resourceType: 'Observation' as const,
  status: 'final' as const,
  code: { text },
  subject: { reference: `Patient/${fixture?.patient}` },
});

it('serves @medplum/core', async () => {
  const medplum = new MedplumClient({
    baseUrl: new URL('/', baseUrl).href,
    fhirUrlPath: 'fhir',
    fetch,
    accessToken: TOKEN,
  });
  const found = await medplum.searchResources('Observation', { code: '4548-4', date: 'ge2026' });
  expect(found).toHaveLength(1);
  expect(found[0]).toMatchObject({ status: 'final', meta: { versionId: '1' } });
  expect(await medplum.readResource('Patient', fixture?.patient ?? '')).toMatchObject({
    id: fixture?.patient,
  });
  const failed = medplum.readResource('Observation', 'f'.repeat(64));
  await expect(failed).rejects.toMatchObject({ outcome: { issue: [{ code: 'not-found' }] } });
});

it('serves fhirclient, as SMART on FHIR apps use it', async () => {
  const storage = {
    get: async () => undefined,
    set: async <T>(_: string, value: T) => value,
    unset: async () => true,
  };
  const request = { url: '/', headers: { host: 'app.test' } };
  const app = fhirclient(request as never, {} as never, storage as never);
  const client = app.client({
    serverUrl: baseUrl ?? '',
    tokenResponse: { access_token: TOKEN, patient: fixture?.patient ?? '' },
  });
  expect(await client.patient.read()).toMatchObject({ resourceType: 'Patient', id: fixture?.patient });
  const created = (await client.create(note('by an app'))) as unknown as TestResource;
  const all = (await client.patient.request('Observation?_count=1', {
    pageLimit: 0,
    flat: true,
  })) as TestResource[];
  expect(all.map(({ id }) => id)).toContain(created.id);
  await client.update({ ...created, status: 'amended' } as never);
  expect(await client.request(`Observation/${created.id}`)).toMatchObject({ status: 'amended' });
  await client.delete(`Observation/${created.id}`);
  await expect(client.request(`Observation/${created.id}`)).rejects.toThrow('Gone');
});

it('serves fhir-kit-client', async () => {
  const client = new KitClient({ baseUrl: baseUrl ?? '', bearerToken: TOKEN });
  expect(await client.capabilityStatement()).toMatchObject({ fhirVersion: '4.0.1' });
  const created = (await client.create({
    resourceType: 'Observation',
    body: note('by a kit'),
  })) as unknown as TestResource;
  const searchParams = { 'code:text': 'by a kit', _include: 'Observation:subject' };
  const found = (await client.search({ resourceType: 'Observation', searchParams })) as unknown as TestBundle;
  expect(found.entry?.map(({ resource }) => resource.id)).toEqual([created.id, fixture?.patient]);
  const [first, ...others] = ['one', 'two'].map((text) => ({
    resource: note(text),
    request: { method: 'POST', url: 'Observation' },
  }));
  const body = { resourceType: 'Bundle', type: 'transaction', entry: [first, ...others] };
  const answer = (await client.transaction({ body } as never)) as unknown as TestBundle;
  expect(answer.entry?.map(({ response }) => response.status)).toEqual(['201 Created', '201 Created']);
  const missing = client.read({ resourceType: 'Observation', id: 'f'.repeat(64) });
  await expect(missing).rejects.toMatchObject({ response: { status: 404 } });
});
