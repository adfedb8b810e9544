/** The scopes that each handler requires, and the requests that it refuses, before it reads a record. */
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { FhirError, FhirRouter } from '#servers/fhir';
import { createRouterCaller } from './router-fixture.ts';

const READS = 'reads records';
const known = {
  directory: undefined,
  ledgerTimeMs: async () => 0,
  holder: async () => ({ resourceType: 'Practitioner', id: 'holder' }),
  close: async () => undefined,
};
/** A router whose account fails at every other call. */
function routerWith(more = {}): FhirRouter {
  const account = new Proxy(
    { ...known, ...more },
    {
      get: (own, name) => (name in own ? own[name] : () => Promise.reject(new Error(READS))),
    },
  );
  return new FhirRouter({ account, version: '1', onFailure: () => undefined });
}
const router = routerWith();
// A new subscription sends a handshake.
const send = vi.spyOn(globalThis, 'fetch').mockImplementation(async () => new Response());
afterAll(async () => {
  await router.close();
  send.mockRestore();
});

const GUIDE = 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition';
const subscription = {
  criteria: 'urn:phr-mesh:topic:record-changed',
  _criteria: { extension: [{ url: `${GUIDE}/backport-filter-criteria`, valueString: 'Flag?date=2026' }] },
  channel: { type: 'rest-hook', endpoint: 'http://127.0.0.1/' },
  // An invalid end stops the request after its scopes are checked, so that nothing is sent.
  end: 'never',
};
const message = {
  resourceType: 'Bundle',
  type: 'message',
  entry: [{ resource: { resourceType: 'MessageHeader' } }],
};
const flag = { resourceType: 'Flag', id: 'f' };

it.each([
  ['GET Flag/f', 'Flag.s', 'Flag.r'],
  ['GET Practitioner/me', 'Practitioner.s', 'Practitioner.r'],
  ['GET Flag/f/_history', 'Flag.s', 'Flag.r'],
  ['GET Flag/_history', 'Flag.r', 'Flag.s'],
  ['GET _history', 'Flag.s', '*.s'],
  ['GET _history?_type=Flag', 'Patient.s', 'Flag.s'],
  ['GET Flag', 'Flag.r', 'Flag.s'],
  ['GET ?_type=Patient,Flag', 'Patient.s', 'Flag.s'],
  ['GET Patient/p/Flag', 'Patient.rs', 'Flag.s'],
  ['GET Patient/p/$everything', 'Flag.r', 'Patient.r'],
  ['GET Patient/$everything', 'Patient.r', 'Patient.s'],
  ['GET Patient/p/$everything?_type=Flag', 'Patient.r', 'Flag.r'],
  ['GET Patient/$everything?_type=Flag', 'Patient.s Flag.r', 'Flag.s'],
  ['GET Patient/p/$summary', 'Patient.r', '*.r'],
  ['GET Observation/$lastn', 'Observation.r', 'Observation.s'],
  ['GET Group/g', 'Group.s', 'Group.r'],
  ['GET Group', 'Group.r', 'Group.s'],
  ['GET $export?_type=Flag', 'Patient.rs', 'Flag.rs'],
  ['GET $export?_type=Flag', 'Patient.rs Flag.r', 'Flag.s'],
  ['GET $export?_type=Flag', 'Patient.rs Flag.s', 'Flag.r'],
  ['GET $export', 'Flag.r', '*.rs'],
  ['GET $export', 'Flag.s', '*.rs'],
  ['POST Patient/$match', 'Patient.r', 'Patient.s', {}],
  ['POST $process-message', 'MessageHeader.c', 'MessageHeader.u', message],
  ['POST $process-message', 'MessageHeader.u', 'MessageHeader.c', message],
  ['POST Flag', 'Flag.ruds', 'Flag.c', flag],
  ['PUT Flag/f', 'Flag.crds', 'Flag.u', flag],
  ['PATCH Flag/f', 'Flag.cuds', 'Flag.r', []],
  ['PATCH Flag/f', 'Flag.crds', 'Flag.u', []],
  ['DELETE Flag/f', 'Flag.crus', 'Flag.d'],
  ['DELETE Flag?identifier=1', 'Flag.d', 'Flag.s'],
  ['PUT Patient?name=Ann', 'Patient.cu', 'Patient.s', { resourceType: 'Patient' }],
  ['GET Subscription', 'Subscription.r', 'Subscription.s'],
  ['GET Subscription/s', 'Subscription.s', 'Subscription.r'],
  ['PUT Subscription/s', 'Subscription.r', 'Subscription.u', {}],
  ['DELETE Subscription/s', 'Subscription.ru', 'Subscription.d'],
  ['POST Subscription', 'Subscription.r', 'Subscription.c', {}],
  ['POST Subscription', 'Subscription.c', 'Subscription.r', {}],
  ['POST Subscription', 'Subscription.cr', 'Flag.rs', subscription],
  ['POST Subscription', 'Subscription.cr Flag.r', 'Flag.s', subscription],
  ['POST Subscription', 'Subscription.cr Flag.s', 'Flag.r', subscription],
])('%s with %s also needs %s', async (request, held, missing, body) => {
  const [method, address] = request.split(' ');
  const refusalWith = (...scopes: string[]) =>
    createRouterCaller(router)(method, address, {
      body,
      headers: {
        prefer: 'respond-async',
        ...(method === 'PATCH' && { 'content-type': 'application/json-patch+json' }),
      },
      scopes: scopes.join(' ').replaceAll(/\S+/g, 'system/$&'),
      principal: { user: { id: 'me' } },
    }).then(
      () => undefined,
      (error) => (error.status === 403 ? error.message : undefined),
    );
  expect(await refusalWith(held)).toBe(`this token does not have the scope ${missing}`);
  expect(await refusalWith(held, missing)).toBeUndefined();
});

