import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { createRecordContext, parseResource, SERVER_TAG_SYSTEM, withOrigin } from '#client/clinical';
import { SharedStore } from '#servers/fhir';
import { canonicalJson, parseExactJson } from '../../../../servers/fhir/format/exact-json.ts';
import { isWrittenHere, markDeleted } from '../../../../servers/fhir/write/meta-tags.ts';
import { fc } from '../../../seeded.ts';
import { byTier } from '../../../tier.ts';
import {
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  responseResources,
  type TestResource,
} from './router-fixture.ts';
import {
  createFhirClient,
  entryStatuses,
  openWard,
  person,
  postEntry,
  putEntry,
  result,
  to,
  type SentResource,
  type Ward,
} from './ward.ts';
import { passErasureWait } from '../../sdk/support/erasure.ts';

const [ONE, TWO] = [
  'urn:uuid:0f6b7a52-1d0c-4c47-9d0e-3a1f5c2b7e01',
  'urn:uuid:0f6b7a52-1d0c-4c47-9d0e-3a1f5c2b7e02',
];
const RESOLVED = { system: SERVER_TAG_SYSTEM, code: 'resolved' };
const numbered = (value: string) => ({ identifier: [{ system: 'urn:x', value }] });
const visit = (patient: string, more = {}): SentResource => ({
  resourceType: 'Encounter',
  status: 'finished',
  class: { code: 'AMB' },
  subject: to(patient),
  ...more,
});
const doctor = (id: string, family: string): SentResource => ({
  resourceType: 'Practitioner',
  id,
  name: [{ family }],
});

let ward: Ward;
beforeAll(async () => {
  ward = await openWard();
});
afterAll(() => ward.router.close());

const maria = (): string => `Patient/${toHex(ward.maria.keys.id)}`;
async function eraseAsMaria(key: string): Promise<void> {
  const own = createTestRouter(ward.maria);
  const remove = async () => (await createFhirClient(own).call('DELETE', key)).status;
  expect(await remove()).toBe(409);
  passErasureWait(ward.network);
  expect(await remove()).toBe(204);
  await own.close();
}

it('reads back every version as it was sent, however it was written', async () => {
  const { a, b } = ward;
  const [own, foreign] = [await ward.create(visit(a)), await ward.create(visit(b))];
  const reference = fc
    .constantFrom(
      a,
      b,
      `${b}/_history/1`,
      own,
      `${own}/_history/1`,
      foreign,
      'Patient/unknown',
      'Device/none',
      ONE,
      `https://other.example/fhir/${own}`,
    )
    .map(to);
  const decimal = fc
    .stringMatching(/^-?(0|[1-9]\d{0,9})(\.0{0,8}\d{1,10})?(e-?\d)?$/)
    .map((text) => parseExactJson(`{"value":${text}}`));
  const text = fc.string({ unit: 'grapheme', maxLength: 12 }).map((one) => `x${one}`);
  const content = fc.record(
    {
      status: fc.constantFrom('preliminary', 'final', 'entered-in-error'),
      code: fc.record({ text }),
      focus: fc.array(reference, { minLength: 1, maxLength: 5 }),
      valueQuantity: decimal,
      effectiveDateTime: fc.constantFrom('2019', '2026-11', '2026-11-02T23:59:59.120+14:00'),
      extension: fc.tuple(fc.record({ url: fc.constant('urn:extension'), valueReference: reference })),
      meta: fc.record({ tag: fc.tuple(fc.record({ code: text })) }),
    },
    { requiredKeys: ['status', 'code', 'focus'] },
  );
  const withoutAssigned = (resource: TestResource): string => {
    const { id: _, meta: stored, ...rest } = resource;
    const { versionId: _version, lastUpdated: _time, ...meta } = stored;
    return canonicalJson({ ...rest, ...(Object.keys(meta).length > 0 && { meta }) });
  };
  const ways = {
    alone: (entry: { resource: SentResource; request: { method: string; url: string } }) =>
      ward.call(entry.request.method, entry.request.url, { body: entry.resource }),
    batch: ward.batch,
    transaction: ward.transaction,
  };
  const step = fc.record({
    content,
    way: fc.constantFrom('alone', 'batch', 'transaction'),
    address: fc.constantFrom('type', 'id', 'condition'),
  });
  const reader = await ward.start();
  let run = 0;
  const property = fc.property(fc.constantFrom(a, b), fc.tuple(step, step), async (patient, steps) => {
    run += 1;
    const search = `Observation?identifier=urn:x|run-${run}`;
    const sent = steps.map((one, i) =>
      result(patient, '', { ...one.content, ...numbered(`run-${run}`), note: [{ text: `${i}` }] }),
    );
    let id = `run-${run}`;
    for (const [i, { way, address }] of steps.entries()) {
      const resource = sent[i]!;
      if (address === 'condition') await ways[way]({ resource, request: { method: 'PUT', url: search } });
      else
        await ways[way](address === 'type' && i === 0 ? postEntry(resource) : putEntry({ ...resource, id }));
      const found = responseResources(await reader.get(`${search}&patient=${patient}`));
      expect(found.map(withoutAssigned)).toEqual([canonicalJson(resource)]);
      id = found[0]!.id;
    }
    const history = responseResources(await reader.get(`Observation/${id}/_history`));
    expect(history.map(withoutAssigned).toReversed()).toEqual(sent.map(canonicalJson));
  });
  await fc.assert(property, { numRuns: byTier(8, 100) });
  await reader.router.close();
});

