import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { AccessScopes } from '#servers/fhir';
import { createTeam } from '../../../sdk/support/region.ts';
import { until } from '../../../../until.ts';
import { openHospital, type Hospital } from '../hospital.ts';
import { responseResources } from '../router-fixture.ts';
import { result, to } from '../ward.ts';

const directory = mkdtempSync(join(tmpdir(), 'phr-group-'));
let hospital: Hospital;
let server: Awaited<ReturnType<Hospital['start']>>;
let [group, ann] = ['', ''];
let subscriptions = '[]';
/** The methods in the notifications. A subscription outlives its test, so `fetch` stays mocked until the server closes. */
const heard: string[] = [];

async function start(): Promise<void> {
  const store = {
    read: (): unknown => JSON.parse(subscriptions),
    write: (value: unknown) => void (subscriptions = JSON.stringify(value)),
  };
  server = await hospital.start(join(directory, 'index'), { store });
  server.router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
}

beforeAll(async () => {
  vi.spyOn(globalThis, 'fetch').mockImplementation(async (_, init) => {
    heard.push(...((init!.body as string).match(/DELETE|POST/g) ?? []));
    return new Response();
  });
  hospital = await openHospital();
  group = `Group/${toHex(hospital.ward)}`;
  ann = (await hospital.admit('Ann')).reference;
  await start();
});
afterAll(async () => {
  await server.router.close();
  vi.restoreAllMocks();
  rmSync(directory, { recursive: true });
});

const kickOff = (address: string) =>
  server.call('GET', address, { headers: { prefer: 'respond-async, handling=lenient' } });

async function exported(query = '', from = group) {
  const job = (await kickOff(`${from}/$export?_type=Observation${query}`)).headers['content-location']!;
  await until(async () => expect((await server.get(job)).status).toBe(200));
  const manifest = JSON.parse((await server.get(job)).text) as Record<string, { url: string }[]> & {
    transactionTime: string;
  };
  const read = async (list: string) =>
    (await Promise.all(manifest[list]!.map(async ({ url }) => (await server.get(url)).text))).join('');
  return {
    since: `&_since=${manifest.transactionTime}`,
    output: await read('output'),
    deleted: await read('deleted'),
    error: await read('error'),
  };
}

it('lists teams without their members, which only a read of the Group returns', async () => {
  const [found] = responseResources(await server.get('Group?name=ward'));
  expect(found).toMatchObject({ id: toHex(hospital.ward), quantity: 1 });
  expect(found).not.toHaveProperty('member');
  expect(await server.total('Group?name=other')).toBe(0);
  expect((await server.get(group)).body).toMatchObject({ member: [{ entity: to(ann) }] });
  expect((await server.call('GET', group, { scopes: 'system/Patient.rs' })).status).toBe(403);
  expect((await server.call('DELETE', group)).status).toBe(405);
  expect((await kickOff(`Group/${toHex(hospital.practice)}/$export`)).status).toBe(404);
});

it('tags a Group whose members could not all be read', async () => {
  const { client, router, get } = await hospital.start();
  onTestFinished(() => router.close());
  vi.spyOn(client.records, 'search').mockRejectedValue(new Error('unreadable'));
  expect((await get(group)).body).toMatchObject({ quantity: 0, meta: { tag: [{ code: 'incomplete' }] } });
  expect((await server.get(group)).body).not.toHaveProperty('meta');
});

it('finds a match graded "certain" through the index', async () => {
  const body = { resourceType: 'Patient', identifier: [{ system: hospital.practiceSystem, value: 'Ann' }] };
  expect((await server.call('POST', 'Patient/$match?onlyCertainMatches=true', { body })).body.total).toBe(1);
});

it("exports only the team's patients, and names the parameters that it ignored", async () => {
  const { consultant, program, network } = hospital;
  const other = `Group/${toHex(await createTeam(network, 'Theatre', 1, [consultant, program]))}`;
  await server.create(result(ann, 'Sodium'));
  const { output, error } = await exported(',Unknown&_typeFilter=x&_outputFormat=application/fhir+ndjson');
  expect(output).toContain('Sodium');
  expect(error.match(/\w+ was ignored/g)).toEqual(['_typeFilter was ignored', 'Unknown was ignored']);
  expect((await exported('', other)).output).toBe('');
  expect((await kickOff(`${other}/$export?patient=${ann}`)).status).toBe(400);
});

it("exports a new patient's earlier records, and reports the patient's erasure once across restarts", async () => {
  const maria = await hospital.join('maria', 'patient', 0);
  const patient = maria.keys.id;
  const { recordId } = await maria.createResource(result(`Patient/${toHex(patient)}`, 'Lithium'));
  const before = await exported();
  await maria.carePeriods.open({ patient, team: hospital.ward });
  const admitted = await exported(before.since);
  expect(admitted.output.match(/Lithium|Sodium/g)).toEqual(['Lithium']);

  await server.create({
    resourceType: 'Subscription',
    criteria: 'urn:phr-mesh:topic:record-changed',
    channel: { type: 'rest-hook', endpoint: 'http://hook.localhost/' },
  });
  await server.router.close();
  await maria.erasure.erase(patient, [recordId]);
  await start();
  await until(() => expect(heard).toEqual(['DELETE']));
  await server.router.close();
  await start();
  const erased = await exported(admitted.since);
  expect([erased.output, erased.deleted.match(/Observation\/\w+/g)]).toEqual([
    '',
    [`Observation/${toHex(recordId)}`],
  ]);
  await server.create(result(`Patient/${toHex(patient)}`, 'Urea'));
  await until(() => expect(heard).toEqual(['DELETE', 'POST']));
});

it.each([false, true])(
  "reports the summary's erasures to a summary team (also on the ward: %s)",
  async (isOnWard) => {
    const { consultant, program, network, ward } = hospital;
    const pharmacy = await createTeam(network, `Pharmacy ${isOnWard}`, 1, [consultant, program], {
      scope: 'summary',
    });
    const her = await hospital.join(`eva-${isOnWard}`, 'patient', 0);
    const patient = her.keys.id;
    const reference = `Patient/${toHex(patient)}`;
    const addAllergy = (text: string) =>
      her.createResource({ resourceType: 'AllergyIntolerance', code: { text }, patient: to(reference) });
    const deletions = async () => {
      const { body } = await server.call('GET', '_history?_type=AllergyIntolerance,Observation', {
        principal: { teams: [toHex(pharmacy)] },
      });
      return body.entry?.filter(({ response }) => response.status === '204').map(({ fullUrl }) => fullUrl);
    };
    await addAllergy('Nuts');
    const level = await her.createResource(result(reference, 'Lithium'));
    for (const team of isOnWard ? [pharmacy, ward] : [pharmacy])
      await her.carePeriods.open({ patient, team });
    expect(await deletions()).toEqual([]);
    const allergy = await addAllergy('Latex');
    expect(await deletions()).toEqual([]);
    await server.router.close();
    await her.erasure.erase(patient, [allergy.recordId, level.recordId]);
    await start();
    expect(await deletions()).toEqual([expect.stringContaining(toHex(allergy.recordId))]);
  },
);