it('refuses a search of all types to a token that may search none', async () => {
  const searching = createRouterCaller(router)('GET', '?_id=f', { scopes: 'system/*.r' });
  await expect(searching).rejects.toThrow('this token may not search any type');
});

/** The status and text of the refusal, or undefined if the request is answered or goes on to the records. */
async function refusalOf(request: string, init = {}, target = router): Promise<string | undefined> {
  const [method, address] = request.split(' ');
  try {
    await createRouterCaller(target)(method, address, { headers: { prefer: 'respond-async' }, ...init });
    return undefined;
  } catch (error) {
    if (error.message === READS) return undefined;
    if (error instanceof FhirError) return `${error.status} ${error.message}`;
    throw error;
  }
}

it.each([
  ['Practitioner/holder', 'fhirUser', undefined, true],
  ['Practitioner/holder', 'openid', undefined, false],
  ['Practitioner/holder/_history/1', 'fhirUser', undefined, false],
  ['Practitioner/other', 'fhirUser', undefined, false],
  ['Patient/holder', 'fhirUser', undefined, false],
  ['Practitioner/me', 'fhirUser', 'me', true],
  ['Practitioner/me/_history/1', 'fhirUser', 'me', false],
  ['Practitioner/holder', 'fhirUser', 'me', false],
  ['Practitioner/other', 'fhirUser', 'me', false],
  ['Patient/me', 'fhirUser', 'me', false],
])(
  'reading %s with only %s, as the staff user %s, is allowed: %s',
  async (address, scopes, id, isAllowed) => {
    expect(await refusalOf(`GET ${address}`, { scopes, principal: { user: id && { id } } })).toBe(
      isAllowed ? undefined : `403 this token does not have the scope ${address.split('/')[0]}.r`,
    );
  },
);

it.each([
  ['GET $export?colour=red', 'GET $export?_elements=id', '400 an export supports only the parameters'],
  ['GET $export?_outputFormat=csv', 'GET $export?_outputFormat=ndjson', '400 _outputFormat must be'],
  ['GET Patient/$export?patient=', 'GET Patient/$export?patient=p', '400 patient is empty'],
  ['GET Group?colour=red', 'GET Group?name=red', '400 Group supports only the search parameters'],
  ['GET Patient/$everything?start=soon', 'GET Patient/$everything?start=2026', '400 start must be a date'],
  ['GET Observation/$lastn?max=0', 'GET Observation/$lastn?max=1', '400 max must be a whole number'],
  ['DELETE Flag/f/_history', 'DELETE Flag/f', '405 Flag: DELETE is not supported'],
  ['DELETE Flag/f?date=2026', 'DELETE Flag?date=2026', '400 Flag: put the condition in'],
  ['DELETE Subscription', 'GET Subscription', '405 this method requires a subscription id'],
])('refuses %s, but not %s', async (faulty, sound, refusal) => {
  expect(await refusalOf(faulty)).toContain(refusal);
  expect(await refusalOf(sound)).toBeUndefined();
});

