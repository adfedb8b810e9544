/** The scope that each handler requires before it reads a record. */
import { afterAll, expect, it, vi } from 'vitest';
import { FhirRouter } from '#servers/fhir';
import { createRouterCaller } from './router-fixture.ts';

const READS = 'reads records';
const known = {
  directory: undefined,
  ledgerTimeMs: async () => 0,
  holder: async () => undefined,
  close: async () => undefined,
};
const account = new Proxy(known, {
  get: (_, name) => (name in known ? known[name] : () => Promise.reject(new Error(READS))),
});
const router = new FhirRouter({ account, version: '1', onFailure: () => undefined });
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
  ['GET Flag', 'Flag.r', 'Flag.s'],
  ['GET Patient/p/$everything', 'Flag.r', 'Patient.r'],
  ['GET Patient/$everything', 'Patient.r', 'Patient.s'],
  ['GET Patient/p/$everything?_type=Flag', 'Patient.r', 'Flag.r'],
  ['GET Patient/p/$summary', 'Patient.r', '*.r'],
  ['GET Observation/$lastn', 'Observation.r', 'Observation.s'],
  ['GET Group/g', 'Group.s', 'Group.r'],
  ['GET Group', 'Group.r', 'Group.s'],
  ['GET $export?_type=Flag', 'Patient.rs', 'Flag.rs'],
  ['GET $export', 'Flag.r', '*.rs'],
  ['POST Patient/$match', 'Patient.r', 'Patient.s', {}],
  ['POST $process-message', 'MessageHeader.c', 'MessageHeader.u', message],
  ['POST Flag', 'Flag.ruds', 'Flag.c', flag],
  ['PUT Flag/f', 'Flag.crds', 'Flag.u', flag],
  ['PATCH Flag/f', 'Flag.cuds', 'Flag.r', []],
  ['DELETE Flag/f', 'Flag.crus', 'Flag.d'],
  ['DELETE Flag?identifier=1', 'Flag.d', 'Flag.s'],
  ['PUT Patient?name=Ann', 'Patient.cu', 'Patient.s', { resourceType: 'Patient' }],
  ['GET Subscription', 'Subscription.r', 'Subscription.s'],
  ['GET Subscription/s', 'Subscription.s', 'Subscription.r'],
  ['PUT Subscription/s', 'Subscription.r', 'Subscription.u', {}],
  ['DELETE Subscription/s', 'Subscription.ru', 'Subscription.d'],
  ['POST Subscription', 'Subscription.r', 'Subscription.c', {}],
  ['POST Subscription', 'Subscription.cr', 'Flag.rs', subscription],
])('%s with %s also needs %s', async (request, held, missing, body) => {
  const [method, address] = request.split(' ');
  const refusalWith = (...scopes: string[]) =>
    createRouterCaller(router)(method, address, {
      body,
      headers: {
        prefer: 'respond-async',
        ...(method === 'PATCH' && { 'content-type': 'application/json-patch+json' }),
      },
      scopes: scopes.map((scope) => `system/${scope}`).join(' '),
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
