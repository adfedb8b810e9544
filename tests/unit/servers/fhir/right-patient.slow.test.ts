import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { ClientError, updateOwner, writeOwnerOnce } from '#client/sdk';
import { IDENTITY_EVALUATIONS_PER_HOUR } from '#node/services/identity-oracle.ts';
import { CHECKS_PER_HOUR_MAX } from '../../../../servers/fhir/registrar/patient-registration.ts';
import { catchFhirError, createRouterCaller, fhirUploadRecord, responseResources } from './router-fixture.ts';
import {
  createFhirClient,
  entryStatuses,
  mrn,
  openWard,
  person,
  postEntry,
  putEntry,
  result,
  to,
  type Ward,
} from './ward.ts';

const POLICY = { system: 'urn:policy', value: 'F-1' };
const NEW = 'urn:uuid:0f6b7a52-1d0c-4c47-9d0e-3a1f5c2b7e01';

let ward: Ward;
beforeAll(async () => {
  ward = await openWard();
});
afterAll(() => ward.router.close());
afterEach(() => void vi.restoreAllMocks());

/** Writes to the record without the server, as an import or an earlier release did. */
const upload = (patient: string, ...resources: object[]) =>
  ward.alice.records.upload({
    patient: fromHex(patient.slice(8)),
    records: resources.map((one) => fhirUploadRecord(one)),
  });

describe('matching a patient', () => {
  it('keeps twins with one policy number apart', async () => {
    const mia = await ward.create(
      person('Mia', { identifier: [mrn('Mia'), POLICY, { system: 'urn:national', value: '1' }] }),
    );
    const leo = person('Leo', { identifier: [mrn('Leo'), POLICY] });
    const guesses = [
      await ward.post(leo, { 'if-none-exist': 'identifier=urn:policy|F-1' }),
      await ward.put(leo, 'Patient?identifier=urn:policy|F-1'),
      await ward.post(result('Patient?identifier=urn:policy|F-1', 'K')),
      await ward.post(result('Patient?identifier=F-1', 'K')),
      await ward.post(result('Patient?given=Mia', 'K')),
      await ward.post(result('', 'K', { subject: { identifier: POLICY } })),
      await ward.post(result('', 'K', { subject: { reference: mia, identifier: mrn('Leo') } })),
      await ward.post(result('', 'K', { subject: { reference: 'Patient/nobody', identifier: mrn('Mia') } })),
      await ward.post(result('', 'K', { subject: { type: 'Device', identifier: mrn('Mia') } })),
      await ward.post({ ...leo, identifier: [mrn('Leo'), { system: 'urn:national', value: '1' }] }),
    ];
    expect(guesses.map(({ status }) => status)).toEqual([412, 412, 422, 422, 422, 422, 422, 422, 422, 409]);
    const done = await ward.transaction(
      postEntry(leo, NEW, 'identifier=urn:mrn|Leo'),
      postEntry(result(NEW, 'K')),
    );
    expect(entryStatuses(done)).toEqual([201, 201]);
    expect(await ward.total('Observation?patient.identifier=urn:mrn|Leo')).toBe(1);
    expect(await ward.total(`Observation?patient=${mia}`)).toBe(0);
  });

  it("does not mistake a relative's number in a record for the patient's own", async () => {
    await upload(ward.a, person('Mother', { id: 'mother', birthDate: '1990-01-01' }));
    for (const subject of [{ identifier: mrn('Mother') }, to('Patient?identifier=urn:mrn|Mother')])
      expect((await ward.post(result('', 'K', { subject }))).status).toBe(422);
  });

  it('a search by patient finds resources that were sent with a patient number, including by earlier releases', async () => {
    const allergy = (text: string) => ({
      resourceType: 'AllergyIntolerance',
      code: { text },
      patient: { identifier: mrn('Ann') },
    });
    await ward.create(allergy('new'));
    await upload(ward.a, allergy('old'));
    const found = await ward.get(`AllergyIntolerance?patient=${ward.a}`);
    const patient = { identifier: mrn('Ann'), reference: ward.a };
    expect(responseResources(found)).toMatchObject([{ patient }, { patient }]);
  });

  it('keeps and follows a reference to another patient, including one from an earlier release', async () => {
    const { a, b } = ward;
    const coverage = {
      resourceType: 'Coverage',
      status: 'active',
      beneficiary: to(a),
      subscriber: to(b),
      payor: [to('Patient/uncle')],
    };
    await ward.create(coverage);
    await upload(a, coverage);
    const found = await ward.get(`Coverage?patient=${a}&subscriber.given=Ben&_include=Coverage:subscriber`);
    expect(responseResources(found)).toMatchObject([coverage, coverage, person('Ben')]);
  });

  it('never assigns an entry to the patient of a neighbouring entry', async () => {
    const entries = [
      postEntry(result(ward.a, 'neighbour')),
      postEntry(result('', 'orphan', { subject: undefined })),
    ];
    expect((await ward.transaction(...entries)).status).toBe(422);
    expect(entryStatuses(await ward.batch(...entries))).toEqual([201, 422]);
    await ward.transaction(
      entries[0]!,
      postEntry({ resourceType: 'AdverseEvent', actuality: 'actual', subject: to(ward.b) }),
    );
    expect([await ward.total(`${ward.a}/AdverseEvent`), await ward.total(`${ward.b}/AdverseEvent`)]).toEqual([
      0, 1,
    ]);
  });

  it('refuses an id, a condition or a visit that belongs to another patient', async () => {
    const { a, b } = ward;
    const order = { id: 'k1', identifier: [{ system: 'urn:order', value: '1' }] };
    await ward.put(result(b, 'potassium', order));
    const visit = await ward.create({
      resourceType: 'Encounter',
      status: 'finished',
      class: { code: 'AMB' },
      subject: to(b),
    });
    const other = result(a, 'potassium', order);
    const answers = [
      await createFhirClient(ward.router, a).put(other),
      await ward.post(other, { 'if-none-exist': 'identifier=urn:order|1' }),
      await ward.put(other),
      await ward.put(other, 'Observation?identifier=urn:order|1'),
      await ward.post(result(a, 'potassium', { encounter: to(visit) })),
    ];
    expect(answers.map(({ status }) => status)).toEqual([409, 409, 422, 422, 422]);
    expect((await ward.get('Observation/k1')).body.subject).toEqual(to(b));
    // Write directly to the record, as an earlier release would have accepted this write.
    await upload(a, { ...other, meta: { tag: [{ system: 'urn:phr-mesh:fhir', code: 'chosen-id' }] } });
    expect([(await ward.get('Observation/k1')).status, await ward.total('Observation?_id=k1')]).toEqual([
      409, 2,
    ]);
    await ward.call('DELETE', `Observation?_id=k1&patient=${a}`);
    expect((await ward.get('Observation/k1')).body.subject).toEqual(to(b));
  });
});

