/** The refusals that depend on what the records hold, at a server whose account is scripted. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { fromHex, nobleBackend } from '#crypto';
import { ClientError } from '#client/sdk';
import { AccessScopes, FhirRouter, SharedStore } from '#servers/fhir';
import { EMPTY_CHART, unprovenChartView } from '../../../../servers/fhir/account/chart-cache.ts';
import { fhirError } from '../../../../servers/fhir/fhir-error.ts';
import { readChanges } from '../../../../servers/fhir/institution/ledger-changes.ts';
import { eraseResource } from '../../../../servers/fhir/write/erase-resource.ts';
import { marked, withAliases, withClientAssignedId } from '../../../../servers/fhir/write/meta-tags.ts';
import { until } from '../../../until.ts';
import { FakeNetwork } from '../../sdk/support/fake-network.ts';
import { createFhirClient, mrn, person, postEntry, result, to } from './ward.ts';

const [ANN, BEN, SERVER] = ['a', 'b', 'c'].map((digit) => digit.repeat(64));
const [ann, ben] = [`Patient/${ANN}`, `Patient/${BEN}`];
const hit = { writer: fromHex(ANN), compartment: { category: 'laboratory' }, timeMs: 5 };

const doctor = { resourceType: 'Practitioner', id: 'okafor' };
const annsDetails = person('Ann', { generalPractitioner: [to('Practitioner/okafor')] });
const pump = { resourceType: 'Device', id: 'pump', patient: to(ann) };
const scan = (id: string) => ({ resourceType: 'Binary', id, contentType: 'text/plain', data: 'YQ==' });
const letter = (patient: string, file: string) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  subject: to(patient),
  content: [{ attachment: { url: `Binary/${file}` } }],
});

/** A resource as the server stores it. */
function stored(resource, version: object = { hit }) {
  const id = resource.id ?? crypto.randomUUID();
  const written = marked(withClientAssignedId(resource, id), 'resolved');
  return { id, versions: [{ resource: written, timeMs: 5, ...version }] };
}
const chartOf = (patient: string, ...kept) => [
  patient,
  { ...unprovenChartView(patient, kept), height: 1, isComplete: true },
];
const CHARTS = new Map([
  chartOf(
    ANN,
    stored(annsDetails),
    { id: 'mother', versions: [{ resource: person('Eva', { birthDate: '1990-01-01' }), timeMs: 6 }] },
    stored(doctor),
    stored(pump),
    stored(result(ann, 'Sodium', { id: 'sodium', identifier: [{ value: '1' }] })),
    stored(result(ann, 'Upload', { id: 'upload' }), {}),
    stored(marked(result(ann, 'Gone', { id: 'gone' }), 'deleted')),
    stored(letter(ann, 'hers')),
    stored(letter(ann, 'both')),
  ),
  chartOf(BEN, stored(withAliases(person('Ben'), ['ben'])), stored(doctor), stored(letter(ben, 'both'))),
]);

/** An institution's server with Ann on the ward, and Ben in no team. A write ends just before its upload. */
async function serve(changes = {}, notify = {}) {
  const patients = async ({ access }) => [ANN, BEN].filter((one) => (access.patient ?? one) === one);
  const accept = () => Promise.reject(fhirError(202, 'informational', 'accepted'));
  const client = {
    keys: { id: fromHex(SERVER), root: fromHex(SERVER) },
    changes: { patients: async () => ({ patients: [] }) },
  };
  const account = {
    patients,
    views: async (ids) => new Map(ids.map((id) => [id, CHARTS.get(id)])),
    report: async () => undefined,
    holder: async () => undefined,
    entryOf: async () => undefined,
    ledgerTimeMs: async () => 1,
    close: async () => undefined,
    clientFor: () => client,
    unanchored: accept,
    registration: { register: accept, finish() {} },
    directory: {
      follow: async () => undefined,
      settle: async () => undefined,
      serves: async (patient, caller) => (await patients(caller)).includes(patient),
      scopeOf: () => 'full',
      holders: async () => [ANN, BEN],
      narrow: async (ids) => ids,
      coverage: () => ({ ...EMPTY_CHART, height: 1, isComplete: true }),
      changedMs: () => 5,
      teams: async () => [
        { id: 'aa', name: 'Ward', patients: [{ patient: ANN, sinceMs: 0 }] },
        { id: 'bb', name: 'Theatre', patients: [] },
      ],
      requireFew() {},
    },
    ...changes,
  };
  const files = { list: async () => new Map(), put: async () => undefined };
  const shared = await SharedStore.open(files, client.keys);
  await shared.put(scan('waiting'), { id: 'scanner', teams: ['aa'] });
  const failures: unknown[] = [];
  const router = new FhirRouter({
    account,
    shared,
    notify,
    numberSystems: ['urn:mrn'],
    version: '1',
    onFailure: (error) => void failures.push(error),
  });
  onTestFinished(() => router.close());
  return { account, router, failures, ...createFhirClient(router) };
}

