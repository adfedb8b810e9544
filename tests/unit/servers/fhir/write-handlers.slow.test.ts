import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { decodeBlock } from '#consensus';
import { decodeTransaction } from '#consensus/ledger';
import {
  catchFhirError,
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  openFhirFixture,
  responseEntries,
  responseResources,
  type FhirFixture,
  type FhirTestResponse,
} from './router-fixture.ts';
import { passErasureWait } from '../../sdk/support/erasure.ts';

const NUMBER = { system: 'urn:hospital', value: 'MRN-7' };
const glucose = (value: number, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '2339-0' }], text: 'Glucose' },
  subject: { reference: 'Patient?identifier=urn:hospital|MRN-7' },
  effectiveDateTime: '2026-11-20T08:00:00+01:00',
  valueQuantity: { value, unit: 'mmol/L', system: 'http://unitsofmeasure.org', code: 'mmol/L' },
  ...more,
});

let fixture: FhirFixture;
beforeAll(async () => {
  const patient = { resourceType: 'Patient', id: 'x', identifier: [NUMBER], name: [{ family: 'Berg' }] };
  fixture = await openFhirFixture([fhirUploadRecord(patient)]);
});

const post = (address: string, body: unknown, headers = {}): Promise<FhirTestResponse> =>
  fixture.call('POST', address, { body, headers });
const count = async (question: string): Promise<number> =>
  (await fixture.call('GET', `Observation?_summary=count&${question}`)).body.total;

/**
 * A laboratory's Bundle: the patient, the performer, and results that refer to both by UUIDs within the
 * Bundle.
 */
function laboratoryBundle(values: readonly number[]): object {
  const [patient, laboratory] = [`urn:uuid:${crypto.randomUUID()}`, `urn:uuid:${crypto.randomUUID()}`];
  const entry = (resource: { resourceType: string }, fullUrl = `urn:uuid:${crypto.randomUUID()}`) => ({
    fullUrl,
    resource,
    request: { method: 'POST', url: resource.resourceType },
  });
  return {
    resourceType: 'Bundle',
    type: 'transaction',
    entry: [
      entry({ resourceType: 'Patient', identifier: [NUMBER] } as { resourceType: string }, patient),
      ...values.map((value) =>
        entry(glucose(value, { subject: { reference: patient }, performer: [{ reference: laboratory }] })),
      ),
      entry({ resourceType: 'Organization', name: 'Laboratory' } as { resourceType: string }, laboratory),
    ],
  };
}