describe("a reference into another patient's record", () => {
  const specimen = (id: string) => ({ resourceType: 'Specimen', id, subject: to(ward.b) });

  it("rejects a reference into another patient's record in any element and any spelling", async () => {
    const { a, b } = ward;
    await ward.put({ ...specimen('s1'), identifier: [{ value: 's1' }] });
    const order = await ward.create({
      resourceType: 'ServiceRequest',
      status: 'active',
      intent: 'order',
      subject: to(b),
    });
    const spellings = [
      'Specimen/s1',
      'Specimen/s1/_history/1',
      'Specimen?identifier=s1',
      'http://fhir.test/fhir/Specimen/s1',
    ];
    const refusal = { status: 422, text: expect.stringContaining('another patient') };
    for (const more of [
      ...spellings.map((one) => ({ specimen: to(one) })),
      { basedOn: [to(order)] },
      { derivedFrom: [to(await ward.create(result(b, 'source')))] },
      { specimen: to('#c'), contained: [specimen('c')] },
    ]) {
      expect(await ward.post(result(a, 'cites', more)), JSON.stringify(more)).toMatchObject(refusal);
      expect((await ward.post(result(b, 'cites', more))).status).toBeLessThan(300);
    }
    expect(
      await createFhirClient(ward.router, a).post(result(a, 'cites', { basedOn: [to(order)] })),
    ).toMatchObject(refusal);
    expect(
      await ward.transaction(
        postEntry(specimen('s2'), NEW),
        postEntry(result(a, 'cites', { specimen: to(NEW) })),
      ),
    ).toMatchObject(refusal);
  });

  it('rejects a resource that would turn an earlier reference into a cross-patient one', async () => {
    const early = postEntry(result(ward.a, 'early', { specimen: to('Specimen/late') }));
    expect(entryStatuses(await ward.batch(early, putEntry(specimen('late'))))).toEqual([201, 409]);
    expect((await ward.put({ ...specimen('late'), subject: to(ward.a) })).status).toBe(201);
  });
});