const transaction = (...entry: object[]) => [
  'POST ',
  { resourceType: 'Bundle', type: 'transaction', entry },
  { headers: { prefer: 'handling=lenient' } },
];
const post = (body, init = {}) => [`POST ${body.resourceType}`, body, init];
const put = (body, init = {}) => [`PUT ${body.resourceType}/${body.id}`, body, init];
const specimen = (note: string) =>
  postEntry({ resourceType: 'Specimen', id: '1', subject: to(ann), note: [{ text: note }] });
const usesSpecimen = postEntry(result(ann, 'K', { specimen: to('Specimen/1') }));
const unlessOrdered = { headers: { 'if-none-exist': 'identifier=1' } };
const viewer = { client: 'viewer', principal: { teams: ['aa', 'bb'] } };
const forAnn = { patient: ann };
const exporting = { headers: { prefer: 'respond-async' } };

it.each([
  ['404 Patient/nobody was not found', ['GET Patient/nobody/Observation'], ['GET Patient/ben/Observation']],
  ['404 Group/cc was not found', ['GET Group/cc'], ['GET Group/aa']],
  ['405 a Group is a care team', ['DELETE Group/aa'], ['GET Group/aa']],
  [
    `400 ${ben} is not in this Group`,
    [`GET Group/aa/$export?patient=${ben}`, undefined, exporting],
    [`GET Group/aa/$export?patient=${ann}`, undefined, exporting],
  ],
  ['410 Observation/gone was deleted', ['GET Observation/gone'], ['GET Observation/sodium']],
  ['404 Observation/none was not found', ['DELETE Observation/none'], ['DELETE Observation/gone']],
  [
    '412 Observation is at version',
    ['DELETE Observation/sodium', undefined, { headers: { 'if-match': 'W/"2"' } }],
    ['DELETE Observation/sodium', undefined, { headers: { 'if-match': 'W/"1"' } }],
  ],
  [
    '403 this token does not have the scope Observation.c',
    put(result(ann, 'K', { id: 'new' }), { scopes: 'system/Observation.u' }),
    put(result(ann, 'K', { id: 'sodium' }), { scopes: 'system/Observation.u' }),
  ],
  [
    '400 Observation.id must consist of',
    put(result(ann, 'K', { id: 'a_b' })),
    put(result(ann, 'K', { id: 'a-b' })),
  ],
  [
    '409 Observation represents an uploaded file',
    put(result(ann, 'K', { id: 'upload' })),
    put(result(ann, 'K', { id: 'sodium' })),
  ],
  [
    '422 Device.patient cannot be added or removed',
    put({ ...pump, patient: undefined }),
    put({ ...pump, lotNumber: '1' }),
  ],
  [
    '403 Practitioner is shared with other records',
    put({ ...doctor, active: true }, forAnn),
    put({ ...doctor, active: true }),
  ],
  ['422 Binary: the records of several patients refer to one', put(scan('both')), put(scan('hers'))],
  [
    '403 Binary/waiting is from another sender',
    ['GET Binary/waiting', undefined, viewer],
    ['GET Binary/waiting', undefined, { ...viewer, client: 'scanner' }],
  ],
  [
    '403 Binary/waiting is from another sender, and',
    post(letter(ann, 'waiting'), viewer),
    post(letter(ann, 'waiting'), { ...viewer, client: 'scanner' }),
  ],
  [
    '400 Bundle.entry[2].resource refers to Specimen/1, which matches more than one entry',
    transaction(specimen('one'), specimen('two'), usesSpecimen),
    transaction(specimen('one'), usesSpecimen),
  ],
  [
    '422 Observation.subject: nothing matches',
    post(result('Patient?identifier=urn:mrn|Cai', 'K')),
    post(result('Patient?identifier=urn:mrn|Ben', 'K')),
  ],
  [
    '422 Observation.subject may refer to a different patient',
    post(result('Patient?given=Ben', 'K')),
    post(result('Patient?identifier=urn:mrn|Ben', 'K')),
  ],
  [
    '422 Observation.subject does not identify a patient',
    post(result('', 'K', { subject: { identifier: mrn('Ben') } }), forAnn),
    post(result('', 'K', { subject: { identifier: mrn('Ann') } }), forAnn),
  ],
  [
    '422 Observation.subject does not identify a patient',
    post(result('Patient/nobody', 'K'), unlessOrdered),
    post(result(ann, 'K'), unlessOrdered),
  ],
  [
    '422 Patient: this Patient has no account here',
    ['PUT Patient?identifier=urn:mrn|Eva', person('Eva', { birthDate: '1990-01-01' })],
    ['PUT Patient?identifier=urn:mrn|Ben', person('Ben', { gender: 'male' })],
  ],
  [
    '409 Patient: this id is already in use',
    put({ ...annsDetails, id: 'ben' }, forAnn),
    put({ ...annsDetails, id: 'ann' }),
  ],
  [
    '400 Bundle.entry[1].resource may be the same person',
    transaction(postEntry(person('Cai')), postEntry(person('Cai', { identifier: undefined }))),
    transaction(postEntry(person('Cai')), postEntry(person('Cai', { identifier: [mrn('Cai II')] }))),
  ],
  [
    '400 Bundle.entry[1].resource may be the same person',
    transaction(postEntry(person('Cai')), postEntry(person('Dov', { identifier: [mrn('Cai')] }))),
    transaction(postEntry(person('Cai')), postEntry(person('Dov'))),
  ],
  [
    '409 Bundle.entry[1].resource: this patient already exists with different details',
    transaction(
      postEntry({ ...doctor, id: '2', active: true }),
      postEntry({ ...annsDetails, generalPractitioner: [to('Practitioner/2')] }),
    ),
    transaction(postEntry(annsDetails)),
  ],
])('refusal %#: %s', async (refusal, faulty, sound) => {
  const { router } = await serve();
  const send = ([request, body, { patient, ...init } = {}]) =>
    createFhirClient(router, patient).call(...request.split(' '), { body, ...init });
  const { status, text } = await send(faulty);
  expect(`${status} ${text}`).toContain(refusal);
  const control = await send(sound);
  expect(control.status, control.text).toBeLessThan(300);
});

