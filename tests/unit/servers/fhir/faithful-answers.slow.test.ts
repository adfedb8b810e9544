import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { OBSERVATION_CATEGORY } from '#client/clinical';
import { AccessScopes, FhirServer, parseRegisteredClients } from '#servers/fhir';
import { capabilityStatement } from '../../../../servers/fhir/handlers/capability-statement.ts';
import { until } from '../../../until.ts';
import { createTestRouter, responseResources, type FhirTestResponse } from './router-fixture.ts';
import { createFhirClient, openWard, postEntry, putEntry, result, to, type Ward } from './ward.ts';
import { passErasureWait } from '../../sdk/support/erasure.ts';

const TOKEN = 'a-token-of-a-test-that-is-long-enough-0123';
const REDIRECT = 'http://localhost/back';
const [LOINC, LOCAL] = [
  { system: 'http://loinc.org', code: '2823-3' },
  { system: 'urn:local', code: 'K' },
];
const ids = (answer: FhirTestResponse): string =>
  responseResources(answer)
    .map(({ id }) => id)
    .join(' ');
const nextOf = ({ body }: FhirTestResponse): string | undefined =>
  body.link.find(({ relation }) => relation === 'next')?.url;

let ward: Ward;
let server: FhirServer;
let base: string;
let maria: string;
beforeAll(async () => {
  ward = await openWard();
  maria = `Patient/${toHex(ward.maria.keys.id)}`;
  const clients = parseRegisteredClients([
    { client_id: 'reader', scope: 'patient/*.rs user/*.rs', redirect_uris: [REDIRECT] },
  ]);
  server = new FhirServer({
    router: ward.router,
    port: 0,
    token: TOKEN,
    clients,
    onFailure: () => undefined,
  });
  base = `http://127.0.0.1:${await server.start()}/fhir`;
  const results = [
    { valueQuantity: { value: 5.5 }, code: { coding: [LOINC] }, identifier: [{ value: '7' }] },
    {
      valueQuantity: { value: 3 },
      code: { coding: [LOCAL] },
      identifier: [{ system: 'urn:x', value: 'a|b' }],
    },
    {
      valueQuantity: { value: 100, comparator: '>' },
      code: { coding: [LOCAL, LOINC] },
      device: to('https://other.example/Device/1'),
    },
    {
      valueQuantity: { value: 20 },
      code: { coding: [{ code: 'a$b' }] },
      device: to('#d'),
      contained: [{ resourceType: 'Device', id: 'd', modelNumber: 'M' }],
    },
  ].map((more, i) => result(ward.a, '', { id: `r${i}`, effectiveDateTime: `2026-11-0${i + 1}`, ...more }));
  const others = [
    {
      resourceType: 'Condition',
      id: 'c',
      subject: to(ward.a),
      onsetRange: { low: { value: 2 }, high: { value: 4 } },
    },
    {
      resourceType: 'RiskAssessment',
      id: 'risk',
      status: 'final',
      subject: to(ward.a),
      prediction: [{ probabilityDecimal: 0.4 }],
    },
  ];
  await ward.transaction(...[...results, ...others].map(putEntry));
});
afterAll(async () => {
  await server.stop();
  await ward.router.close();
});

async function erase(key: string): Promise<void> {
  const router = createTestRouter(ward.maria);
  const remove = async () => (await createFhirClient(router).call('DELETE', key)).status;
  expect(await remove()).toBe(409);
  passErasureWait(ward.network);
  expect(await remove()).toBe(204);
  await router.close();
}