describe('updating a patient', () => {
  it("stores each change under the sender's id, across a restart", async () => {
    const eva = person('Eva', { id: 'abc' });
    expect(await ward.put(eva)).toMatchObject({ status: 201, body: eva });
    const changed = { ...eva, deceasedBoolean: true, link: [{ type: 'replaced-by', other: to(ward.b) }] };
    expect(await ward.put(changed)).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    expect(await ward.put(changed)).toMatchObject({ status: 200, headers: { etag: 'W/"2"' } });
    const next = await ward.start();
    expect((await next.get('Patient/abc')).body).toMatchObject(changed);
    await next.create(result('Patient/abc', 'late'));
    for (const search of [
      'Observation?patient=abc',
      'Observation?subject=Patient/abc',
      'Patient/abc/Observation',
      'Patient?_id=abc',
    ])
      expect(await next.total(search), search).toBe(1);
    await next.router.close();
  });

  it("keeps the results of another person with the same id out of the patient's record", async () => {
    await ward.put(person('Ben', { id: '1' }));
    for (const stranger of [person('Kim', { id: '1' }), person('Kim', { id: '1', identifier: undefined })])
      expect(
        entryStatuses(await ward.batch(postEntry(result('Patient/1', 'of Kim')), putEntry(stranger))),
      ).toEqual([422, 409]);
  });

  it('refuses a create that would drop existing details, and a patient number that belongs to someone else', async () => {
    const id = ward.a.slice(8);
    const answers = [
      await ward.post(person('Ann')),
      await ward.post(person('Ann', { address: [{ city: 'Lund' }] })),
      await ward.put(person('Ann', { id, identifier: [mrn('Ann'), mrn('Ben')] })),
      await createFhirClient(ward.router, ward.a).put(
        person('Ann', { id, identifier: [mrn('Ann'), mrn('next')] }),
      ),
      await ward.put(person('Ann', { id: 'f'.repeat(64) })),
    ];
    expect(answers.map(({ status }) => status)).toEqual([200, 409, 409, 403, 404]);
  });

  it('lets a token for one patient correct her details, but add no alias and register nobody', async () => {
    const app = createFhirClient(ward.router, ward.a);
    const ann = person('Ann', { id: ward.a.slice(8) });
    expect((await app.put({ ...ann, gender: 'female' })).status).toBe(200);
    const refusal = { status: 403, text: expect.stringContaining('cannot add a patient number or an alias') };
    expect(await app.put({ ...ann, id: 'next' })).toMatchObject(refusal);
    expect(await app.put({ ...ann, id: 'next', identifier: undefined })).toMatchObject({ status: 422 });
    expect(await app.put({ ...ann, identifier: [mrn('Ann'), mrn('next')] })).toMatchObject(refusal);
    expect(await app.post(person('Zed'))).toMatchObject({
      status: 422,
      text: expect.stringContaining('cannot be registered here'),
    });
  });

  it('shows the update even if other hospitals have also described the patient', async () => {
    const id = toHex(ward.maria.keys.id);
    const imports = ['2024', '2025'].map((year) =>
      person('Maria', { id: year, meta: { lastUpdated: `${year}-01-01T00:00:00Z` } }),
    );
    await upload(`Patient/${id}`, ...imports, result('Patient/2024', 'imported'));
    const corrected = person('Maria', { id, birthDate: '2020-02-03' });
    await ward.put(corrected);
    expect(responseResources(await ward.get('Patient?given=Maria'))).toMatchObject([corrected]);
    expect(await ward.total(`Observation?patient=${id}`)).toBe(1);
  });

  it("keeps the update when the patient's profile is copied into the record again", async () => {
    const { network, alice, administrators } = ward;
    const ove = network.client(network.person('ove'));
    const { id } = ove.keys;
    await ove.people.register({
      role: 'patient',
      home: alice.nodeId,
      profile: {
        family: 'Lind',
        given: 'Ove',
        birthDate: '',
        sex: '',
        number: '',
        speciality: '',
        contact: '',
        message: '',
      },
    });
    await administrators[0]!.people.approve(id);
    await writeOwnerOnce(ove, id);
    await administrators[0]!.care.assign(id, alice.keys.id);
    await ove.care.acceptAssignment(alice.keys.id);
    const next = await ward.start();
    const added = { identifier: [mrn('Ove')], address: [{ city: 'Lund' }], birthDate: '2020-02-02' };
    await next.put(
      person('Ove', {
        id: 'ove',
        ...added,
        identifier: [mrn('Ove'), { system: 'urn:phr-mesh:person', value: toHex(id) }],
      }),
    );
    await next.put(person('Ove', { id: 'ove', ...added }));
    expect(await updateOwner(ove)).toBe(true);
    expect((await next.get('Patient/ove')).body).toMatchObject(added);
    await ove.chart().setDetails({ phone: '0101' });
    expect((await next.get('Patient/ove')).body).toMatchObject({ ...added, telecom: [{ value: '0101' }] });
    await next.router.close();
  });
});