/** Loads Ann's record with these changes. If it has an unavailable entry, it loads only for a caller that tolerates that. */
const viewsWith = (changes) => async (ids, scope, _caller, onFailure) => {
  if (ids.includes(ANN) && scope === 'all' && changes.unavailable && !onFailure)
    throw fhirError(503, 'incomplete', 'an entry is unavailable');
  return new Map(ids.map((id) => [id, { ...CHARTS.get(id), ...(id === ANN && changes) }]));
};

it.each([
  [4, 200],
  [6, 503],
])('answers a read of time 5 beside an unavailable entry of time %i with %i', async (timeMs, status) => {
  const { get } = await serve({ views: viewsWith({ unavailable: [{ ...hit, timeMs }] }) });
  expect((await get('Observation/sodium')).status).toBe(status);
});

it.each([
  [undefined, 'Observation/none was not found'],
  [[hit], 'it may be an entry that cannot be read'],
])('says of an absent resource whether it may be an unreadable one: %#', async (unreadable, words) => {
  const { get } = await serve({ views: viewsWith({ unreadable }) });
  expect((await get('Observation/none')).text).toContain(words);
});

it.each([
  [[BEN], 200],
  [[ANN, BEN], 503],
])('fails a search only if no record loads: %#', async (failing, status) => {
  const { get } = await serve({
    async views(ids, _scope, _caller, onFailure) {
      onFailure(fhirError(503, 'incomplete', 'a record does not load'));
      return new Map(ids.filter((id) => !failing.includes(id)).map((id) => [id, CHARTS.get(id)]));
    },
  });
  expect((await get('Observation')).status).toBe(status);
});

it('returns nothing of a patient whose audit line is refused, or cannot be sent', async () => {
  const { account, get } = await serve();
  const failWith = (error: Error) =>
    vi.spyOn(account, 'report').mockImplementation(async (patient) => {
      if (patient === ANN) throw error;
    });
  expect((await get('DocumentReference')).body.total).toBe(3);
  failWith(fhirError(403, 'forbidden', 'refused'));
  for (const address of ['Observation/sodium', `${ann}/Observation`])
    expect((await get(address)).status, address).toBe(403);
  expect((await get('DocumentReference')).body).toMatchObject({
    total: 1,
    meta: { tag: [{ code: 'incomplete' }] },
  });
  failWith(new ClientError('unreachable'));
  await expect(get('DocumentReference')).rejects.toMatchObject({ code: 'unreachable' });
});