describe('shared resources', () => {
  it('copies a drug and its manufacturer into the record of each patient who has a prescription for it', async () => {
    const maker = await ward.create({ resourceType: 'Organization', name: 'Maker' });
    const warfarin = {
      resourceType: 'Medication',
      code: { coding: [{ code: 'w' }], text: 'Warfarin' },
      manufacturer: to(maker),
    };
    for (const [i, patient] of [ward.a, ward.b, ward.a].entries()) {
      const order = {
        resourceType: 'MedicationRequest',
        status: 'active',
        intent: 'order',
        subject: to(patient),
        medicationReference: to(ONE),
      };
      await ward.transaction(
        postEntry(warfarin, ONE, 'code=w'),
        postEntry({ ...order, ...numbered(`${i}`) }),
      );
      const search = `MedicationRequest?patient=${patient}&identifier=${i}&medication.manufacturer.name=Maker&_include=MedicationRequest:medication`;
      expect(responseResources(await ward.get(search))[1]).toMatchObject(warfarin);
      expect(JSON.stringify((await ward.get(`${patient}/$summary`)).body)).toContain('Warfarin');
      // The dashboard reads the record without this server.
      const { hits } = await ward.alice.records.search({
        patient: fromHex(patient.slice(8)),
        categories: ['medication'],
        keywords: '*',
      });
      const stored = (await ward.alice.records.openAll(hits)).map(({ resource }) => parseResource(resource));
      const context = createRecordContext(stored, { nowMs: 0 });
      for (const one of stored.filter(({ intent }) => intent))
        expect(context.resolve(one['medicationReference'], one)).toMatchObject(warfarin);
    }
    expect(await ward.total('Medication?code=w')).toBe(1);
  });

  it('updates every copy, except when the app is confined to one patient', async () => {
    await ward.put(doctor('x', 'Old'));
    await ward.batch(
      ...[ward.a, ward.b].map((patient) =>
        postEntry(result(patient, 'signed', { performer: [to('Practitioner/x')] })),
      ),
    );
    expect(await ward.put(doctor('x', 'New'))).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    expect((await createFhirClient(ward.router, ward.a).put(doctor('x', 'Mine'))).status).toBe(403);
    expect(await ward.total('Observation?performer.name=New')).toBe(2);
    expect((await ward.get('Practitioner?_id=x&_revinclude=Observation:performer')).body.entry).toHaveLength(
      3,
    );
  });

  it('copies shared resources only into records that refer to them, and keeps them encrypted', async () => {
    const signed = (id: string) => postEntry(result(ward.a, id, { performer: [to(`Practitioner/${id}`)] }));
    const batch = await ward.batch(
      putEntry(doctor('y', 'Used')),
      putEntry(doctor('z', 'Unused')),
      signed('y'),
      postEntry(result('Patient/nobody', 'K')),
    );
    expect(entryStatuses(batch)).toEqual([201, 201, 201, 422]);
    await ward.transaction(
      postEntry(doctor('w', 'Used')),
      signed('w'),
      postEntry(result(ward.b, 'unsigned')),
    );
    const next = await ward.start();
    const totals = [`${ward.a}/`, `${ward.b}/`, ''].map((within) =>
      next.total(`${within}Practitioner?name=Used,Unused`),
    );
    expect(await Promise.all(totals)).toEqual([2, 0, 3]);
    await next.router.close();
    await expect(ward.start(ward.bob)).rejects.toMatchObject({ code: 'open-failed' });
  });

  it('keeps a Binary on the server until a document links it to a patient', async () => {
    const files = ward.disk.size;
    const data = 'AAAA'.repeat(70_000);
    const url = await ward.create({ resourceType: 'Binary', contentType: 'image/png', data });
    const letter = (patient: string) => ({
      resourceType: 'DocumentReference',
      status: 'current',
      subject: to(patient),
      content: [{ attachment: { url } }],
    });
    const next = await ward.start();
    const app = createFhirClient(next.router, ward.a);
    expect((await app.get(url)).status).toBe(404);
    expect(entryStatuses(await next.batch(postEntry(letter(ward.a)), postEntry(letter(ward.b))))).toEqual([
      201, 422,
    ]);
    expect((await app.get(url)).body).toMatchObject({ data });
    expect(ward.disk.size).toBe(files);
    await next.router.close();
  });
});

