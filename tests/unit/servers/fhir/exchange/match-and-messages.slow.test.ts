import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { at } from '#client/clinical';
import { PatientNumbers } from '../../../../../servers/fhir/account/patient-matching.ts';
import { validateStructure } from '../../../../../servers/fhir/format/structure.ts';
import { gradeMatch } from '../../../../../servers/fhir/handlers/match-grade.ts';
import { mergeUpdate } from '../../../../../servers/fhir/handlers/merge-update.ts';
import { fc } from '../../../../seeded.ts';
import { responseEntries, responseResources } from '../router-fixture.ts';
import {
  createFhirClient,
  entryStatuses,
  mrn,
  openWard,
  person,
  putEntry,
  result,
  to,
  type SentResource,
  type Ward,
} from '../ward.ts';

let ward: Ward;
beforeAll(async () => {
  ward = await openWard();
});
afterAll(() => ward.router.close());

describe('Patient/$match', () => {
  const match = (resource: object, ...more: object[]) =>
    ward.call('POST', 'Patient/$match', {
      body: { resourceType: 'Parameters', parameter: [{ name: 'resource', resource }, ...more] },
    });
  const grades = async (...args: Parameters<typeof match>) =>
    responseEntries(await match(...args)).map((entry) =>
      [at(entry, 'resource', 'name', 'given') ?? 'warning', at(entry, 'search', 'extension', 'valueCode')]
        .flat()
        .join(' ')
        .trim(),
    );
  const unnumbered = { identifier: undefined };

  it.each([
    ['her number and details', person('Ann'), ['Ann certain', 'Ben possible']],
    ['her number alone', { resourceType: 'Patient', identifier: [mrn('Ann')] }, ['Ann certain']],
    ['her details alone', person('ÁNN', unnumbered), ['Ann probable', 'Ben possible']],
    ['a new family name', person('Ann', { name: [{ family: 'Berg', given: ['Ann'] }] }), ['Ann probable']],
    ['a mistyped name', person('Anne', unnumbered), ['Ann possible', 'Ben possible']],
    ["her twin's number", person('Ann', { identifier: [mrn('Ben')] }), ['Ann possible', 'Ben possible']],
    ["her mother's date of birth", person('Ann', { birthDate: '1990-05-06' }), ['Ann possible']],
    ['a stranger', person('Zoe', { birthDate: '1950-01-01' }), []],
  ])('grades a twin by %s', async (_, patient, expected) => {
    expect(await grades(patient)).toEqual(expected);
  });

  it.each(['Example, Pat', 'Pat Example'])('grades the name text "%s"', (text) => {
    const context = { numbers: new PatientNumbers([]), isUnique: false };
    const named = (name: object) => ({ resourceType: 'Patient', birthDate: '1961-04-12', name: [name] });
    const grade = (given: string) =>
      gradeMatch(named({ text }), named({ family: 'Example', given: [given] }), context)?.grade;
    expect([grade('Pat'), grade('Sam')].map((one) => one === 'probable')).toEqual([true, false]);
  });

  it('never grades a sibling as a certain match, whatever identifiers the siblings share', async () => {
    const context = { numbers: new PatientNumbers(['urn:mrn']), isUnique: true };
    const twin = (given: string, more = {}) => person(given, { identifier: [mrn('1')], ...more });
    const names = fc.uniqueArray(fc.stringMatching(/^[abc]{2,4}$/), { minLength: 2, maxLength: 2 });
    await fc.assert(
      fc.property(names, fc.constantFrom('', 'Maria '), ([a, b], first) => {
        expect(gradeMatch(twin(first + a), twin(first + a), context)?.grade).toBe('certain');
        expect(gradeMatch(twin(first + a), twin(first + b), context)?.grade).toBe('possible');
      }),
    );
    const [older, younger] = [1, 2].map((order) => twin('Baby', { multipleBirthInteger: order }));
    expect(gradeMatch(older!, younger!, context)?.grade).toBe('possible');
  });

  it('limits the results, and reports when count hides a candidate', async () => {
    const onlyCertain = { name: 'onlyCertainMatches', valueBoolean: true };
    expect(await grades(person('Ann'), onlyCertain)).toEqual(['Ann certain']);
    expect(
      await grades({ resourceType: 'Patient', identifier: [mrn('Ann'), mrn('Ben')] }, onlyCertain),
    ).toEqual([]);
    expect(await grades(person('Ann'), { name: 'count', valueInteger: 1 })).toEqual([
      'Ann certain',
      'warning',
    ]);
  });

  it('names the limit when it advises a higher count', async () => {
    const { body } = await match(person('Ann'), { name: 'count', valueInteger: 1 });
    expect(JSON.stringify(body)).toContain('raise count up to 100');
  });

  it('is limited to the scopes and the patient of the token', async () => {
    const body = person('Ann');
    expect((await ward.call('POST', 'Patient/$match', { body, scopes: 'system/Patient.r' })).status).toBe(
      403,
    );
    const confined = await createFhirClient(ward.router, ward.b).call('POST', 'Patient/$match', { body });
    expect(responseResources(confined).map(({ id }) => `Patient/${id}`)).toEqual([ward.b]);
  });

  it('refuses input that it cannot compare, and never crashes on any value', async () => {
    for (const patient of [
      { resourceType: 'Patient', gender: 'female' },
      person('Ann', { birthDate: '2.2.2020' }),
      {},
    ])
      expect((await match(patient)).status).toBe(400);
    expect((await match(person('Ann'), { name: 'onlyCertain', valueBoolean: true })).status).toBe(400);
    const element = fc.constantFrom('name', 'identifier', 'birthDate', 'telecom', 'address', 'gender');
    await fc.assert(
      fc.property(element, fc.jsonValue(), async (name, value) => {
        expect([200, 400]).toContain((await match(person('Ann', { [name]: value }))).status);
      }),
      { numRuns: 25 },
    );
  });
});