describe('searches', () => {
  it.each([
    ['Observation?identifier=urn:other|7', ''],
    ['Observation?identifier=|7', 'r0'],
    ['Observation?identifier=a%5C|b', 'r1'],
    ['Observation?identifier=urn:x|a%5C|b', 'r1'],
    ['Observation?code=http://loinc.org|a$b', ''],
    ['Observation?code-value-quantity=a%5C$b$20', 'r3'],
    ['Observation?_sort=value-quantity', 'r1 r0 r3 r2'],
    ['Observation?_sort=status&_sort=-value-quantity', 'r2 r3 r0 r1'],
    ['Observation?value-quantity=gt100', 'r2'],
    ['Observation?value-quantity=100,5', ''],
    ['Observation?device=Device/1', ''],
    ['Observation?device=https://other.example/Device/1', 'r2'],
    ['Observation?device.model=M', 'r3'],
    ['Condition?onset-age=gt3', 'c'],
    ['RiskAssessment?probability=gt0.3', 'risk'],
    ['*?_type=Condition&_type=RiskAssessment,Condition', 'c risk'],
  ])('supports %s', async (search, expected) => {
    const answer = await ward.get(`${ward.a}/${search}`);
    expect([answer.status, ids(answer)]).toEqual([200, expected]);
  });

  it.each([
    'Flag?patient.identifer=1',
    'Flag?subject.identifer=1',
    'Flag?patient.birthdate=yesterday',
    'Observation?value-quantity=5|mg',
    'Observation/_history?name=x',
    'Patient/$everything?_type=Conditon',
    'Patient/$everything?gender=male',
  ])('refuses %s', async (search) => expect((await ward.get(search)).status).toBe(400));

  it('returns choice elements and mandatory ones for _elements', async () => {
    const [found] = responseResources(await ward.get('Observation?_id=r0&_elements=value,effective'));
    expect(Object.keys(found!).toSorted().join(' ')).toBe(
      'code effectiveDateTime id meta resourceType status valueQuantity',
    );
  });

  it('accepts all parameters of an operation, and groups the last results as the chart does', async () => {
    expect(await ward.total(`${ward.a}/$everything?_type=Condition&_type=Observation`)).toBe(5);
    const lastn = `Observation/$lastn?patient=${ward.a}`;
    expect(ids(await ward.get(lastn))).toBe('r3 r2 r1');
    const body = { resourceType: 'Parameters', parameter: [{ name: 'max', valuePositiveInt: 2 }] };
    expect(ids(await ward.call('POST', lastn, { body }))).toBe('r3 r2 r1 r0');
  });

  it('names an unreadable bound of $everything, and ignores an empty one', async () => {
    expect((await ward.get(`${ward.a}/$everything?end=1.1.2026`)).text).toBe(
      'end must be a date such as 2026-12-11',
    );
    expect((await ward.get(`${ward.a}/$everything?start=`)).status).toBe(200);
  });

  it.each(['Group', 'Patient'])('searches %s leniently in a batch, with a warning', async (type) => {
    const entry = [{ request: { method: 'GET', url: `${type}?_id=none&colour=red` } }];
    const answer = await ward.call('POST', '', {
      body: { resourceType: 'Bundle', type: 'batch', entry },
      headers: { prefer: 'handling=lenient' },
    });
    expect(JSON.stringify(answer.body)).toContain('colour was ignored');
  });

  it('starts an export for a client that adds _format to every request', async () => {
    const headers = { prefer: 'respond-async' };
    const started = await ward.call('GET', '$export?_type=Flag&_format=json&_pretty=true', { headers });
    expect(started.status).toBe(202);
    await ward.call('DELETE', started.headers['content-location']!);
  });

  it('serves a Binary as _format asks', async () => {
    await ward.put({ resourceType: 'Binary', id: 'note', contentType: 'text/plain', data: 'aGk=' });
    const { body } = await ward.call('GET', 'Binary/note?_format=json', { headers: { accept: '*/*' } });
    expect(body).toMatchObject({ data: 'aGk=' });
  });

  it('serves a Binary whose media type is not ASCII', async () => {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const binary = {
      resourceType: 'Binary',
      id: 'named',
      contentType: 'text/plain; name="تقرير"',
      data: 'aGk=',
    };
    await fetch(`${base}/Binary/named`, {
      method: 'PUT',
      headers,
      body: Buffer.from(JSON.stringify(binary)),
    });
    const response = await fetch(`${base}/Binary/named`, { headers });
    expect(await response.text()).toBe('hi');
  });

  it.each(['Flag/?_id=none', 'Observation/%24lastn?_id=none'])('reads %s in a batch too', async (url) => {
    const { body } = await ward.batch({ request: { method: 'GET', url } });
    expect(body.entry?.[0]?.response.status).toBe('200');
  });

  it('applies lenient handling and _summary=count to $lastn', async () => {
    const lastn = `Observation/$lastn?patient=${ward.a}`;
    const headers = { prefer: 'handling=lenient' };
    expect((await ward.call('GET', `${lastn}&colour=red`, { headers })).status).toBe(200);
    const { body } = await ward.get(`${lastn}&_summary=count`);
    expect([body.total, body.entry]).toEqual([3, undefined]);
  });

  it('refuses parameters in plain JSON instead of exporting everybody', async () => {
    const request = { headers: { prefer: 'respond-async' }, body: { patient: ward.a } };
    expect((await ward.call('POST', 'Patient/$export', request)).text).toContain('Parameters resource');
  });

  it('exports only the element that a path in _elements starts with', async () => {
    const { router, call, get } = await ward.start();
    onTestFinished(() => router.close());
    const address = `Patient/$export?patient=${ward.a}&_type=Patient&_elements=name.family`;
    const { headers } = await call('GET', address, { headers: { prefer: 'respond-async' } });
    const job = headers['content-location']!;
    await until(async () => expect((await get(job)).status).toBe(200));
    const { text } = await get(`${job}/0.ndjson`);
    expect(text).toContain('Lind');
    expect(text).not.toContain('birthDate');
  });

  it('searches Groups by a part of their name', async () => {
    expect((await ward.get('Group?name:contains=ard')).status).toBe(200);
  });

  it('says which parts $validate does not check', async () => {
    const body = result(ward.a, 'K', { contained: [{ resourceType: 'Specimen', colour: 'red' }] });
    const answer = await ward.call('POST', 'Observation/$validate', { body });
    expect(JSON.stringify(answer.body)).toContain('contained resources are not checked');
  });

  it('offers no messaging on a server that only creates', () => {
    const init = { most: new AccessScopes('system/*.c'), startedMs: 0, version: '1', isSignedIn: true };
    expect(JSON.stringify(capabilityStatement(base, init))).not.toContain('process-message');
  });

  it('keeps pages stable when their resources change, and reports an erased resource', async () => {
    await ward.transaction(
      ...Array.from({ length: 6 }, () => postEntry(result(maria, 'paged', { status: 'preliminary' }))),
    );
    for (let url: string | undefined = 'Observation?status=preliminary&_count=2'; url !== undefined;) {
      const page = await ward.get(url);
      await ward.transaction(...responseResources(page).map((one) => putEntry({ ...one, status: 'final' })));
      url = nextOf(page);
    }
    const page = await ward.get('Observation?code:text=paged&status=final&_count=1');
    expect(page.body.total).toBe(6);
    await erase(`Observation/${ids(page)}`);
    expect((await ward.get(nextOf(page)!)).status).toBe(410);
  });
});