describe('writing through the FHIR server', () => {
  it('creates a resource only once, whoever sends it and however often', async () => {
    const created = await post('Observation', glucose(4.1));
    expect(created).toMatchObject({ status: 201, headers: { etag: 'W/"1"' } });
    expect(created.headers['location']).toBe(
      `http://fhir.test/fhir/Observation/${created.body.id}/_history/1`,
    );
    expect(created.body.subject.reference).toBe(`Patient/${fixture.patient}`);
    const again = await post('Observation', glucose(4.1));
    expect([again.status, again.body.id]).toEqual([200, created.body.id]);
    // Another process of the same account shares no local state, so it must deduplicate from the ledger.
    const other = createRouterCaller(
      createTestRouter(fixture.network.client(fixture.network.person('alice'))),
    );
    const third = await other('POST', 'Observation', { body: glucose(4.1) });
    expect([third.status, third.body.id]).toEqual([200, created.body.id]);
    expect(await count('value-quantity=4.1')).toBe(1);
  });

  it('accepts the example from the documentation', async () => {
    const guide = readFileSync(new URL('../../../../docs/FHIR.md', import.meta.url), 'utf8');
    const [, example = ''] = /-d '([^']+)'/.exec(guide) ?? [];
    expect(
      await post(
        'Observation',
        example.replace(/urn:phr-mesh:clinic\|MRN-\d+/, `${NUMBER.system}|${NUMBER.value}`),
      ),
    ).toMatchObject({
      status: 201,
    });
  });

  it('stores a whole transaction with its references, and nothing when it is repeated', async () => {
    const first = await post('', laboratoryBundle([6.1, 6.2, 6.3]));
    expect(first.body.type).toBe('transaction-response');
    expect(responseEntries(first).map(({ response }) => response.status.slice(0, 3))).toEqual([
      '200',
      '201',
      '201',
      '201',
      '201',
    ]);
    const [person, result] = responseResources(first);
    const laboratory = responseResources(first).at(-1);
    expect(person?.id).toBe(fixture.patient);
    expect(result).toMatchObject({
      subject: { reference: `Patient/${fixture.patient}` },
      performer: [{ reference: `Organization/${laboratory?.id}` }],
    });
    const { height } = fixture.network;
    const second = await post('', laboratoryBundle([6.1, 6.2, 6.3]));
    expect(responseResources(second).map(({ id }) => id)).toEqual(
      responseResources(first).map(({ id }) => id),
    );
    expect(fixture.network.height).toBe(height);
    expect(await count('value-quantity=ge6,le7&performer.name=Laboratory')).toBe(3);
  });

  it('loses and duplicates nothing when it is killed in the middle of a Bundle', async () => {
    // Use more records than the ledger accepts at once, so that only part of the Bundle is committed when the
    // server dies.
    const bundle = laboratoryBundle(Array.from({ length: 70 }, (_, i) => 600 + i));
    const { network } = fixture;
    const wire = network.fetchOf();
    const kindsSince = (height: number): string[] =>
      network.chain
        .slice(height)
        .flatMap(({ block }) => decodeBlock(block).transactions)
        .map((bytes) => decodeTransaction(bytes).transaction.kind);
    const { height } = network;
    const dying: typeof fetch = async (input, init) => {
      if (kindsSince(height).includes('record.anchor')) throw new TypeError('the process is gone');
      return await wire(input, init);
    };
    const router = createTestRouter(network.clientOver(network.person('alice'), dying));
    await expect(createRouterCaller(router)('POST', '', { body: bundle })).rejects.toMatchObject({
      status: 503,
      issues: expect.arrayContaining([expect.objectContaining({ code: 'incomplete' })]),
    });
    const written = await count('value-quantity=ge600');
    expect([written > 0, written < 70]).toEqual([true, true]);
    const next = createRouterCaller(createTestRouter(network.client(network.person('alice'))));
    await next('POST', '', { body: bundle });
    expect(await count('value-quantity=ge600')).toBe(70);
    const all = responseResources(await fixture.call('GET', 'Observation?value-quantity=ge600&_count=100'));
    expect(new Set(all.map((one) => /"value":(\d+)/.exec(JSON.stringify(one))?.[1])).size).toBe(70);
  });

  it('links a document to its file', async () => {
    const file = `urn:uuid:${crypto.randomUUID()}`;
    const attachment = { contentType: 'text/plain', url: file };
    const document = {
      resourceType: 'DocumentReference',
      status: 'current',
      subject: { reference: `Patient/${fixture.patient}` },
      content: [{ attachment }],
    };
    const binary = { resourceType: 'Binary', contentType: 'text/plain', data: btoa('a letter') };
    const entry = [document, binary].map((resource, i) => ({
      ...(i === 1 ? { fullUrl: file } : {}),
      resource,
      request: { method: 'POST', url: resource.resourceType },
    }));
    const done = await post('', { resourceType: 'Bundle', type: 'transaction', entry });
    const [letter, kept] = responseResources(done);
    expect(letter).toMatchObject({ content: [{ attachment: { url: `Binary/${kept?.id}` } }] });
  });

  it('lets a write-only client write, and reveals no stored data to it', async () => {
    const scopes = 'system/Observation.c system/Patient.c system/Organization.c';
    const post = (address: string, body: unknown, headers = {}): Promise<FhirTestResponse> =>
      fixture.call('POST', address, { body, headers, scopes });
    expect(await post('Observation', glucose(4.3))).toMatchObject({ status: 201, body: undefined });
    const all = await post('', laboratoryBundle([4.4]));
    expect(responseEntries(all).map(({ resource }) => resource)).toEqual([undefined, undefined, undefined]);
    const asked = post('Observation', glucose(4.5), { 'if-none-exist': 'value-quantity=4.3' });
    expect((await catchFhirError(asked)).status).toBe(403);
    expect(await count('value-quantity=4.3,4.4,4.5')).toBe(2);
  });

  it('writes nothing from a transaction with one invalid entry, and names the element', async () => {
    const bundle = laboratoryBundle([7.1]) as { entry: { resource: Record<string, unknown> }[] };
    const [, result] = bundle.entry;
    if (result) result.resource['status'] = 'done';
    const error = await catchFhirError(post('', bundle));
    expect(error.status).toBe(422);
    expect(error.issues[0]).toMatchObject({ code: 'value', expression: 'Bundle.entry[1].resource.status' });
    expect(await count('value-quantity=7.1')).toBe(0);
    const batch = await post('', { ...bundle, type: 'batch' });
    expect(responseEntries(batch).map(({ response }) => response.status.slice(0, 3))).toEqual([
      '200',
      '422',
      '422',
    ]);
  });

  it('stores an update as a new version if the caller names the current version', async () => {
    const { body } = await post('Observation', glucose(8.1));
    const changed = { ...glucose(8.2), id: body.id, status: 'corrected' };
    const put = (headers = {}): Promise<FhirTestResponse> =>
      fixture.call('PUT', `Observation/${body.id}`, { body: changed, headers });
    expect((await catchFhirError(put({ 'if-match': 'W/"7"' }))).status).toBe(412);
    const updated = await put({ 'if-match': 'W/"1"' });
    expect(updated).toMatchObject({
      status: 200,
      headers: { etag: 'W/"2"' },
      body: { id: body.id, status: 'corrected' },
    });
    expect(await put()).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    expect([await count('value-quantity=8.1'), await count('value-quantity=8.2')]).toEqual([0, 1]);
    const old = await fixture.call('GET', `Observation/${body.id}/_history/1`);
    expect(old.body).toMatchObject({ status: 'final', valueQuantity: { value: 8.1 } });
  });

  it('patches only existing resources', async () => {
    const { body } = await post('Observation', glucose(8.4, { note: [{ text: 'a' }, { text: 'b' }] }));
    const patch = (operations: unknown, headers = {}): Promise<FhirTestResponse> =>
      fixture.call('PATCH', `Observation/${body.id}`, { body: operations, headers });
    const patched = await patch([
      { op: 'test', path: '/valueQuantity/value', value: 8.4 },
      { op: 'replace', path: '/status', value: 'corrected' },
      { op: 'remove', path: '/note/0' },
      { op: 'add', path: '/note/-', value: { text: 'c' } },
      { op: 'move', from: '/note/0', path: '/note/1' },
      { op: 'copy', from: '/code/text', path: '/method', value: 1 },
      { op: 'replace', path: '/method', value: { text: 'Strip' } },
    ]);
    expect(patched).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    expect(patched.body).toMatchObject({
      status: 'corrected',
      note: [{ text: 'c' }, { text: 'b' }],
      method: { text: 'Strip' },
      valueQuantity: { value: 8.4 },
    });
    const refusals = [
      [[{ op: 'test', path: '/status', value: 'final' }], 422],
      [[{ op: 'remove', path: '/issued' }], 422],
      [[{ op: 'replace', path: '/status', value: 'done' }], 422],
      [[{ op: 'replace', path: '/id', value: 'x' }], 400],
      [{ status: 'final' }, 400],
      [Array.from({ length: 17 }, () => ({ op: 'copy', from: '/note', path: '/note/-' })), 413],
    ] as const;
    for (const [operations, status] of refusals)
      expect((await catchFhirError(patch(operations))).status).toBe(status);
    expect((await catchFhirError(patch([], { 'if-match': 'W/"1"' }))).status).toBe(412);
  });

  it('supports conditional creates and updates', async () => {
    const order = { identifier: [{ system: 'urn:order', value: '1' }] };
    const condition = { 'if-none-exist': 'identifier=urn:order|1' };
    const created = await post('Observation', glucose(9.1, order), condition);
    const kept = await post('Observation', glucose(9.2, order), condition);
    expect([created.status, kept.status, kept.body.id]).toEqual([201, 200, created.body.id]);
    const address = 'Observation?identifier=urn:order|1';
    const changed = await fixture.call('PUT', address, { body: glucose(9.3, order) });
    expect(changed).toMatchObject({ status: 200, body: { id: created.body.id, meta: { versionId: '2' } } });
    expect(
      (await catchFhirError(post('Observation', glucose(9), { 'if-none-exist': 'code=2339-0' }))).status,
    ).toBe(412);
  });

  it('keeps decimals as they were written', async () => {
    const text = JSON.stringify(glucose(0)).replace('"value":0', '"value":5.10');
    const { body } = await post('Observation', text);
    expect(JSON.stringify(body)).toContain('"value":5.10,');
    expect(await count('value-quantity=5.10')).toBe(1);
  });

  it.each([
    [{ ...glucose(1), code: undefined }, 422, 'Observation.code'],
    [{ ...glucose(1), colour: 'red' }, 422, 'Observation.colour'],
    [{ ...glucose(1), effectiveDateTime: '20.11.2026' }, 422, 'Observation.effectiveDateTime'],
    [{ ...glucose(1), component: [{ valueString: 'x' }] }, 422, 'Observation.component[0].code'],
    [{ ...glucose(1), subject: { reference: 'Patient/nobody' } }, 422, 'Observation.subject'],
    [{ ...glucose(1), subject: undefined }, 422, 'Observation.subject'],
    [{ ...glucose(1), resourceType: 'Condition' }, 400, 'Observation.resourceType'],
    ['{"resourceType":', 400, undefined],
  ])('refuses %j', async (body, status, expression) => {
    const error = await catchFhirError(post('Observation', body));
    expect([error.status, error.issues[0]?.expression]).toEqual([status, expression]);
  });

  it("reports a resource's errors without writing it", async () => {
    const before = await count('_lastUpdated=gt1900');
    const said = async (resource: object): Promise<unknown> =>
      await post('Observation/$validate', {
        resourceType: 'Parameters',
        parameter: [{ name: 'resource', resource }],
      });
    expect(await said(glucose(1))).toMatchObject({ body: { issue: [{ severity: 'information' }] } });
    const wrong = { issue: [{ severity: 'error', expression: ['Observation.status'] }] };
    expect(await said(glucose(1, { status: 'done' }))).toMatchObject({ status: 200, body: wrong });
    expect(await count('_lastUpdated=gt1900')).toBe(before);
  });

  it('lets only the patient erase, and reports the resource as gone afterwards', async () => {
    const { body } = await post('Observation', glucose(3.3));
    expect((await catchFhirError(fixture.call('DELETE', `Patient/${fixture.patient}`))).status).toBe(403);
    const maria = createRouterCaller(createTestRouter(fixture.maria));
    const data = btoa(JSON.stringify([{ op: 'replace', path: '/status', value: 'amended' }]));
    const other = (await post('Observation', glucose(3.4))).body;
    const without = (url: string) => ({
      resourceType: 'Bundle',
      type: 'transaction',
      entry: [
        { request: { method: 'DELETE', url } },
        {
          resource: { resourceType: 'Binary', contentType: 'application/json-patch+json', data },
          request: { method: 'PATCH', url: `Observation/${other.id}` },
        },
      ],
    });
    expect((await catchFhirError(post('', without(`Patient/${fixture.patient}`)))).status).toBe(403);
    expect((await fixture.call('GET', `Observation/${other.id}`)).body.status).toBe('final');
    expect((await catchFhirError(maria('DELETE', `Observation/${body.id}`))).status).toBe(409);
    passErasureWait(fixture.network);
    const done = responseEntries(await maria('POST', '', { body: without(`Observation/${body.id}`) }));
    // The patient's change to a clinician's entry is created beside it, as a correction.
    expect(done.map(({ response }) => response.status.slice(0, 3))).toEqual(['204', '201']);
    expect(done[1]?.resource.status).toBe('amended');
    expect(await maria('DELETE', `Observation/${body.id}`)).toMatchObject({ status: 204 });
    expect((await catchFhirError(maria('GET', `Observation/${body.id}`))).status).toBe(410);
    expect((await catchFhirError(fixture.call('GET', `Observation/${body.id}`))).status).toBe(410);
    expect((await maria('GET', 'Observation?value-quantity=3.3')).body.total).toBe(0);
  });
});