const ann = { resourceType: 'Patient', id: 'ann', name: [{ family: 'Lind', given: ['Ann'] }] };
const parameters = (...parameter: object[]) => ({ resourceType: 'Parameters', parameter });
const matching = (resource: object, ...more: object[]) => parameters({ name: 'resource', resource }, ...more);
const header = {
  resourceType: 'MessageHeader',
  id: 'h',
  eventCoding: { code: 'R01' },
  source: { endpoint: 'urn:laboratory' },
};
const messageWith = (...resources: object[]) => ({
  ...message,
  entry: [header, ...resources].map((resource) => ({ resource })),
});
const SOUND_BODIES = {
  'Patient/$match': matching(ann, { name: 'count', valueInteger: 1 }),
  '$process-message': messageWith(ann),
  'Patient/$export': parameters({ name: 'patient', valueReference: { reference: 'Patient/ann' } }),
};

it.each([
  ['Patient/$match', '400 $match takes at most', matching({ ...ann, gender: 'x'.repeat(2 ** 20) })],
  [
    'Patient/$match',
    '400 each parameter of $match takes one',
    matching(ann, { name: 'resource', resource: ann }),
  ],
  ['Patient/$match?onlyCertainMatches=yes', '400 onlyCertainMatches must be true or false', ann],
  ['Patient/$match?count=0', '400 count must be a positive integer', ann],
  ['Patient/$match', '400 resource must be a Patient', { ...ann, resourceType: 'Practitioner' }],
  [
    'Patient/$match',
    '400 a list in the Patient has more',
    { ...ann, name: Array.from({ length: 65 }, () => ann.name[0]) },
  ],
  ['$process-message?async=true', '400 messages are processed synchronously', messageWith(ann)],
  [
    '$process-message',
    '400 each entry of a message needs a fullUrl',
    messageWith(ann, { resourceType: 'Device' }),
  ],
  ['$process-message', '422 a message must be about one patient', messageWith()],
  ['$process-message', '422 a message must be about one patient', messageWith(ann, { ...ann, id: 'ben' })],
  ['Patient/$export', '400 the body must be a Parameters resource', { patient: 'Patient/ann' }],
  ['Patient/$export', '400 each parameter needs a name', parameters({ name: 'patient', valueReference: {} })],
])('refuses a POST to %s with %s', async (address, refusal, body) => {
  const [path] = address.split('?');
  expect(await refusalOf(`POST ${address}`, { body })).toContain(refusal);
  expect(await refusalOf(`POST ${path}`, { body: SOUND_BODIES[path] })).toBeUndefined();
});

it('runs four exports at once, and has no file of an unfinished one', async () => {
  const loaded = Promise.withResolvers<Map<string, never>>();
  const busy = routerWith({ patients: async () => ['a'.repeat(64)], views: () => loaded.promise });
  onTestFinished(async () => {
    await busy.close();
    loaded.resolve(new Map());
  });
  const { headers } = await createRouterCaller(busy)('GET', '$export', {
    headers: { prefer: 'respond-async' },
  });
  const job = headers['content-location'];
  expect(await refusalOf(`GET ${job}`, {}, busy)).toBeUndefined();
  expect(await refusalOf(`GET ${job}/0.ndjson`, {}, busy)).toBe('404 there is no such file');
  for (let i = 1; i < 4; i += 1) expect(await refusalOf('GET $export', {}, busy)).toBeUndefined();
  expect(await refusalOf('GET $export', {}, busy)).toContain('429 4 exports are already running');
});

it('keeps at most 100 subscriptions, and returns an updated one only to a caller who may read it', async () => {
  const own = routerWith();
  onTestFinished(() => own.close());
  const create = { body: { ...subscription, end: undefined } };
  const created = await createRouterCaller(own)('POST', 'Subscription', create);
  const body = { ...created.body, status: 'requested' };
  const address = `Subscription/${body.id}`;
  expect(await refusalOf(`PUT ${address}`, { body, scopes: 'system/Subscription.ru' }, own)).toBeUndefined();
  expect(await refusalOf(`PUT ${address}`, { body, scopes: 'system/Subscription.u' }, own)).toBe(
    '403 this token does not have the scope Subscription.r',
  );
  for (const request of [`PATCH ${address}`, `GET ${address}/$events`])
    expect(await refusalOf(request, {}, own)).toContain('405 Subscription supports only');
  for (let i = 1; i < 100; i += 1) expect(await refusalOf('POST Subscription', create, own)).toBeUndefined();
  expect(await refusalOf('POST Subscription', create, own)).toContain('429 the server allows at most 100');
});