describe('scopes', () => {
  const form = (path: string, fields: Record<string, string>) =>
    fetch(`${base}/auth/${path}`, { method: 'POST', body: new URLSearchParams(fields), redirect: 'manual' });
  const token = async (fields: Record<string, string>) =>
    (await (await form('token', fields)).json()) as {
      access_token: string;
      refresh_token: string;
      scope: string;
    };
  const search = (type: string, held: { access_token: string }) =>
    fetch(`${base}/${type}`, { headers: { authorization: `Bearer ${held.access_token}` } });
  async function launch(scope: string) {
    const app = { client_id: 'reader', redirect_uri: REDIRECT };
    const pkce = {
      code_challenge: createHash('sha256').update(TOKEN).digest('base64url'),
      code_challenge_method: 'S256',
    };
    const query = new URLSearchParams({ ...app, ...pkce, response_type: 'code', scope });
    const approved = await form(`authorize?${query}`, { token: TOKEN, patient: ward.a.slice(8) });
    const code = new URL(approved.headers.get('location')!).searchParams.get('code')!;
    return await token({ ...app, grant_type: 'authorization_code', code, code_verifier: TOKEN });
  }

  it('lets a read-only token fetch a record by id, but not list records', async () => {
    const init = {
      scopes: 'system/*.r system/Observation.d system/Flag.s',
      headers: { prefer: 'respond-async' },
    };
    const lists = [
      'Observation/_history',
      '_history',
      '$export?_type=Observation',
      'Patient/$everything',
      'Flag?patient.name=Ann',
    ];
    for (const list of lists) expect((await ward.call('GET', list, init)).status, list).toBe(403);
    expect((await ward.call('GET', `${ward.a}/$everything`, init)).body.total).toBe(
      await ward.total(`${ward.a}/$everything`),
    );
    expect((await ward.call('GET', `${ward.a}/$summary`, init)).status).toBe(200);
    expect((await ward.call('GET', 'Observation/r0/_history', init)).status).toBe(200);
  });

  it('grants only the registered scopes, and fewer on a refresh that asks for fewer', async () => {
    const first = await launch('offline_access patient/*.cruds');
    expect(first.scope).toBe('offline_access patient/*.rs');
    const refresh = { grant_type: 'refresh_token', refresh_token: first.refresh_token };
    expect(await token({ ...refresh, scope: 'user/*.rs' })).toMatchObject({ error: 'invalid_scope' });
    const second = await token({ ...refresh, scope: 'patient/Patient.rs' });
    expect([second.scope, (await search('Observation', second)).status]).toEqual(['patient/Patient.rs', 403]);
    expect(await (await search('Patient', second)).json()).toMatchObject({ total: 1 });
  });

  it('confines a token to a patient only if its scopes say so', async () => {
    expect(await (await search('Patient', await launch('launch/patient user/*.rs'))).json()).toMatchObject({
      total: 3,
    });
    expect((await launch('patient/Flag.rs user/Patient.rs')).scope).toBe(
      'patient/Flag.rs patient/Patient.rs',
    );
  });
});