describe('registering a patient', () => {
  it('leaves nothing behind when the transaction is refused', async () => {
    const before = [ward.network.height, ward.letters.length];
    const faults = [
      result('Patient/nobody', 'K'),
      person('Ann', { identifier: undefined }),
      person('Ida', { gender: 'female' }),
      { resourceType: 'Patient' },
    ];
    const statuses = [];
    for (const fault of faults)
      statuses.push((await ward.transaction(postEntry(person('Ida')), postEntry(fault))).status);
    expect(statuses).toEqual([422, 409, 400, 422]);
    expect([ward.network.height, ward.letters.length]).toEqual(before);
    const subject = { identifier: mrn('Ida') };
    const again = await ward.transaction(
      postEntry(result('', 'K', { subject })),
      postEntry(person('Ida', { telecom: [{ value: '555' }] })),
    );
    expect(entryStatuses(again)).toEqual([201, 201]);
  });

  it('registers a same-name patient with a different number, and flags a same-name patient who has only a year of birth', async () => {
    expect((await ward.post(person('Ann', { identifier: undefined, birthDate: '2020' }))).status).toBe(409);
    expect(await ward.create(person('Ann', { identifier: [mrn('Ann II')] }))).not.toBe(ward.a);
  });

  it.each(['1950', '1950-03'])('checks the year of birth %s at every institution', async (birthDate) => {
    const match = { institution: ward.bob.nodeId, person: ward.bob.keys.id, basis: 'names' } as const;
    const check = vi
      .spyOn(ward.administrators[0]!.identities, 'check')
      .mockResolvedValueOnce({ identifiers: [], unchecked: [], matches: [match] });
    expect((await ward.post(person('Amina', { birthDate }))).status).toBe(409);
    expect(check.mock.lastCall?.[1]).toMatchObject({ givenNames: 'Amina', birthDate: '1950' });
    check.mockRestore();
  });

  it.each([
    ['Maria Neri', [{ text: 'Maria Neri', family: 'Neri' }]],
    ['Lia De Luca', [{ text: 'Dr DE LUCA, Lia', family: 'De Luca', prefix: ['Dr'] }]],
    ['Eva Conti', [{ text: 'Conti Eva', given: ['Eva'] }]],
    ['Rita Gallo', [{ text: 'Gallo, Rita' }]],
    ['Ada Greco', [{ use: 'maiden', family: 'Bruno' }, { text: 'Ada Greco' }]],
  ])('registers %s under her whole name', async (registered, name) => {
    await ward.create(person(registered, { name }));
    expect(JSON.stringify(ward.letters.at(-1))).toContain(`"${registered}"`);
  });

  it('asks the sender to confirm when another institution has a patient with the same name, and approves nobody meanwhile', async () => {
    const { identities, people } = ward.administrators[0]!;
    const match = { institution: ward.bob.nodeId, person: ward.bob.keys.id, basis: 'names' } as const;
    const check = vi.spyOn(identities, 'check').mockImplementation(async (_, { givenNames }) => ({
      identifiers: [],
      unchecked: [],
      matches: givenNames === 'Uma' ? [match] : [],
    }));
    const letters = ward.letters.length;
    expect((await ward.transaction(postEntry(person('Tim')), postEntry(person('Uma')))).status).toBe(409);
    expect((await ward.post(person('Uma'))).status).toBe(409);
    expect(await Promise.all(check.mock.calls.map(async ([id]) => (await people.find(id))?.status))).toEqual([
      'refused',
      'refused',
    ]);
    expect(ward.letters).toHaveLength(letters);
    expect((await ward.post(person('Uma'), { 'x-confirm-namesake': 'true' })).status).toBe(201);
  });

  it('responds with 429 when the hourly identity checks are used up, and then submits no more applications', async () => {
    expect(CHECKS_PER_HOUR_MAX).toBe(IDENTITY_EVALUATIONS_PER_HOUR);
    vi.spyOn(ward.administrators[0]!.identities, 'check').mockRejectedValueOnce(
      new ClientError('no-access', { code: 'limit-reached' }),
    );
    const letters = ward.letters.length;
    expect((await ward.post(person('Zoe'))).status).toBe(429);
    const { height } = ward.network;
    const { status, headers } = await ward.post(person('Zoe'));
    expect([status, ward.network.height, ward.letters.length]).toEqual([429, height, letters]);
    vi.spyOn(Date, 'now').mockReturnValue(Date.now() + Number(headers['retry-after']) * 1000);
    expect((await ward.post(person('Zoe'))).status).toBe(201);
  });
});

