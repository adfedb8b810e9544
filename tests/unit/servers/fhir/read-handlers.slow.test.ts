import { beforeAll, describe, expect, it } from 'vitest';
import { AccessScopes, FhirError } from '#servers/fhir';
import { capabilityStatement } from '../../../../servers/fhir/handlers/capability-statement.ts';
import {
  createRouterCaller,
  createTestRouter,
  fhirUploadRecord,
  lunaRecords,
  openFhirFixture,
  responseEntries,
  responseResources,
  type FhirFixture,
  type FhirTestResponse,
} from './router-fixture.ts';
import { until } from '../../../until.ts';

const LABORATORY = 'http://terminology.hl7.org/CodeSystem/observation-category';

/** Four results on different days, so that every date bound has results on both sides. */
const results = [1, 2, 3, 4].map((day) =>
  fhirUploadRecord({
    resourceType: 'Observation',
    id: `hba1c-${day}`,
    identifier: [{ system: 'urn:laboratory', value: `order-${day}` }],
    status: day === 4 ? 'preliminary' : 'final',
    category: [{ coding: [{ system: LABORATORY, code: 'laboratory' }] }],
    code: { coding: [{ system: 'http://loinc.org', code: '4548-4', display: 'HbA1c' }] },
    subject: { reference: 'Patient/somewhere-else' },
    effectiveDateTime: `2026-11-0${day}T09:30:00+01:00`,
    valueQuantity: { value: 5 + day / 10, unit: '%', system: 'http://unitsofmeasure.org', code: '%' },
  }),
);

let fixture: FhirFixture;
const get = (address: string, headers = {}): Promise<FhirTestResponse> =>
  fixture.call('GET', address, { headers });
const idsOf = (answer: FhirTestResponse): string[] => responseResources(answer).map(({ id }) => id);
const refusal = async (address: string): Promise<FhirError> => {
  try {
    await get(address);
  } catch (error) {
    if (error instanceof FhirError) return error;
    throw error;
  }
  throw new Error('nothing was refused');
};

beforeAll(async () => {
  const wanted = new Set(['Patient', 'Practitioner', 'Encounter', 'Condition']);
  const luna = lunaRecords().filter(({ resource }) =>
    wanted.has((JSON.parse(new TextDecoder().decode(resource)) as { resourceType: string }).resourceType),
  );
  fixture = await openFhirFixture([...luna.slice(0, 16), ...results]);
});

