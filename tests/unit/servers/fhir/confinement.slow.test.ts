/** What a token that is limited to a team, a patient or some types can reach at an institution's server, by every route. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { toHex } from '#crypto';
import { AccessScopes } from '#servers/fhir';
import { until } from '../../../until.ts';
import { createTeam } from '../../sdk/support/region.ts';
import { openHospital } from './hospital.ts';
import { responseResources } from './router-fixture.ts';
import { createFhirClient, putEntry, result, to } from './ward.ts';

// Both patients are on the ward, and only Ann is in the theatre's care. Everything of Benedict's has his name in it.
const hospital = await openHospital();
const [ann, ben] = [await hospital.admit('Ann'), await hospital.admit('Benedict')];
const theatre = await createTeam(hospital.network, 'Theatre', 1, [hospital.consultant, hospital.program]);
await hospital.gp.carePeriods.open({ patient: ann.id, team: theatre });
const server = await hospital.start();
afterAll(() => server.router.close());

const bensNumber = { system: hospital.practiceSystem, value: 'Benedict' };
const bensResult = result(ben.reference, 'Benedict', {
  id: 'his',
  identifier: [{ value: 'his' }],
  focus: [to(ann.reference)],
});
const doctor = { resourceType: 'Practitioner', id: 'okafor', identifier: [{ value: 'okafor' }] };
await server.batch(
  putEntry(result(ann.reference, 'Hers', { id: 'hers', focus: [to(ben.reference)] })),
  putEntry(bensResult),
  putEntry(doctor),
  putEntry({ resourceType: 'Binary', id: 'scan', contentType: 'text/Benedict', data: 'YQ==' }),
);
const bensRecord = await server.create(result(ben.reference, 'Benedict again'));

const limitedTo =
  (more: object, patient?: string) =>
  (method: string, address: string, init = {}) =>
    createFhirClient(server.router, patient).call(method, address, { ...more, ...init });
const whole = limitedTo({});
const forTheatre = limitedTo({ client: 'theatre', principal: { teams: [toHex(theatre)] } });
const forAnn = limitedTo({ client: 'app' }, ann.reference);
const refusal = (status: number, words: string) => ({ status, text: expect.stringContaining(words) });

/** An answer without its links, which repeat the request. */
async function contentOf(answer): Promise<string> {
  return JSON.stringify({ ...(await answer).body, link: undefined });
}

async function startExport(call, address = '$export'): Promise<string> {
  const { headers } = await call('GET', address, { headers: { prefer: 'respond-async' } });
  await until(async () => expect((await call('GET', headers['content-location'])).status).toBe(200));
  return headers['content-location'];
}

describe.each([
  ['a team', forTheatre],
  ['a patient', forAnn],
])('a token for %s', (_, call) => {
  it('finds nothing of another patient', async () => {
    for (const address of [
      'Patient',
      'Patient?identifier=Benedict',
      'Patient/$everything',
      ben.reference,
      ...['_history', '$everything', '$summary', 'Observation', '*'].map(
        (rest) => `${ben.reference}/${rest}`,
      ),
      'Observation',
      'Observation?identifier=his',
      `Observation?patient=${ben.reference}`,
      'Observation?patient.identifier=Benedict',
      'Observation/his',
      'Observation/his/_history',
      bensRecord,
      'Observation/$lastn',
      '_history',
      `${ann.reference}/Observation?_include=Observation:focus`,
      `Patient?_id=${toHex(ann.id)}&_revinclude=Observation:focus`,
      'Binary/scan',
      'Binary',
      'Binary/_history',
      '?_type=Binary,Practitioner',
      '?_lastUpdated=gt2000',
    ]) {
      expect.soft(await contentOf(whole('GET', address)), address).toContain('Benedict');
      expect.soft(await contentOf(call('GET', address)), address).not.toContain('Benedict');
    }
  });

  it('learns nothing of another patient from a chain, a match or a Group', async () => {
    const chain = `${ann.reference}/Observation?focus:Patient.given=Benedict`;
    const body = { resourceType: 'Patient', identifier: [bensNumber] };
    const totalsFor = async (caller) =>
      [
        await caller('GET', chain),
        await caller('POST', 'Patient/$match', { body }),
        await caller('POST', 'Patient/$match?onlyCertainMatches=true', { body }),
      ].map((answer) => answer.body.total);
    expect([await totalsFor(whole), await totalsFor(call)]).toEqual([
      [1, 1, 1],
      [0, 0, 0],
    ]);
    const ward = `Group/${toHex(hospital.ward)}`;
    expect(await contentOf(whole('GET', ward))).toContain(ben.reference);
    expect(await contentOf(call('GET', ward))).not.toContain(ben.reference);
  });

  it('exports no other patient', async () => {
    const resultsFor = async (caller) =>
      (await caller('GET', `${await startExport(caller, '$export?_type=Observation')}/0.ndjson`)).text;
    expect(await resultsFor(whole)).toContain('Benedict');
    expect((await resultsFor(call)).match(/Hers|Benedict/g)).toEqual(['Hers']);
  });

  it('changes nothing of another patient', async () => {
    const post = (body) => call('POST', body.resourceType, { body });
    expect((await post(result(ann.reference, 'Sodium'))).status).toBeLessThan(300);
    for (const subject of [to(ben.reference), { identifier: bensNumber }])
      expect(await post(result('', 'Sodium', { subject }))).toMatchObject(
        refusal(422, 'does not identify a patient'),
      );
    expect(await call('PUT', 'Observation/his', { body: bensResult })).toMatchObject(
      refusal(409, 'already in use'),
    );
    expect((await call('DELETE', 'Observation/his')).status).toBe(404);
    expect((await call('DELETE', 'Observation?identifier=his')).status).toBe(204);
    expect((await whole('GET', 'Observation/his')).body.meta.versionId).toBe('1');
    const described = { ...(await whole('GET', ben.reference)).body, id: undefined, meta: undefined };
    expect(await post({ ...described, identifier: [bensNumber] })).toMatchObject(
      refusal(409, 'belongs to another patient'),
    );
  });
});