it('reports deletions, corrections and erasures to subscribers and incremental exports', async () => {
  const heard: string[] = [];
  const send = vi.spyOn(globalThis, 'fetch').mockImplementation(async (_, init) => {
    const { entry } = JSON.parse(init?.body as string) as {
      entry: { request: { method: string; url: string } }[];
    };
    heard.push(...entry.slice(1).map(({ request }) => `${request.method} ${request.url}`));
    return new Response();
  });
  onTestFinished(() => send.mockRestore());
  const exported = async (query: string) => {
    const job = (
      await ward.call('GET', `$export?_type=Observation${query}`, { headers: { prefer: 'respond-async' } })
    ).headers['content-location']!;
    await until(async () => expect((await ward.get(job)).status).toBe(200));
    expect((await ward.call('GET', job, { client: 'another' })).status).toBe(404);
    return JSON.parse((await ward.get(job)).text) as {
      transactionTime: string;
      output: object[];
      deleted: { url: string }[];
    };
  };
  const url = 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition/backport-filter-criteria';
  const body = {
    resourceType: 'Subscription',
    criteria: 'urn:phr-mesh:topic:record-changed',
    _criteria: { extension: [{ url, valueString: 'Observation?status=final' }] },
    channel: { type: 'rest-hook', endpoint: `${base}/hook` },
  };
  ward.router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
  const subscription = await ward.create(body);
  await ward.transaction(
    ...['deleted', 'corrected', 'erased'].map((id) => putEntry(result(maria, id, { id }))),
  );
  await until(() => expect(heard).toHaveLength(3));
  const { transactionTime } = await exported('');
  await ward.call('DELETE', 'Observation/deleted');
  await ward.put(result(maria, 'corrected', { id: 'corrected', status: 'entered-in-error' }));
  await erase('Observation/erased');
  await until(() =>
    expect(heard.slice(3).toSorted()).toEqual([
      'DELETE Observation/deleted',
      'DELETE Observation/erased',
      'PUT Observation/corrected',
    ]),
  );
  await ward.call('DELETE', subscription);
  const { output, deleted } = await exported(`&_since=${transactionTime}`);
  expect(output).toMatchObject([{ count: 1 }]);
  expect((await ward.get(deleted[0]!.url)).text.match(/Observation\/\w+/g)).toEqual([
    'Observation/deleted',
    'Observation/erased',
  ]);

  // The erasure's wait has put the ledger ahead of this computer's clock.
  vi.setSystemTime(ward.network.timeMs + 1000);
  onTestFinished(() => void vi.useRealTimers());
  const restarted = await ward.start();
  const headers = { prefer: 'respond-async' };
  const job = (await restarted.call('GET', `$export?_since=${transactionTime}`, { headers })).headers[
    'content-location'
  ]!;
  await until(async () => expect((await restarted.get(job)).status).toBe(200));
  const { error } = JSON.parse((await restarted.get(job)).text) as { error: { url: string }[] };
  expect((await restarted.get(error[0]!.url)).text).toMatch(/incomplete.*erasures of Patient/);
  await restarted.router.close();
});

it('writes audit lines for the data returned to each client, and none for other patients', async () => {
  await ward.create(result(maria, 'audited'));
  const lines = async () =>
    (await ward.maria.audit.whoHasSeen(ward.maria.keys.id)).lines.map(({ action }) => action);
  const before = (await lines()).length;
  const next = await ward.start();
  for (const search of ['Patient?identifier=urn:mrn|Ann', 'Observation/none', 'Observation/r0', 'Condition'])
    await next.get(search);
  await next.put(result('Patient?identifier=urn:mrn|Ben', 'K', { id: 'new' }));
  expect(await lines()).toHaveLength(before);
  await next.get(`Condition?patient=${maria}`);
  await next.call('GET', 'Observation?_summary=count', { client: 'counter' });
  for (const client of ['one', 'one', 'two']) await next.call('GET', `${maria}/$everything`, { client });
  expect((await lines()).slice(before)).toEqual(['search', 'search', 'open', 'open']);
  await next.router.close();
});

it('keeps the trailing zeros of a decimal in $summary', async () => {
  const own = await openWard();
  onTestFinished(() => own.router.close());
  const potassium = result(own.a, 'Potassium', {
    category: [{ coding: [{ system: OBSERVATION_CATEGORY, code: 'laboratory' }] }],
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: JSON.rawJSON('4.10'), unit: 'mmol/L' },
    referenceRange: [{ low: { value: JSON.rawJSON('3.50') }, high: { value: 5.1 } }],
  });
  await own.batch(postEntry(potassium));
  const text = JSON.stringify((await own.get(`${own.a}/$summary`)).body);
  for (const part of ['"value":4.10,', '"value":3.50}', '"value":5.1}', '4.10 mmol/L'])
    expect(text).toContain(part);
});