describe('conditions and transactions', () => {
  it('creates one resource when two conditional creates race', async () => {
    const pair = (value: string) => ['first', 'second'].map((text) => result(ward.a, text, numbered(value)));
    const raced = await Promise.all(
      pair('race').map((one) => ward.post(one, { 'if-none-exist': 'identifier=race' })),
    );
    expect(raced.map(({ status }) => status)).toEqual([201, 200]);
    const entries = (value: string) =>
      pair(value).map((one) => postEntry(one, undefined, `identifier=${value}`));
    expect(entryStatuses(await ward.batch(...entries('batch')))).toEqual([201, 200]);
    const [first, second] = entries('whole');
    expect((await ward.transaction(first!, second!)).status).toBe(400);
    expect(entryStatuses(await ward.transaction(first!, first!))).toEqual([201, 200]);
    expect(await ward.total('Observation?identifier=race,batch,whole')).toBe(3);
  });

  it('resolves a conditional reference by searching', async () => {
    const key = await ward.create(visit(ward.a, numbered('v?1')));
    await ward.create(visit(ward.a, numbered('v2')));
    const send = (query: string) => ward.post(result(ward.a, 'K', { encounter: to(`Encounter?${query}`) }));
    for (const query of ['identifier=urn:x%7Cv%3F1', 'identifier=v?1'])
      expect((await send(query)).body.encounter).toEqual(to(key));
    expect([(await send('identifier=none')).status, (await send('status=finished')).status]).toEqual([
      422, 412,
    ]);
  });

  it.each(['identifier=', 'identifier=urn:x|', 'identifier=&code:text=none', '_count=1'])(
    'refuses the condition %s',
    async (query) => {
      expect(await ward.call('DELETE', `Observation?${query}`)).toMatchObject({
        status: 412,
        text: expect.stringContaining('empty'),
      });
    },
  );

  it('refuses an update that would lose data', async () => {
    const sent = result(ward.a, 'whole', { id: 'whole', ...numbered('u') });
    await ward.put(sent);
    const [part] = responseResources(await ward.get('Observation?_id=whole&_elements=status'));
    const answers = [
      await ward.put({ ...part! }),
      await ward.put({ ...sent, id: 'other' }, 'Observation?identifier=u'),
      await ward.put(sent, 'Observation?identifier=none'),
      await ward.put({ ...sent, id: 'no_id' }),
      await ward.call('PUT', 'Observation/whole', { body: sent, headers: { 'if-none-match': '*' } }),
    ];
    expect(answers.map(({ status }) => status)).toEqual([422, 400, 409, 400, 412]);
  });

  it('deletes conditionally, and writes nothing if any entry fails', async () => {
    const key = await ward.create(result(ward.a, 'wrong', numbered('d')));
    const replacement = postEntry(result(ward.a, 'right', numbered('d')), undefined, 'identifier=d');
    const remove = { request: { method: 'DELETE', url: 'Observation?identifier=d' } };
    const faults = [
      ['GET', 'Observation/none', 404],
      ['GET', 'Observation?colour=red', 400],
      ['GET', key, 410],
      ['DELETE', key, 400],
    ] as const;
    for (const [method, url, status] of faults)
      expect((await ward.transaction(replacement, remove, { request: { method, url } })).status, url).toBe(
        status,
      );
    expect(entryStatuses(await ward.transaction(replacement, remove))).toEqual([201, 204]);
    expect((await ward.get(`${key}/_history/2`)).status).toBe(410);
  });

  it.each(['transaction', 'batch'] as const)(
    'stores two identical doses in a %s separately, but not again on a retry',
    async (kind) => {
      const dose = postEntry({
        resourceType: 'MedicationAdministration',
        status: 'completed',
        medicationCodeableConcept: { text: kind },
        subject: to(ward.a),
        effectiveDateTime: '2026-11-02',
      });
      expect(entryStatuses(await ward[kind](dose, dose))).toEqual([201, 201]);
      expect(entryStatuses(await ward[kind](dose, dose))).toEqual([200, 200]);
      expect(await ward.total(`MedicationAdministration?code:text=${kind}`)).toBe(2);
    },
  );

  it('does not restore an erased resource from a resent update', async () => {
    const send = async (text: string) => (await ward.put(result(maria(), text, { id: 'erased' }))).status;
    expect([await send('one'), await send('two'), await send('one')]).toEqual([201, 200, 200]);
    await eraseAsMaria('Observation/erased');
    expect([await send('one'), await send('two')]).toEqual([410, 410]);
  });

  it('stores an erased doctor again, but only for a new entry', async () => {
    const send = (text: string) =>
      ward.transaction(
        putEntry(doctor('gone', 'Gone')),
        postEntry(result(maria(), text, { performer: [to('Practitioner/gone')] })),
      );
    await send('first');
    await eraseAsMaria('Practitioner/gone');
    expect((await send('first')).status).toBe(410);
    expect(entryStatuses(await send('second'))).toEqual([200, 201]);
  });

  it('replaces an updated resource that is deleted and created as it first was', async () => {
    const first = result(ward.a, 'right');
    const url = await ward.create(first);
    await ward.put(result(ward.a, 'wrong', { id: url.split('/')[1] }));
    await ward.transaction({ request: { method: 'DELETE', url } }, postEntry(first));
    expect((await ward.get(url)).body).toMatchObject(first);
  });

  it('accepts a resent Patient that links to entries by id and by address', async () => {
    const address = 'https://other.example/Practitioner/2';
    const entries = [
      postEntry(doctor('1', 'One')),
      postEntry(doctor('2', 'Two'), address),
      postEntry(person('Cat', { generalPractitioner: [to('Practitioner/1'), to(address)] })),
    ];
    await ward.transaction(...entries);
    expect(entryStatuses(await ward.transaction(...entries))).toEqual([200, 200, 200]);
    expect((await ward.transaction(...entries.with(0, postEntry(doctor('1', 'New'))))).status).toBe(409);
  });

  it('restores and doubles nothing when a linked batch is resent after an erasure', async () => {
    const entries = [
      postEntry(result(maria(), 'private'), ONE),
      postEntry(result(maria(), 'other'), TWO),
      postEntry(result(maria(), 'panel', { hasMember: [to(ONE), to(TWO)] })),
    ];
    await ward.batch(...entries);
    const [stored] = responseResources(await ward.get('Observation?code:text=private'));
    await eraseAsMaria(`Observation/${stored!.id}`);
    expect(entryStatuses(await ward.batch(...entries))).toEqual([410, 200, 422]);
  });

  it('does not restore an erased resource from a resent conditional update', async () => {
    const send = (text: string) =>
      ward.put(result(maria(), text, numbered('erased')), 'Observation?identifier=urn:x|erased');
    await send('one');
    await eraseAsMaria(`Observation/${(await send('two')).body.id}`);
    expect([(await send('one')).status, (await send('two')).status]).toEqual([410, 410]);
  });

  it('keeps an alias of an imported Patient, but not the one that came with the file', async () => {
    const tag = [RESOLVED, { system: 'urn:phr-mesh:fhir:alias', code: 'foreign' }];
    const records = [
      { ...fhirUploadRecord(person('Maria', { meta: { tag } })), origin: { file: 'export.json' } },
    ];
    await ward.maria.records.upload({ patient: ward.maria.keys.id, records });
    await ward.put(person('Maria', { id: 'ours' }));
    expect([(await ward.get('Patient/ours')).status, (await ward.get('Patient/foreign')).status]).toEqual([
      200, 404,
    ]);
  });

  it('does not take a result with local codes for an import', () => {
    const stored = { resourceType: 'Observation', meta: { tag: [RESOLVED] } };
    expect(isWrittenHere(withOrigin(stored, { local: { codes: [], flags: [], limits: [] } }))).toBe(true);
  });

  it('updates a copy that missed a change when a new entry refers to it', async () => {
    const drug = { resourceType: 'Medication', id: 'changed', code: { text: '5 mg' } };
    const use = (text: string) => result(ward.b, text, { focus: [to('Medication/changed')] });
    await ward.transaction(putEntry(drug), postEntry(use('before')));
    // Only the shared store changes while the patient is discharged.
    const files = {
      list: async () => ward.disk,
      put: async (name: string, box: Uint8Array) => void ward.disk.set(name, box),
      delete: async () => {},
    };
    await (
      await SharedStore.open(files, ward.alice.keys)
    ).put({ ...drug, code: { text: '1 mg' } }, { id: 'pharmacy' });
    const next = await ward.start(ward.alice);
    await next.create(use('after'));
    const charts = createTestRouter(ward.alice);
    expect((await createFhirClient(charts).get('Medication/changed')).body.code).toEqual({ text: '1 mg' });
    await Promise.all([next.router.close(), charts.close()]);
  });

  it('erases the later versions of a resource that the patient deletes and creates again', async () => {
    const router = createTestRouter(ward.maria);
    const own = createFhirClient(router);
    const first = result(maria(), 'again');
    const url = await own.create(first);
    await own.put(result(maria(), 'secret', { id: url.split('/')[1] }));
    const answer = await own.transaction({ request: { method: 'DELETE', url } }, postEntry(first));
    expect(entryStatuses(answer)).toEqual([204, 201]);
    expect((await own.get(`${url}/_history/2`)).status).toBe(410);
    await router.close();
  });

  it('recognises an erased result by its content, although its visit has changed', async () => {
    const send = (status: string, number: string) =>
      ward.transaction(
        putEntry(visit(maria(), { id: 'stay', status })),
        postEntry(result(maria(), 'linked', { encounter: to('Encounter/stay'), ...numbered(number) })),
      );
    await send('in-progress', 'linked');
    await eraseAsMaria('Observation?identifier=urn:x|linked');
    expect((await send('finished', 'linked')).status).toBe(410);
    expect(entryStatuses(await send('finished', 'next'))).toEqual([200, 201]);
    const types = responseResources(await ward.get(`${maria()}/$everything`)).map((one) => one.resourceType);
    expect([types.includes('Encounter'), types.includes('Basic')]).toEqual([true, false]);
  });

  it('deletes a Goal through its own status', () => {
    expect(markDeleted({ resourceType: 'Goal' })).toMatchObject({ lifecycleStatus: 'entered-in-error' });
  });

  it("does not give a doctor's photograph to her patient", async () => {
    const pictured = { ...doctor('pictured', 'Pictured'), photo: [{ url: 'Binary/photo' }] };
    await ward.transaction(
      putEntry(pictured),
      postEntry(result(ward.a, 'seen', { performer: [to('Practitioner/pictured')] })),
    );
    await ward.put({ resourceType: 'Binary', id: 'photo', contentType: 'image/png', data: 'AAAA' });
    expect((await ward.put(pictured)).status).toBe(200);
  });

  it('stores identical reports separately when their results belong to different encounters', async () => {
    const report = { ...result(ward.a, 'report'), resourceType: 'DiagnosticReport', result: [to(TWO)] };
    for (const day of ['Monday', 'Tuesday']) {
      const done = await ward.transaction(
        postEntry(visit(ward.a, numbered(day)), ONE),
        postEntry(result(ward.a, 'K', { encounter: to(ONE) }), TWO),
        postEntry(report),
      );
      expect(entryStatuses(done)).toEqual([201, 201, 201]);
    }
  });

  it('keeps links between entries in earlier versions, across records and from a Provenance', async () => {
    const done = await ward.transaction(
      postEntry(result(ward.a, 'baby', { encounter: to(ONE), focus: [to(TWO)] })),
      postEntry(visit(ward.a, numbered('birth')), ONE),
      postEntry(result(ward.b, 'mother'), TWO),
    );
    const [baby, birth, mother] = responseResources(done);
    expect(baby).toMatchObject({
      encounter: to(`Encounter/${birth?.id}`),
      focus: [to(`Observation/${mother?.id}`)],
    });
    await ward.put({ ...baby!, status: 'amended' });
    const version = `Observation/${baby?.id}/_history/1`;
    expect((await ward.get(version)).body).toEqual(baby);
    const provenance = {
      resourceType: 'Provenance',
      target: [to(version)],
      recorded: '2026-11-02T08:00:00Z',
      agent: [{ who: { display: 'Lab' } }],
    };
    await ward.create(provenance);
    expect(
      responseResources(await ward.get(`${ward.a}/Provenance?target=Observation/${baby?.id}`)),
    ).toMatchObject([provenance]);
  });
});