const header = (id: string, code = 'R01'): SentResource => ({
  resourceType: 'MessageHeader',
  id,
  eventCoding: { system: 'http://terminology.hl7.org/CodeSystem/v2-0003', code },
  source: { endpoint: 'urn:laboratory' },
});
const send = (...resources: SentResource[]) =>
  ward.call('POST', '$process-message', {
    body: {
      resourceType: 'Bundle',
      type: 'message',
      entry: resources.map((resource) => ({ fullUrl: `urn:uuid:${crypto.randomUUID()}`, resource })),
    },
  });

describe('messages', () => {
  it("files a converted batch's header and provenance only in its own patient's record", async () => {
    const provenance = {
      resourceType: 'Provenance',
      id: 'v1',
      target: [to('Bundle/b1')],
      recorded: '2026-01-01T00:00:00Z',
      agent: [{ who: { display: 'Laboratory' } }],
    };
    const entries = [
      header('h1'),
      provenance,
      { resourceType: 'Specimen', id: 's1' },
      person('Ann', { id: 'p1' }),
      result('Patient/p1', 'Na', { id: 'o1' }),
    ];
    expect(entryStatuses(await ward.batch(...entries.map(putEntry)))).toEqual([201, 201, 201, 200, 201]);
    expect(await ward.total(`${ward.a}/$everything?_type=MessageHeader,Provenance`)).toBe(2);
    expect(await ward.total(`${ward.b}/$everything?_type=MessageHeader,Provenance`)).toBe(0);
  });

  it('does not let a replay undo a correction, or a local id replace another result', async () => {
    const id = '0d9f6c1e-1111-4222-8333-444455556666';
    const message = (name: string, valueString: string) =>
      send(
        header(name),
        person('Ben', { id: '1' }),
        result('Patient/1', 'K', { id, valueString }),
        result('Patient/1', name, { id: '2' }),
      );
    const { body } = await message('m1', '6.9');
    expect(body.entry?.[0]?.resource).toMatchObject({ response: { identifier: 'm1', code: 'ok' } });
    expect(responseResources({ body }).flatMap((one) => validateStructure({ ...one }))).toEqual([]);
    await message('m2', '4.1');
    expect((await message('m1', '6.9')).status).toBe(200);
    expect((await ward.get(`Observation/${id}`)).body).toMatchObject({
      valueString: '4.1',
      subject: to(ward.b),
    });
    expect(await ward.total(`Observation?patient=${ward.b}`)).toBe(3);
  });

  it('updates the patient and the visit from an ADT message, and keeps fields that the message omits', async () => {
    const identifier = [mrn('Ben'), { system: 'urn:national', value: '7' }];
    await ward.put(person('Ben', { identifier, gender: 'male' }), 'Patient?identifier=urn:mrn|Ben');
    for (const [code, status] of [
      ['A01', 'in-progress'],
      ['A03', 'finished'],
    ] as const) {
      const visit = {
        resourceType: 'Encounter',
        id: '1',
        identifier: [{ system: 'urn:visit', value: 'a|1,2' }],
        status,
        class: { code: 'IMP' },
        subject: to('Patient/1'),
      };
      expect(
        await send(header(code, code), person('Ben', { id: '1', address: [{ city: code }] }), visit),
      ).toMatchObject({ status: 200 });
    }
    expect((await ward.get(ward.b)).body).toMatchObject({
      identifier,
      gender: 'male',
      address: [{ city: 'A03' }],
    });
    expect(responseResources(await ward.get(`Encounter?patient=${ward.b}`))).toMatchObject([
      { status: 'finished' },
    ]);
  });

  it("keeps a patient's merged numbers through an ADT message", async () => {
    const national = { system: 'urn:national', value: '7' };
    const identifier = [mrn('Ben'), { ...mrn('B3'), use: 'old' }, national];
    await ward.put(person('Ben', { identifier }), 'Patient?identifier=urn:mrn|Ben');
    expect((await send(header('n1', 'A08'), person('Ben'))).status).toBe(200);
    expect((await ward.get(ward.b)).body).toMatchObject({ identifier });
    const other = person('Ben', { identifier: [mrn('B4'), national] });
    expect((await send(header('n2', 'A08'), other)).status).toBe(409);
    const late = mergeUpdate({ resourceType: 'Patient', identifier }, { identifier: [mrn('B3'), national] });
    expect(late['identifier']).toEqual(expect.arrayContaining(identifier));
    const reversed = { identifier: [mrn('B3'), { ...mrn('Ben'), use: 'old' }, national] };
    expect(mergeUpdate({ resourceType: 'Patient', identifier }, reversed)).toMatchObject(reversed);
    for (const id of ['n3', 'n4'])
      expect((await send(header(id, 'A08'), person('Ben', { identifier: [mrn('B3')] }))).status).toBe(200);
    expect((await ward.get(ward.b)).body).toMatchObject({ identifier: expect.arrayContaining(identifier) });
  });

  it('updates a visit whose number has no system only from ADT events', async () => {
    const id = '0d9f6c1e-2222-4222-8333-444455556666';
    const visit = {
      resourceType: 'Encounter',
      id,
      identifier: [{ value: '5' }],
      class: { code: 'IMP' },
      subject: to(ward.a),
    };
    const reasonCode = [{ text: 'Asthma' }];
    await send(header('u1', 'A01'), { ...visit, status: 'in-progress', reasonCode });
    await send(header('u2', 'A03'), { ...visit, status: 'finished' });
    expect((await send(header('u3'), { ...visit, status: 'unknown' })).status).toBe(200);
    expect((await ward.get(`Encounter/${id}`)).body).toMatchObject({
      status: 'finished',
      reasonCode,
      meta: { versionId: '2' },
    });
  });

  it('keeps the labels and extensions that an ADT message does not mention', async () => {
    const security = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }];
    const [a, b] = ['urn:a', 'urn:b'].map((url) => ({ url, valueBoolean: true }));
    const visit = {
      resourceType: 'Encounter',
      identifier: [{ system: 'urn:visit', value: '6' }],
      status: 'finished',
      class: { code: 'IMP' },
      subject: to(ward.a),
    };
    const key = await ward.create({ ...visit, meta: { security }, extension: [a] });
    await send(header('l1', 'A08'), { ...visit, meta: { source: 'urn:desk' }, extension: [b] });
    expect((await ward.get(key)).body).toMatchObject({
      meta: { security, source: 'urn:desk' },
      extension: [b, a],
    });
  });

  it("keeps a primitive's extensions only while its value stays", () => {
    const note = { extension: [{ url: 'urn:note', valueCode: 'unknown' }] };
    const sent = person('Ann', { gender: 'female', deceasedBoolean: false });
    const stored = person('Ann', { _birthDate: note, _gender: note, _deceasedDateTime: note });
    expect(mergeUpdate({ ...stored }, { ...sent })).toEqual({ ...sent, _birthDate: note });
  });

  it.each([
    [{ deceasedDateTime: '2026' }, { deceasedBoolean: false }, { deceasedBoolean: false }],
    [{ deceasedBoolean: false }, { deceasedDateTime: '2026' }, { deceasedDateTime: '2026' }],
    [{ deceasedDateTime: '2026' }, { deceasedBoolean: true }, { deceasedDateTime: '2026' }],
    [{ multipleBirthInteger: 2 }, { multipleBirthBoolean: true }, { multipleBirthInteger: 2 }],
  ])('leaves one member of a choice when %o is updated by %o', (stored, sent, expected) => {
    const resourceType = 'Patient';
    expect(mergeUpdate({ resourceType, ...stored }, sent)).toEqual({ resourceType, ...expected });
  });

  it.each([
    [{ status: 'in-progress', period: { start: '2026-10-01' } }, false],
    [{ status: 'in-progress' }, false],
    [{ status: 'unknown', period: { start: '2026-10-01' } }, false],
    [{ status: 'finished' }, true],
    [{ status: 'finished', period: { start: '2026-10-01' } }, true],
  ])('after a discharge and then %j, a visit keeps its disposition: %s', (sent, isKept) => {
    const [admitSource, dischargeDisposition] = [{ text: 'Emergency' }, { text: 'Died' }];
    const stored = {
      resourceType: 'Encounter',
      status: 'finished',
      period: { start: '2026-10-01', end: '2026-10-05' },
      length: { value: 4, unit: 'd' },
      hospitalization: { admitSource, dischargeDisposition, destination: { display: 'Mortuary' } },
    };
    const merged = mergeUpdate(stored, sent);
    const reopened = { period: { start: '2026-10-01' }, hospitalization: { admitSource } };
    expect(merged).toEqual({ ...(isKept ? stored : { resourceType: 'Encounter', ...reopened }), ...sent });
  });

  it('acknowledges a header that has its id only in fullUrl', async () => {
    const { id: _, ...bare } = header('');
    const [response] = responseResources(await send(bare, result(ward.a, 'Cl')));
    expect(at(response, 'response', 'identifier')).toMatch(/^[0-9a-f-]{36}$/);
  });

  it('keeps converted tests that share only a null flavour apart in $lastn', async () => {
    const coding = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-NullFlavor', code: 'UNK' }];
    await ward.transaction(
      ...['Urea', 'Lactate'].map((text) =>
        putEntry(result(ward.a, '', { id: text, code: { coding, text } })),
      ),
    );
    expect(await ward.total(`Observation/$lastn?patient=${ward.a}&code=UNK`)).toBe(2);
  });

  it.each([
    ['withdrawn', { status: 'entered-in-error' }, ['first']],
    ['cancelled', { status: 'cancelled', valueQuantity: undefined }, ['first']],
    ['awaited', { status: 'registered', valueQuantity: undefined }, ['first']],
    ['preliminary', { status: 'preliminary' }, ['second', 'first']],
    ['urine', { specimen: { display: 'Urine' } }, ['second', 'first']],
    ['haemolysed', { valueQuantity: undefined, valueString: 'Haemolysed' }, ['second', 'first']],
    ['fetal', { focus: [{ type: 'Patient', display: 'Fetus' }] }, ['second', 'first']],
    ['repeated', {}, ['second']],
  ])('answers $lastn as the chart does after a result that is %s', async (name, more, wanted) => {
    const common = {
      code: { coding: [{ code: name }], text: 'Glucose' },
      valueQuantity: { value: 28, unit: 'mmol/L' },
    };
    await ward.transaction(
      putEntry(result(ward.a, '', { ...common, id: `${name}-first`, effectiveDateTime: '2026-01-01' })),
      putEntry(
        result(ward.a, '', { ...common, id: `${name}-second`, effectiveDateTime: '2026-01-02', ...more }),
      ),
    );
    const lastn = `Observation/$lastn?patient=${ward.a}&code=${name}`;
    expect(responseResources(await ward.get(lastn)).map(({ id }) => id)).toEqual(
      wanted.map((one) => `${name}-${one}`),
    );
    if ('status' in more) expect(await ward.total(`${lastn}&status=${more.status}`)).toBe(1);
  });

  it('returns every result that ties for the last place in $lastn', async () => {
    const code = { coding: [{ code: 'culture' }] };
    await ward.transaction(
      ...['2026-01-01', '2026-01-02', '2026-01-02'].map((effectiveDateTime, i) =>
        putEntry(result(ward.a, '', { id: `culture-${i}`, code, effectiveDateTime })),
      ),
    );
    const found = await ward.get(`Observation/$lastn?patient=${ward.a}&code=culture`);
    expect(responseResources(found).map(({ id }) => id)).toEqual(['culture-1', 'culture-2']);
  });

  const stay = (value: string, more = {}): SentResource => ({
    resourceType: 'Encounter',
    identifier: [{ system: 'urn:visit', value }],
    status: 'in-progress',
    class: { code: 'IMP' },
    subject: to(ward.a),
    ...more,
  });

  it("keeps a visit's start, labels and contained doctor through a discharge", async () => {
    const meta = { tag: [{ code: 'study' }], security: [{ code: 'PSY' }] };
    const key = await ward.create(
      stay('7', {
        meta,
        period: { start: '2026-01-01' },
        contained: [{ resourceType: 'Practitioner', id: '1', name: [{ family: 'Berg' }] }],
        participant: [{ individual: to('#1') }],
      }),
    );
    await send(
      header('d1', 'A03'),
      stay('7', {
        meta: { source: 'urn:desk' },
        period: { end: '2026-01-05' },
        contained: [{ resourceType: 'Location', id: '1', name: 'Lounge' }],
        location: [{ location: to('#1') }],
      }),
    );
    expect((await ward.get(key)).body).toMatchObject({
      meta,
      period: { start: '2026-01-01', end: '2026-01-05' },
    });
    expect(await ward.total(`${ward.a}/Encounter?participant.name=Berg&location.name=Lounge`)).toBe(1);
  });

  const sendAsPut = (resource: SentResource, url: string) => {
    const entry = [{ resource: header('put') }, { resource, request: { method: 'PUT', url } }];
    return ward.call('POST', '', { body: { resourceType: 'Bundle', type: 'message', entry } });
  };

  it('does not keep the flag of a result that a conditional update corrects', async () => {
    const identifier = [{ system: 'urn:result', value: '1' }];
    const key = await ward.create(
      result(ward.a, 'Mg', { identifier, valueString: '3.9', interpretation: [{ text: 'HH' }] }),
    );
    await sendAsPut(
      result(ward.a, 'Mg', { id: '1', identifier, valueString: '0.9' }),
      'Observation?identifier=urn:result|1',
    );
    const { body } = await ward.get(key);
    expect(body).toMatchObject({ valueString: '0.9' });
    expect(body).not.toHaveProperty('interpretation');
  });

  it('applies a transfer back whose header differs only in fullUrl', async () => {
    const { id: _, ...bare } = header('', 'A02');
    for (const display of ['Ward', 'ICU', 'Ward'])
      await send(bare, stay('8', { location: [{ location: { display } }] }));
    expect(responseResources(await ward.get('Encounter?identifier=urn:visit|8'))).toMatchObject([
      { location: [{ location: { display: 'Ward' } }] },
    ]);
  });

  it('checks the patient of a visit with a UUID, and follows its own request', async () => {
    const id = '0d9f6c1e-3333-4222-8333-444455556666';
    const visit = stay('', { id, identifier: [{ value: '9' }] });
    await ward.put(visit);
    expect((await send(header('w1'), { ...visit, subject: to(ward.b) })).status).toBeGreaterThan(399);
    await sendAsPut({ ...visit, status: 'finished' }, `Encounter/${id}`);
    expect((await ward.get(`Encounter/${id}`)).body.status).toBe('finished');
  });

  it('stores nothing from a merge, or from a message about several patients or an unknown patient', async () => {
    const before = await ward.total('_history');
    for (const message of [
      [header('x', 'A40'), person('Ann')],
      [header('x'), result(ward.a, 'K'), result(ward.b, 'K')],
      [header('x'), result('Patient/nobody', 'K')],
    ])
      expect((await send(...message)).status).toBe(422);
    expect((await send(result(ward.a, 'K'))).status).toBe(400);
    expect(await ward.total('_history')).toBe(before);
  });
});

it('copies an Endpoint into the record of each study that refers to it', async () => {
  await ward.put({
    resourceType: 'Endpoint',
    id: 'pacs',
    status: 'active',
    connectionType: { code: 'dicom-wado-rs' },
    payloadType: [{ text: 'DICOM' }],
    address: 'https://pacs.example/wado',
  });
  await ward.create({
    resourceType: 'ImagingStudy',
    status: 'available',
    subject: to(ward.a),
    endpoint: [to('Endpoint/pacs')],
  });
  const found = await ward.get(`ImagingStudy?patient=${ward.a}&_include=ImagingStudy:endpoint`);
  expect(responseResources(found).at(-1)).toMatchObject({ address: 'https://pacs.example/wado' });
  expect(await ward.total(`${ward.b}/$everything?_type=Endpoint`)).toBe(0);
});