describe('a Bundle', () => {
  it('entries of a batch can reference each other, and a refused entry blocks only the entries that depend on it', async () => {
    const visit = (patient: string) => ({
      resourceType: 'Encounter',
      status: 'planned',
      class: { code: 'AMB' },
      subject: to(patient),
    });
    const entries = [
      postEntry(result(NEW, 'linked', { encounter: to('urn:uuid:visit') })),
      postEntry(visit(NEW), 'urn:uuid:visit'),
      postEntry(person('Ann'), NEW),
      postEntry(visit('Patient/nobody'), 'urn:uuid:refused'),
      postEntry(result(ward.b, 'linked', { encounter: to('urn:uuid:refused') })),
      postEntry(result('', 'linked', { subject: undefined })),
    ];
    expect(entryStatuses(await ward.batch(...entries))).toEqual([201, 201, 200, 422, 422, 422]);
    expect(entryStatuses(await ward.batch(...entries))).toEqual([200, 200, 200, 422, 422, 422]);
    expect(await ward.total(`Observation?patient=${ward.a}&encounter.status=planned`)).toBe(1);
  });

  it('stores identical groups of linked entries in a batch separately, and resolves a link in a URI', async () => {
    const entries = ['urn:uuid:first', 'urn:uuid:second'].flatMap((valueUri) => [
      postEntry({ resourceType: 'Specimen', subject: to(ward.a) }, valueUri),
      postEntry(result(ward.a, 'equal', { extension: [{ url: 'urn:sample', valueUri }] })),
    ]);
    expect(entryStatuses(await ward.batch(...entries))).toEqual([201, 201, 201, 201]);
    const again = await ward.batch(...entries);
    expect(entryStatuses(again)).toEqual([200, 200, 200, 200]);
    const [specimen, linked] = responseResources(again);
    expect(linked).toMatchObject({ extension: [{ valueUri: `Specimen/${specimen?.id}` }] });
  });

  it('a repeated Patient without a declared number is treated as one person, but is not confused with her twin', async () => {
    const pia = person('Pia', { identifier: [{ system: 'urn:policy', value: 'F-2' }] });
    await ward.put({ ...pia, id: toHex(ward.maria.keys.id) });
    const condition = 'identifier=urn:policy|F-2';
    for (const ifNoneExist of [undefined, condition])
      expect(
        entryStatuses(
          await ward.transaction(
            postEntry(pia, NEW, ifNoneExist),
            postEntry(result(NEW, `K ${ifNoneExist}`)),
          ),
        ),
      ).toEqual([200, 201]);
    for (const name of [[{ family: 'Lind' }], [{ family: 'Lind', given: ['Per'] }]])
      expect((await ward.post({ ...pia, name }, { 'if-none-exist': condition })).status).toBe(412);
  });

  it('a transaction that cannot be applied atomically is refused before any patient is registered', async () => {
    const { height } = ward.network;
    const body = {
      resourceType: 'Bundle',
      type: 'transaction',
      entry: [postEntry(person('Ulf')), postEntry(result(ward.a, 'strict'))],
    };
    expect((await ward.call('POST', '', { body, headers: { prefer: 'handling=strict' } })).text).toContain(
      'cannot be atomic',
    );
    expect(ward.network.height).toBe(height);
  });

  it.each(['transaction', 'batch'])(
    'reports which part of a %s was stored when the network stops',
    async (type) => {
      const entry = [ward.a, ward.b, `Patient/${toHex(ward.maria.keys.id)}`].map((patient) =>
        postEntry(result(patient, type)),
      );
      const send = () =>
        createRouterCaller(ward.router)('POST', '', { body: { resourceType: 'Bundle', type, entry } });
      const { upload } = ward.alice.records;
      vi.spyOn(ward.alice.records, 'upload')
        .mockImplementationOnce(upload)
        .mockRejectedValueOnce(new ClientError('timed-out'));
      const { status, issues } = await catchFhirError(send());
      expect(status).toBe(503);
      expect(issues.slice(2)).toMatchObject([
        { diagnostics: 'stored', expression: 'Bundle.entry[0].resource' },
        { diagnostics: 'possibly stored', expression: 'Bundle.entry[1].resource' },
      ]);
      expect(entryStatuses(await send())).toEqual([200, 201, 201]);
    },
  );
});
