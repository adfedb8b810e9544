import { beforeAll, describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { registerAndApprove } from '../../sdk/support/clinic.ts';
import {
  catchFhirError,
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  openFhirFixture,
  responseResources,
  type FhirFixture,
  type FhirTestResponse,
  type TestBundle,
} from './router-fixture.ts';

const NUMBER = { system: 'urn:hospital', value: 'MRN-7' };
const glucose = (value: number, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Glucose' },
  subject: { reference: 'Patient?identifier=urn:hospital|MRN-7' },
  valueQuantity: { value, unit: 'mmol/L' },
  ...more,
});

let fixture: FhirFixture;
beforeAll(async () => {
  const patient = { resourceType: 'Patient', id: 'x', identifier: [NUMBER], name: [{ family: 'Berg' }] };
  fixture = await openFhirFixture([fhirUploadRecord(patient)]);
});

const count = async (question: string): Promise<number> =>
  (await fixture.call('GET', `Observation?_summary=count&${question}`)).body.total;

/**
 * Reproduces how uploaders and apps behave on public test servers, where they assume that they are the only
 * user.
 */
describe('programs written for another server', () => {
  it('keeps a client-assigned id for as long as the resource exists', async () => {
    const put = (value: number, more = {}): Promise<FhirTestResponse> =>
      fixture.call('PUT', 'Observation/mine-1', { body: glucose(value, { id: 'mine-1', ...more }) });
    const seen = async (): Promise<unknown[]> => {
      const { body, headers } = await fixture.call('GET', 'Observation/mine-1');
      return [body.id, headers['etag']];
    };
    expect(await put(2.1)).toMatchObject({ status: 201, body: { id: 'mine-1' } });
    expect(await put(2.1)).toMatchObject({ status: 200, headers: { etag: 'W/"1"' } });
    expect(await put(2.2)).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    expect(await seen()).toEqual(['mine-1', 'W/"2"']);
    expect([await count('value-quantity=2.1'), await count('_id=mine-1')]).toEqual([0, 1]);

    expect(await fixture.call('DELETE', 'Observation/mine-1')).toMatchObject({ status: 204 });
    expect((await catchFhirError(seen())).status).toBe(410);
    expect(await count('_id=mine-1')).toBe(0);
    const past = await fixture.call('GET', 'Observation/mine-1/_history');
    expect(past.body.entry?.[0]).toMatchObject({ request: { method: 'DELETE' } });
    expect((await catchFhirError(fixture.call('GET', 'Observation/mine-1/_history/3'))).status).toBe(410);
    await put(2.2);
    expect(await seen()).toEqual(['mine-1', 'W/"4"']);
  });

  it('accepts a Bundle whose resources refer to each other by their ids on another server', async () => {
    const put = (resource: { resourceType: string; id: string }) => ({
      resource,
      request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
    });
    const [subject, encounter] = [{ reference: 'Patient/p-1' }, { reference: 'Encounter/e-1' }];
    const entry = [
      put({ resourceType: 'Patient', id: 'p-1', identifier: [NUMBER] } as {
        resourceType: string;
        id: string;
      }),
      put({
        resourceType: 'Encounter',
        id: 'e-1',
        status: 'finished',
        class: { code: 'AMB' },
        subject,
      } as never),
      put({ ...glucose(2.4, { subject, encounter }), id: 'o-1' }),
    ];
    const done = await fixture.call('POST', '', {
      body: { resourceType: 'Bundle', type: 'transaction', entry },
    });
    expect(responseResources(done).map(({ id }) => id)).toEqual(['p-1', 'e-1', 'o-1']);
    expect(responseResources(done)[2]).toMatchObject({
      subject: { reference: `Patient/${fixture.patient}` },
      encounter,
    });
  });

  it("takes a patient's identity from her own Patient resource if her record has none", async () => {
    const nina = await registerAndApprove(fixture.network, 'nina', 'patient');
    const call = createRouterCaller(createTestRouter(nina));
    const patient = `urn:uuid:${crypto.randomUUID()}`;
    const name = [{ family: 'Dahl', given: ['Nina'] }];
    const entry = [
      {
        fullUrl: patient,
        resource: { resourceType: 'Patient', name },
        request: { method: 'POST', url: 'Patient' },
      },
      {
        // Synthea sometimes has a single value where a list is required.
        resource: glucose(5, { subject: { reference: patient }, performer: { display: 'Laboratory' } }),
        request: { method: 'POST', url: 'Observation' },
      },
    ];
    await call('POST', '', { body: { resourceType: 'Bundle', type: 'transaction', entry } });
    const url = 'http://fhir.test/fhir/Observation?patient.name=dahl&_include=Observation:patient';
    const question = [{ request: { method: 'GET', url } }];
    const answer = await call('POST', '', {
      body: { resourceType: 'Bundle', type: 'batch', entry: question },
    });
    const [found] = responseResources(answer) as unknown as TestBundle[];
    expect(responseResources({ body: found! })).toMatchObject([
      { performer: [{ display: 'Laboratory' }] },
      { id: toHex(nina.keys.id) },
    ]);
  });
});

it.each(['Group', 'Subscription', 'Patient/<id>'])('searches with POST %s/_search', async (path) => {
  const { body } = await fixture.call('POST', `${path.replace('<id>', fixture.patient)}/_search`, {
    body: '_id=none',
  });
  expect(body).toMatchObject({ type: 'searchset', total: 0 });
});

it('names an operation that it does not have', async () => {
  await expect(fixture.call('GET', 'Observation/$stats')).rejects.toThrow('operation: /Observation/$stats');
});