it("lists only the token's own teams", async () => {
  const namesFor = async (call) => responseResources(await call('GET', 'Group')).map(({ name }) => name);
  expect(await namesFor(whole)).toHaveLength(2);
  expect(await namesFor(forTheatre)).toEqual(['Theatre']);
});

it('keeps staff who are in no record from a token for a patient', async () => {
  for (const address of ['Practitioner/okafor', 'Practitioner', 'Practitioner/_history']) {
    expect(await contentOf(forTheatre('GET', address)), address).toContain('okafor');
    expect(await contentOf(forAnn('GET', address)), address).not.toContain('okafor');
  }
  expect((await forAnn('DELETE', 'Practitioner?identifier=okafor')).status).toBe(204);
  const body = result(ann.reference, 'Urea', { performer: [to('Practitioner?identifier=okafor')] });
  expect(await forAnn('POST', 'Observation', { body })).toMatchObject(refusal(422, 'nothing matches'));
});

it("keeps an export from the same client's token for another patient, and from other clients", async () => {
  const job = await startExport(forAnn);
  for (const other of [limitedTo({ client: 'app' }, ben.reference), limitedTo({}, ann.reference)])
    expect(await other('GET', job)).toMatchObject(refusal(404, 'the export does not exist'));
});

it('lists only the types that a token may search, and exports only those that it may also read', async () => {
  const typesIn = async (address: string, scopes: string) =>
    new Set(responseResources(await whole('GET', address, { scopes })).map((one) => one.resourceType));
  for (const address of [
    'Patient/$everything',
    `${ann.reference}/*`,
    'Patient?_revinclude=Observation:patient',
  ]) {
    expect(await typesIn(address, 'system/Patient.s system/Observation.s')).toContain('Observation');
    expect(await typesIn(address, 'system/Patient.s system/Observation.r')).not.toContain('Observation');
  }
  const last = 'Observation/$lastn?_include=Observation:patient';
  expect(await typesIn(last, 'system/Observation.s system/Patient.s')).toContain('Patient');
  expect(await typesIn(last, 'system/Observation.s system/Patient.r')).not.toContain('Patient');
  for (const letters of ['rs', 'r', 's']) {
    const call = limitedTo({ scopes: `system/Patient.rs system/Observation.${letters}` });
    const { text: manifest } = await call('GET', await startExport(call));
    expect(manifest.includes('"Observation"'), letters).toBe(letters === 'rs');
  }
});

it('notifies each subscriber only of what it may read', async () => {
  const heard = new Map<string, string>();
  const receiver = createServer((request, response) => {
    void text(request).then((body) => {
      heard.set(request.url, `${heard.get(request.url)}${body}`);
      return response.end();
    });
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  const { router, put } = await hospital.start();
  onTestFinished(async () => {
    await router.close();
    receiver.close().closeAllConnections();
  });
  router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
  const flags = 'system/Subscription.cr system/Flag.rs';
  const subscribers = [
    { path: '/team', principal: { teams: [toHex(theatre)] } },
    { path: '/patient', patient: ann.reference },
    { path: '/read', scopes: `${flags} system/Observation.r` },
    { path: '/search', scopes: `${flags} system/Observation.s` },
    { path: '/whole' },
  ];
  for (const { path, patient, ...init } of subscribers) {
    const channel = { type: 'rest-hook', endpoint: `http://127.0.0.1:${receiver.address().port}${path}` };
    const body = { criteria: 'urn:phr-mesh:topic:record-changed', channel };
    await createFhirClient(router, patient).call('POST', 'Subscription', { ...init, body });
  }
  await put(result(ben.reference, 'Late', { id: 'late' }));
  // The round that brings the second flag began after the result was written, and has ended when it brings the third.
  for (const id of ['first', 'second', 'third']) {
    await put({ resourceType: 'Flag', id, status: 'active', code: { text: id }, subject: to(ann.reference) });
    await until(() => subscribers.forEach(({ path }) => expect(heard.get(path)).toContain(`Flag/${id}`)));
  }
  expect([...heard].flatMap(([path, all]) => (all.includes('Observation/late') ? path : []))).toEqual([
    '/whole',
  ]);
});

it("tells nobody else that a discharge has cut off a patient's history", async () => {
  const since = new Date((await hospital.gp.head()).time + 1).toISOString();
  const { id, reference } = await hospital.admit('Cai');
  await server.create(result(reference, 'Sodium'));
  await hospital.consultant.carePeriods.end(id, hospital.ward);
  const tagFor = async (call) => (await call('GET', `_history?_since=${since}`)).body.meta.tag[0].code;
  expect([await tagFor(whole), await tagFor(forTheatre), await tagFor(forAnn)]).toEqual([
    'suppressed',
    'complete',
    'complete',
  ]);
});