describe('a record behind the FHIR server', () => {
  it('has one Patient resource, whose id is the account number and which all other resources reference', async () => {
    const { body } = await get('Patient');
    expect(body).toMatchObject({ type: 'searchset', total: 1 });
    expect(body.entry?.[0]).toMatchObject({
      fullUrl: `http://fhir.test/fhir/Patient/${fixture.patient}`,
      resource: { id: fixture.patient, gender: 'female' },
      search: { mode: 'match' },
    });
    const found = await get(`Observation?patient=${fixture.patient}`);
    expect(found.body.total).toBe(results.length);
    for (const { subject } of responseResources(found))
      expect(subject.reference).toBe(`Patient/${fixture.patient}`);
    expect(found.body.meta.tag).toMatchObject([{ code: 'complete' }]);
  });

  it.each([
    ['date=2026-11-02', [2]],
    ['date=ge2026-11-02&date=lt2026-11-04', [3, 2]],
    ['date=gt2026-11-02', [4, 3]],
    ['date=sa2026-11-03', [4]],
    ['date=eb2026-11-02', [1]],
    ['date=2026-11-03T08:30:00Z', [3]],
    ['date=2026-11-02T08:31:00Z', []],
    ['status=preliminary', [4]],
    ['status:not=final', [4]],
    ['status=final,preliminary', [4, 3, 2, 1]],
    ['code=4548-4', [4, 3, 2, 1]],
    ['code=http://loinc.org|4548-4&identifier=urn:laboratory|order-2', [2]],
    ['code=http://snomed.info/sct|4548-4', []],
    ['code=|4548-4', []],
    ['code:text=hba1c', [4, 3, 2, 1]],
    ['category=laboratory&value-quantity=gt5.2||%25', [4, 3]],
    ['value-quantity=5.2', [2]],
    ['value-quantity=5', [4, 3, 2, 1]],
    ['code-value-quantity=4548-4$gt5.25', [4, 3]],
    ['combo-code-value-quantity=4548-4$5.1,4548-4$5.4', [4, 1]],
    ['component-code-value-quantity=4548-4$gt1', []],
    ['patient._has:Condition:patient:recorded-date=gt1900&date=2026-11-01', [1]],
    ['patient.gender=female&date=2026-11-01', [1]],
    ['subject:Patient.name=nobody', []],
    ['encounter:missing=false', []],
  ])('supports searching by %s', async (question, days) => {
    const found = await get(`Observation?_sort=-date&${question}`);
    expect(
      responseResources(found).map(({ effectiveDateTime }) => Number(effectiveDateTime.slice(8, 10))),
    ).toEqual(days);
    expect(found.body.total).toBe(days.length);
  });

  it('returns every match on exactly one page, even if new ones are added in between', async () => {
    const pages: string[] = [];
    let address = 'Observation?_count=3&_sort=date';
    for (let i = 0; address !== '' && i < 4; i += 1) {
      const page = await get(address);
      pages.push(...idsOf(page));
      if (i === 0) {
        const late = fhirUploadRecord({
          resourceType: 'Observation',
          status: 'final',
          code: { text: 'Late' },
        });
        await fixture.maria.records.upload({ patient: fixture.maria.keys.id, records: [late] });
      }
      address = page.body.link.find(({ relation }) => relation === 'next')?.url ?? '';
    }
    expect(new Set(pages).size).toBe(results.length);
    expect(pages).toHaveLength(results.length);
    expect((await get('Observation?_summary=count')).body).toMatchObject({ total: results.length + 1 });
  });

  it('supports _include and _revinclude', async () => {
    const encounters = await get('Condition?_include=Condition:encounter&_count=1');
    const [condition, encounter] = responseEntries(encounters);
    expect(encounter).toMatchObject({ resource: { resourceType: 'Encounter' }, search: { mode: 'include' } });
    expect(condition?.resource.encounter.reference).toBe(`Encounter/${encounter?.resource.id}`);
    const back = await get(`Encounter?_id=${encounter?.resource.id}&_revinclude=Condition:encounter`);
    expect(idsOf(back)).toContain(condition?.resource.id);
  });

  it('supports reverse chaining with _has', async () => {
    const found = async (question: string): Promise<number> => (await get(question)).body.total;
    expect(await found('Patient?_has:Observation:patient:code=4548-4')).toBe(1);
    expect(await found('Patient?_has:Observation:patient:code=0000-0')).toBe(0);
    const encounters = await found('Encounter');
    const diagnosed = await found('Encounter?_has:Condition:encounter:code:missing=false');
    expect(diagnosed).toBeGreaterThan(0);
    expect(diagnosed).toBeLessThan(encounters);
  });

  it('reads a resource with its version, and supports conditional reads', async () => {
    const [id] = idsOf(await get('Observation?identifier=order-1'));
    const one = await get(`Observation/${id}`);
    expect(one).toMatchObject({
      status: 200,
      headers: { etag: 'W/"1"' },
      body: { id, meta: { versionId: '1' } },
    });
    expect(await get(`Observation/${id}`, { 'if-none-match': 'W/"1"' })).toMatchObject({ status: 304 });
    const patient = await get(`Patient/${fixture.patient}`, { 'if-none-match': 'W/"1"' });
    expect(patient).toMatchObject({ status: 200, headers: { etag: 'W/"1"' } });
    expect((await get(`Observation/${id}/_history`)).body).toMatchObject({ type: 'history', total: 1 });
    expect((await get(`Observation/${id}/_history/1`)).body).toEqual(one.body);
    const all = await get('Observation/_history?_count=2');
    expect([all.body.total, all.body.entry?.length]).toEqual([results.length + 1, 2]);
    const since = new Date(Date.parse(one.body.meta.lastUpdated) + 1).toISOString();
    expect((await get(`_history?_since=${since}`)).body.total).toBe(1);
    const part = await get(`Observation?_id=${id}&_elements=status`);
    expect(responseResources(part)[0]).toMatchObject({
      status: 'final',
      meta: { tag: [{ code: 'SUBSETTED' }] },
    });
    expect(responseResources(part)[0]?.subject).toBeUndefined();
  });

  it("returns a patient's whole record", async () => {
    const all = await get(`Patient/${fixture.patient}/$everything`);
    expect(all.body.entry).toHaveLength(all.body.total);
    const types = new Set(responseResources(all).map(({ resourceType }) => resourceType));
    expect(types).toEqual(new Set(['Patient', 'Practitioner', 'Encounter', 'Condition', 'Observation']));
    const conditions = await get(`Patient/${fixture.patient}/$everything?_type=Condition`);
    expect(conditions.body.total).toBe((await get(`Patient/${fixture.patient}/Condition`)).body.total);
    const parameter = [{ name: '_type', valueString: 'Condition' }];
    const posted = await fixture.call('POST', `Patient/${fixture.patient}/$everything`, {
      body: { resourceType: 'Parameters', parameter },
    });
    expect(posted.body.total).toBe(conditions.body.total);
  });

  it('exports records to files in the background, and keeps them until they are deleted', async () => {
    const prefer = { prefer: 'respond-async' };
    const begun = await get(
      'Patient/$export?_type=Observation,Encounter&_elements=Observation.status',
      prefer,
    );
    expect(begun.status).toBe(202);
    const address = begun.headers['content-location'] ?? '';
    const done = await until(async () => {
      const answer = await get(address);
      expect(answer.status).toBe(200);
      return answer;
    });
    const { output, ...rest } = JSON.parse(done.text) as {
      output: { type: string; url: string; count: number }[];
    };
    expect(rest).toMatchObject({ requiresAccessToken: true, error: [] });
    expect(output.map(({ type }) => type).toSorted()).toEqual(['Encounter', 'Observation']);
    for (const { type, url, count } of output) {
      const lines = (await get(url)).text.trimEnd().split('\n');
      expect(lines).toHaveLength(count);
      expect(count).toBe((await get(`${type}?_summary=count`)).body.total);
      const first = JSON.parse(lines[0] ?? '') as { resourceType: string; subject?: object };
      expect([first.resourceType, 'subject' in first]).toEqual([type, type === 'Encounter']);
      const other = fixture.call('GET', url, { scopes: 'system/Patient.rs' });
      await expect(other).rejects.toMatchObject({ status: 403 });
    }
    expect(await fixture.call('DELETE', address)).toMatchObject({ status: 202 });
    for (const gone of [address, output[0]?.url ?? ''])
      await expect(get(gone)).rejects.toMatchObject({ status: 404 });
    expect((await refusal('$export')).status).toBe(400);
  });

  it('searches several types at once, and finds the latest result of each kind', async () => {
    const found = await get('?_type=Condition,Encounter&_count=500');
    const [conditions, encounters] = [await get('Condition'), await get('Encounter')];
    expect(found.body.total).toBe(conditions.body.total + encounters.body.total);
    expect((await get(`Patient/${fixture.patient}/*?_id=${fixture.patient}`)).body.total).toBe(1);
    const last = await get(`Observation/$lastn?patient=${fixture.patient}&category=laboratory&max=2`);
    expect(responseResources(last).map(({ effectiveDateTime }) => effectiveDateTime.slice(0, 10))).toEqual([
      '2026-11-04',
      '2026-11-03',
    ]);
    const cared = await get(
      `Patient/${fixture.patient}/$everything?_type=Observation&start=2026-11-03&end=2026-11-03`,
    );
    expect(
      responseResources(cared).filter(({ effectiveDateTime }) => effectiveDateTime !== undefined),
    ).toHaveLength(1);
  });

  it('summarises a patient as an International Patient Summary', async () => {
    const { body } = await get(`Patient/${fixture.patient}/$summary`);
    expect(body.type).toBe('document');
    const [composition, patient] = responseResources({ body });
    expect([composition?.resourceType, patient?.id]).toEqual(['Composition', fixture.patient]);
    expect(composition?.subject.reference).toBe(`http://fhir.test/fhir/Patient/${fixture.patient}`);
  });

  it.each([
    ['Observation?colour=red', 400, 'colour'],
    ['Observation?date=yesterday', 400, 'date'],
    ['Observation?date=2026-02-31', 400, 'date'],
    ['Observation?code:above=1', 400, 'code:above'],
    ['Observation?code-value-quantity=4548-4', 400, 'code-value-quantity'],
    ['Patient?_has:Observation:code:status=final', 400, '_has:Observation:code:status'],
    ['Observation?_count=many', 400, '_count'],
    ['Observation?_include=Nothing:at', 400, '_include'],
    ['Observation/12', 404, undefined],
    ['Observation/12/_history', 404, undefined],
    ['Starship', 404, undefined],
  ])('refuses %s and names the invalid parameter', async (address, status, expression) => {
    const error = await refusal(address);
    expect(error.status).toBe(status);
    expect(error.issues[0]?.expression).toBe(expression);
  });

  it('ignores unknown parameters on request, and reports that it did', async () => {
    const found = await get('Observation?colour=red&code=4548-4', { prefer: 'handling=lenient' });
    expect(found.body.total).toBe(results.length);
    expect(found.body.entry?.at(-1)).toMatchObject({ search: { mode: 'outcome' } });
  });

  it.each([
    ['Observation?colour=red&code=4548-4', '?code=4548-4'],
    ['Observation?code=&code=4548-4&status=', '?code=4548-4'],
    ['Observation?colour=red&colour=', ''],
    ['Observation/$lastn?colour=red&code=4548-4&max=2', '?code=4548-4&max=2'],
    // Only Observation has `code`.
    ['?_type=Patient,Observation&colour=red&code=4548-4', '?_type=Patient%2CObservation&code=4548-4'],
  ])('names only the parameters that it used in the self link of %s', async (address, used) => {
    const { body } = await get(address, { prefer: 'handling=lenient' });
    expect(new URL(body.link.find(({ relation }) => relation === 'self')!.url).search).toBe(used);
  });

  it("shows nothing to another patient's doctor", async () => {
    const call = createRouterCaller(createTestRouter(fixture.bob));
    expect((await call('GET', 'Observation')).body).toMatchObject({ total: 0 });
    await expect(call('GET', `Patient/${fixture.patient}`)).rejects.toMatchObject({ status: 404 });
  });

  it("shows nothing to a caller who is limited to teams, because a doctor's own server has none", async () => {
    const totalFor = async (teams?: string[]) =>
      (await fixture.call('GET', 'Patient', { principal: { teams } })).body.total;
    expect([await totalFor(), await totalFor(['0'.repeat(64)])]).toEqual([1, 0]);
  });

  it('shows a caller nothing outside its scopes, by any route', async () => {
    const scopes = 'user/Condition.rs user/Patient.r';
    const ask = (address: string): Promise<FhirTestResponse> => fixture.call('GET', address, { scopes });
    const typesIn = async (address: string): Promise<string[]> => [
      ...new Set(responseResources(await ask(address)).map(({ resourceType }) => resourceType)),
    ];
    expect(await typesIn('Condition?_include=Condition:encounter&_include=Condition:patient')).toEqual([
      'Condition',
    ]);
    await expect(ask('Condition?patient.gender=female')).rejects.toMatchObject({ status: 403 });
    expect(await typesIn(`Patient/${fixture.patient}/$everything`)).toEqual(
      expect.not.arrayContaining(['Encounter', 'Observation']),
    );
    const forbidden = ['Observation', 'Patient', `Patient/${fixture.patient}/$summary`];
    for (const address of forbidden) await expect(ask(address)).rejects.toMatchObject({ status: 403 });
  });

  it('declares in its metadata only what it supports', async () => {
    const { body } = await get('metadata');
    const types = body.rest[0]?.resource ?? [];
    expect(types.map(({ type }) => type)).toContain('ServiceRequest');
    for (const { type, searchParam = [] } of types) {
      const asked = searchParam.map(({ name, type: kind }) => {
        const value = { date: '2026', quantity: '1', number: '1', composite: 'x$2026' }[kind] ?? 'x';
        return `${name}=${value}`;
      });
      expect((await get(`${type}?${asked.join('&')}`)).body).toMatchObject({ total: 0 });
    }
  });

  it('declares no conditional writes if it only reads', () => {
    const init = { most: new AccessScopes('system/*.rs'), startedMs: 0, version: '1', isSignedIn: true };
    expect(JSON.stringify(capabilityStatement('', init))).not.toMatch(/"conditional\w+":(?:true|"single")/);
  });

  it.each(['Condition,Observation', 'Observation,Condition'])(
    'includes all that %s refer to',
    async (types) => {
      const found = responseResources(await get(`?_type=${types}&_include=*`));
      expect(found.map(({ resourceType }) => resourceType)).toContain('Encounter');
    },
  );

  /** Compares with the responses of `@medplum/fhir-router` for the same resources. */
  it('interprets parameters as other servers do', async () => {
    const lasting = { start: '2014-08-09T12:18:29-04:00', end: '2015-02-01' };
    const add = [
      fhirUploadRecord({ resourceType: 'CarePlan', status: 'active', intent: 'plan', period: lasting }),
      fhirUploadRecord({
        resourceType: 'Media',
        status: 'completed',
        subject: { reference: 'Location/1' },
      }),
      fhirUploadRecord({
        resourceType: 'Consent',
        status: 'active',
        sourceReference: { reference: 'DocumentReference/1' },
      }),
    ];
    await fixture.maria.records.upload({ patient: fixture.maria.keys.id, records: add });
    const questions = {
      'CarePlan?date=2014-08-09': 0,
      'CarePlan?date=2014,2015': 0,
      'CarePlan?date=le2014-08-09': 1,
      'CarePlan?date=le2014-08-08': 0,
      'CarePlan?date=ge2015-02-01': 1,
      'CarePlan?date=ge2015-02-02': 0,
      'CarePlan?date=ge2014-12&date=le2014-12': 1,
      'CarePlan?date=sa2014-08-09': 0,
      'Observation?date=ge2026-11-04T09:30:00+01:00': 1,
      'Patient?name=luna mccullough': 1,
      'Patient?name=luna smith': 0,
      'Patient?deceased=false': 1,
      'Patient?deceased=true': 0,
      'Media?patient:missing=true': 1,
      'Media?subject=Location/1': 1,
      'Consent?source-reference=DocumentReference/1': 1,
    };
    const answers = await Promise.all(
      Object.keys(questions).map(async (question) => [question, (await get(question)).body.total]),
    );
    expect(Object.fromEntries(answers)).toEqual(questions);
  });
});