it.each([
  ['one record is damaged', new ClientError('record-invalid'), true, 200, '"error":[{'],
  ['the network is down', new ClientError('unreachable'), true, 500, 'the network is not responding'],
  ['its access has ended', new ClientError('record-invalid'), false, 500, 'this export has ended'],
])('an export during which %s', async (_, error, isAllowed, status, words) => {
  const { router, call, get } = await serve({ views: () => Promise.reject(error) });
  router.startNotifying({ owner: AccessScopes.whole, remaining: (all) => (isAllowed ? all : undefined) });
  const job = (await call('GET', '$export', exporting)).headers['content-location'];
  await until(async () => expect((await get(job)).status).not.toBe(202));
  expect(await get(job)).toMatchObject({ status, text: expect.stringContaining(words) });
});

/** A server that has loaded a subscription of the client `lab`. Its records do not load, so it notifies nobody. */
async function subscribed(more: object, changes: object) {
  const send = vi.spyOn(globalThis, 'fetch').mockImplementation(async () => new Response());
  onTestFinished(() => send.mockRestore());
  const channel = { type: 'rest-hook', endpoint: 'http://hook.localhost/' };
  const kept = {
    id: 's',
    resource: { resourceType: 'Subscription', criteria: 'urn:phr-mesh:topic:record-changed', channel },
    base: 'http://fhir.test/fhir',
    principal: { kind: 'system', id: 'lab' },
    scopes: 'system/*.cruds',
    sinceMs: 0,
    told: {},
    count: 0,
    status: 'active',
    ...more,
  };
  const server = await serve(changes, { store: { read: () => [kept], write() {} }, pollMs: 1 });
  server.router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
  return server;
}

it('lets only its owner acknowledge the gap of a subscription, as she last read it', async () => {
  const views = () => Promise.reject(fhirError(503, 'incomplete', 'a record does not load'));
  const { call } = await subscribed({ gap: { fromMs: 1, toMs: 2, count: 1 } }, { views });
  const { body: read } = await call('GET', 'Subscription/s', { client: 'lab' });
  const statusOf = async (change: object, client = 'lab') =>
    (await call('PUT', 'Subscription/s', { body: { ...read, status: 'requested', ...change }, client }))
      .status;
  expect(await statusOf({}, 'other')).toBe(404);
  expect(await statusOf({ status: 'off' })).toBe(422);
  expect(await statusOf({ end: '2999-01-01' })).toBe(422);
  expect(await statusOf({ error: 'an earlier gap' })).toBe(409);
  expect(await statusOf({})).toBe(200);
});

it.each([
  ['record-invalid', [ANN, BEN]],
  ['unreachable', [ANN]],
])('reports %s from a round of notifications, and tries the patients %j', async (code, tried) => {
  const asked = new Set<string>();
  const views = async ([patient]) => {
    asked.add(patient);
    throw new ClientError(code);
  };
  const { failures } = await subscribed({}, { views });
  await until(() => expect(failures.length).toBeGreaterThan(1));
  expect([failures[0], [...asked]]).toMatchObject([{ code }, tried]);
});

it('follows the ledger only with an active account, and at a node that is not behind the index', async () => {
  const network = new FakeNetwork(nobleBackend, 1);
  const read = async () => ({ get: (key) => network.state.get(key), height: 5 });
  const follow = (id: Uint8Array, height: number) =>
    readChanges({ keys: { id }, vault: {}, read }, { cursor: { term: 0, height } }, () => [], {});
  const [[{ id }]] = network.administrators;
  expect(await follow(id, 5)).toBeUndefined();
  await expect(follow(fromHex(SERVER), 5)).rejects.toThrow('account is not active');
  await expect(follow(id, 6)).rejects.toThrow('the node is behind the index');
});

it('does not report an erasure as done while a version has to wait', async () => {
  const view = { patient: ANN, kept: { id: BEN, versions: [{}] } };
  const eraseWith = (...waiting: object[]) =>
    eraseResource({ chart: () => ({ erase: async () => ({ waiting, kept: [], complete: true }) }) }, view);
  expect(await eraseWith()).toBeUndefined();
  await expect(eraseWith({ kind: 'version', id: fromHex(BEN), fromMs: 0 })).rejects.toMatchObject({
    status: 409,
  });
});