it('links a posted copy to its original, although it still has the original’s id', async () => {
  const own = await ward.create(person('Copied'));
  const other = await ward.create(person('Unrelated'));
  const drug = (text: string, more = {}): SentResource => ({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    subject: to(own),
    medicationCodeableConcept: { text },
    ...more,
  });
  const first = await ward.create(drug('Warfarin'));
  const copy = await ward.post(drug('Apixaban', { id: first.split('/')[1], priorPrescription: to(first) }));
  expect(copy).toMatchObject({ status: 201, body: { priorPrescription: to(first) } });
  // Without an original in her record, the id still means the resource itself.
  const { body } = await ward.post(
    drug('Edoxaban', { id: first.split('/')[1], subject: to(other), basedOn: [to(first)] }),
  );
  expect(body).toMatchObject({ basedOn: [to(`MedicationRequest/${body.id}`)] });
});

it('names the drug of a prescription whose Medication was deleted before or after it', async () => {
  const { a, b, alice, post, get, router } = await openWard();
  const addDrug = async (text: string) =>
    `Medication/${(await post({ resourceType: 'Medication', code: { text } })).body.id}`;
  const prescribe = (patient: string, drug: string) =>
    post({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      subject: to(patient),
      medicationReference: to(drug),
    });
  const drugs = [await addDrug('Warfarin'), await addDrug('Digoxin')];
  await prescribe(a, drugs[0]);
  for (const drug of drugs) await createRouterCaller(router)('DELETE', drug);
  for (const drug of drugs) await prescribe(b, drug);
  for (const [patient, names] of [
    [a, /Warfarin/],
    [b, /^(?=.*Warfarin)(?=.*Digoxin)/],
  ]) {
    const chart = alice.chart({ patient: fromHex(patient.slice('Patient/'.length)) });
    const lines = (await chart.keyInformation()).sections.flatMap((one) => one.lines).join();
    const exported = new TextDecoder().decode((await (await chart.export()).summary()).bytes);
    for (const text of [lines, exported, JSON.stringify((await get(`${patient}/$summary`)).body)]) {
      expect(text.replaceAll('\n', '')).toMatch(names);
      expect(text).not.toContain('unnamed');
    }
  }
});
