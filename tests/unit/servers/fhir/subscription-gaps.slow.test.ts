import { afterEach, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { toHex } from '#crypto';
import { AccessScopes, type FhirRouter } from '#servers/fhir';
import { until } from '../../../until.ts';
import { administratorsAt, createTeam, DAY_MS } from '../../sdk/support/region.ts';
import { openHospital, type Hospital } from './hospital.ts';
import { createTestRouter } from './router-fixture.ts';
import { createFhirClient } from './ward.ts';
import { addWithoutJobs } from '../../../support/jobless-staff.ts';

let hospital: Hospital;
let server: Awaited<ReturnType<Hospital['start']>>;
let [saved, heard, address] = ['[]', '', ''];
let isAway = false;
/** A doctor's servers, which must close before `fetch` is restored. */
const others: FhirRouter[] = [];

const store = {
  read: (): unknown => JSON.parse(saved),
  write: (value: unknown) => void (saved = JSON.stringify(value)),
};
const SUBSCRIPTION = {
  resourceType: 'Subscription',
  criteria: 'urn:phr-mesh:topic:record-changed',
  channel: {
    type: 'rest-hook',
    endpoint: 'http://hook.localhost/',
    _payload: {
      extension: [
        {
          url: 'http://hl7.org/fhir/uv/subscriptions-backport/StructureDefinition/backport-payload-content',
          valueCode: 'full-resource',
        },
      ],
    },
  },
};

async function start(): Promise<void> {
  server = await hospital.start(':memory:', { store });
  server.router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
}

const read = async () => (await server.get(address)).body as unknown as { status: string; error?: string };
const metrics = ({ monitor }: FhirRouter = server.router) => monitor.metrics().map(([, , value]) => value());
const write = (patient: Uint8Array, text: string, writer = hospital.consultant) =>
  writer.createResource({ resourceType: 'Condition', code: { text } }, { patient });
const discharge = (patient: Uint8Array) => hospital.consultant.carePeriods.end(patient, hospital.ward);

/** Admits somebody, and waits until an entry of hers was delivered. */
async function admitted(name: string): Promise<Uint8Array> {
  const { id } = await hospital.admit(name);
  await write(id, `first of ${name}`);
  await until(() => expect(heard).toContain(`first of ${name}`));
  return id;
}

beforeAll(async () => {
  hospital = await openHospital();
});
beforeEach(async () => {
  [saved, heard, isAway] = ['[]', '', false];
  vi.spyOn(globalThis, 'fetch').mockImplementation((_, init) => {
    if (!isAway) heard += init?.body as string;
    return Promise.resolve(new Response(null, { status: isAway ? 503 : 200 }));
  });
  await start();
  address = await server.create(SUBSCRIPTION);
});
afterEach(async () => {
  for (const router of [...others.splice(0), server.router]) await router.close();
  vi.restoreAllMocks();
});

it('reports no gap for a discharge after everything was delivered, or for later entries elsewhere', async () => {
  const ann = await admitted('Ann');
  await admitted('Ada');
  await discharge(ann);
  await admitted('Amy');
  await write(ann, 'at the practice', hospital.gp);
  await admitted('Ava');
  expect([await read(), metrics()]).toMatchObject([{ status: 'active' }, [0, 0]]);
  expect(heard).not.toContain('at the practice');
});

it('does not call a history complete that lacks the entries of a discharged patient', async () => {
  const now = async () => new Date((await hospital.gp.head()).time + 1).toISOString();
  const tagsOf = async (path: string) => (await server.get(path)).body.meta?.tag?.map(({ code }) => code);
  const since = await now();
  const dana = await admitted('Dana');
  expect(await tagsOf(`_history?_since=${since}`)).toEqual(['complete']);
  await discharge(dana);
  for (const path of [`_history?_since=${since}`, `Condition/_history?_since=${since}`, '_history'])
    expect(await tagsOf(path), path).toEqual(['suppressed']);
  expect(await tagsOf(`_history?_since=${await now()}`)).toEqual(['complete']);

  const { changes } = server.client;
  vi.spyOn(changes, 'patients').mockResolvedValue({ patients: undefined, cursor: { term: 0, nextMs: {} } });
  expect(await tagsOf(`_history?_since=${since}`)).toEqual(['suppressed']);
});

it('does not call a history complete that lacks the entries of a team that the server has left', async () => {
  const { consultant, gp, program, ward } = hospital;
  const now = async () => new Date((await gp.head()).time + 1).toISOString();
  const tagsOf = async (since: string) =>
    (await server.get(`_history?_since=${since}`)).body.meta?.tag?.map(({ code }) => code) ?? [];
  const since = await now();
  const { id } = await hospital.admit('Edda');
  await write(id, 'before it left');
  await consultant.teams.removeMember(ward, program.keys.id);
  onTestFinished(async () => {
    await discharge(id);
    await addWithoutJobs(consultant, ward, [program.keys.id]);
  });
  await until(async () => expect(await tagsOf(since)).toEqual(['suppressed']));
  const afterwards = await now();
  await write(id, 'after it left');
  expect(await tagsOf(afterwards)).not.toContain('suppressed');
});

it("reports what a discharge cut off during the receiver's outage, until that is acknowledged", async () => {
  const bea = await admitted('Bea');
  isAway = true;
  await write(bea, 'letter');
  await until(() => expect(metrics()).toEqual([0, 1]));
  await discharge(bea);
  await until(() => expect(metrics()).toEqual([1, 1]));
  isAway = false;
  await until(() => expect(metrics()).toEqual([1, 0]));
  await server.router.close();
  await start();
  await admitted('Bo');
  const subscription = await read();
  expect(subscription).toMatchObject({ status: 'error', error: expect.stringContaining('(patients: 1)') });
  expect(JSON.stringify((await server.get(`${address}/$status`)).body)).toContain('(patients: 1)');
  expect(heard).not.toContain('letter');
  expect(subscription.error).not.toContain(toHex(bea));

  const update = (changes: object) =>
    server.call('PUT', address, { body: { ...subscription, status: 'requested', ...changes } });
  expect(await update({ channel: { type: 'rest-hook' } })).toMatchObject({ status: 422 });
  expect(await update({ error: 'an earlier gap' })).toMatchObject({ status: 409 });
  await update({});
  expect([await read(), metrics()]).toEqual([
    { ...subscription, status: 'active', error: undefined },
    [0, 0],
  ]);
});

it('reports a stay that began and ended while the server was down, and so does an export', async () => {
  const since = new Date((await hospital.gp.head()).time + 1).toISOString();
  await server.router.close();
  const { id } = await hospital.admit('Cleo');
  await write(id, 'short stay');
  await discharge(id);
  await start();
  await until(async () => expect((await read()).error).toContain('(patients: 1)'));
  expect(heard).not.toContain('short stay');

  const errorsSince = async (time: string): Promise<string> => {
    const { headers } = await server.call('GET', `$export?_since=${time}`, {
      headers: { prefer: 'respond-async' },
    });
    const job = headers['content-location']!;
    await until(async () => expect((await server.get(job)).status).toBe(200));
    const [file] = (JSON.parse((await server.get(job)).text) as { error: { url: string }[] }).error;
    return file === undefined ? '' : (await server.get(file.url)).text;
  };
  expect(await errorsSince(since)).toMatch(/"suppressed".*patients: 1/);
  expect(await errorsSince(new Date((await hospital.gp.head()).time + 1).toISOString())).toBe('');
});

it('reports a discharge from a record whose keys had not all arrived', async () => {
  const cat = await admitted('Cat');
  await server.router.close();
  const locked = await write(cat, 'locked');
  await write(cat, 'opened');
  await start();
  const { records } = server.client;
  const search = records.search.bind(records);
  vi.spyOn(records, 'search').mockImplementation(async (query, options) => {
    const found = await search(query, options);
    const hits = found.hits.filter(({ height }) => height !== locked.height);
    return hits.length === found.hits.length
      ? found
      : { ...found, hits, complete: false, gap: 'keys-missing' };
  });
  await until(() => expect(heard).toContain('opened'));
  await admitted('Cy');
  expect(await read()).toMatchObject({ status: 'active' });
  await discharge(cat);
  await until(async () => expect((await read()).error).toContain('(patients: 1)'));
  expect(heard).not.toContain('locked');
});

it('goes on delivering after blocks from the future were undone', async () => {
  const cara = await admitted('Cara');
  await server.router.close();
  saved = saved.replaceAll(/(?<=":)1\d{12}\b/g, (ms) => String(Number(ms) + 300 * DAY_MS));
  await start();
  await until(() => expect(JSON.parse(saved)[0].owed.atMs).toBeLessThan(hospital.network.timeMs + DAY_MS));
  await write(cara, 'after the restart');
  await until(() => expect(heard).toContain('after the restart'));
});

it('reports an erasure that a discharge cut off', async () => {
  const dora = await hospital.join('dora', 'patient', 0);
  const patient = dora.keys.id;
  await dora.carePeriods.open({ patient, team: hospital.ward });
  const { recordId } = await write(patient, 'mistake', dora);
  await until(() => expect(heard).toContain('mistake'));
  await admitted('Di');
  await server.router.close();
  await dora.erasure.erase(patient, [recordId]);
  await discharge(patient);
  await start();
  await until(async () => expect((await read()).error).toContain('(patients: 1)'));
});

it('sends the entries that a wider access opens, and reports those that a narrower one cuts off', async () => {
  const { network, consultant, program, ward } = hospital;
  const pharmacy = await createTeam(network, 'Pharmacy', 1, [consultant, program], { scope: 'summary' });
  const eva = await hospital.join('eva', 'patient', 0);
  const patient = eva.keys.id;
  const addVisit = (text: string) =>
    eva.createResource({
      resourceType: 'Encounter',
      status: 'finished',
      class: { code: 'AMB' },
      type: [{ text }],
    });
  await eva.carePeriods.open({ patient, team: pharmacy });
  await addVisit('biopsy');
  await eva.createResource({ resourceType: 'AllergyIntolerance', code: { text: 'latex' } });
  await until(() => expect(heard).toContain('latex'));
  expect(heard).not.toContain('biopsy');
  await eva.carePeriods.open({ patient, team: ward });
  await until(() => expect(heard).toContain('biopsy'));

  await server.router.close();
  await addVisit('operation');
  await discharge(patient);
  await start();
  await until(async () => expect((await read()).error).toContain('(patients: 1)'));
  expect(heard).not.toContain('operation');
});

it("reports the end of a doctor's assignment, but not a patient who only shares with her", async () => {
  const { network, partner } = hospital;
  const [fay, gus] = [await hospital.join('fay', 'patient', 0), await hospital.join('gus', 'patient', 0)];
  await administratorsAt(network, 0)[0].care.assign(fay.keys.id, partner.keys.id);
  await fay.care.acceptAssignment(partner.keys.id);
  await server.router.close();
  saved = '[]';
  const open = (): FhirRouter => {
    const router = createTestRouter(partner, { store, pollMs: 10 });
    others.push(router);
    router.startNotifying({ owner: AccessScopes.whole, remaining: (granted) => granted });
    return router;
  };
  const first = open();
  await createFhirClient(first).create(SUBSCRIPTION);
  await first.close();
  for (const one of [fay, gus]) await write(one.keys.id, 'unsent', one);
  await gus
    .chart()
    .share({ delegate: partner.keys.id, categories: ['condition'], expiresAtMs: network.timeMs + DAY_MS });
  await fay.care.endAssignment(fay.keys.id, partner.keys.id);
  const second = open();
  await until(() => expect(JSON.parse(saved)).toMatchObject([{ gap: { count: 1 } }]));
  await second.close();
  expect(heard).not.toContain('unsent');
  await start();
});
