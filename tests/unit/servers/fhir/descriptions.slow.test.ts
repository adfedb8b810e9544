/** The description that the server adds to what it serves, and removes from what it is sent. */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { fromHex, toHex } from '#crypto';
import { RESTRICTED_LABEL } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import { registerAndApprove } from '../../sdk/support/clinic.ts';
import { eraseEntry } from '../../sdk/support/erasure.ts';
import { fhirPackageErrors } from '../../clinical/fhir-validators.ts';
import { openHospital, type Hospital } from './hospital.ts';

let hospital: Hospital;
let server: Awaited<ReturnType<Hospital['start']>>;
let subject: { reference: string };
let surgeon: PhrClient;
let serial = 0;
beforeAll(async () => {
  hospital = await openHospital();
  surgeon = await registerAndApprove(hospital.network, 'meier', 'doctor', 1, {
    given: 'Alice',
    family: 'Meier',
  });
  await hospital.consultant.teams.addMembers(hospital.ward, [surgeon.keys.id]);
  server = await hospital.start();
  subject = { reference: (await hospital.admit('Ada')).reference };
});
afterAll(() => server.router.close());

const chartOf = ({ reference } = subject) => hospital.gp.chart({ patient: fromHex(reference.slice(8)) });
const put = (body) => server.call('PUT', `Condition/${body.id}`, { body });
const read = async ({ id }) => (await server.get(`Condition/${id}`)).body;
const entryOf = async ({ code }, chart = chartOf()) =>
  (await chart.search({ type: 'Condition' })).entries.find(
    ({ resource }) => resource.code.text === code.text,
  )!;

async function withheld(more = {}) {
  const sent = {
    resourceType: 'Condition',
    id: `c${(serial += 1)}`,
    subject,
    code: { text: `zq${serial}` },
    ...more,
  };
  await put(sent);
  await chartOf().withhold(await entryOf(sent));
  return { sent, served: await read(sent) };
}

const note = [{ text: 'Reviewed' }];
const plain = { security: [RESTRICTED_LABEL] };

it.each([
  ['the whole resource', (served) => served],
  ['a plain label beside the description', (served) => ({ ...served, meta: { ...served.meta, ...plain } })],
  ['only the labels', (served) => ({ ...served, meta: { security: served.meta.security } })],
  ['no extensions', (served) => ({ ...served, meta: { ...served.meta, ...plain, extension: undefined } })],
])('stores nothing of its additions when a client echoes %s', async (_, echo) => {
  const { sent, served } = await withheld();
  expect(served.meta).toMatchObject({ ...plain, versionId: '1' });
  expect(fhirPackageErrors(served)).toEqual([]);
  expect((await put(echo(served))).body.meta.versionId).toBe('1');
  expect((await put({ ...echo(served), note })).body.meta).toMatchObject({ ...plain, versionId: '2' });
  expect(JSON.stringify((await entryOf(sent)).resource)).not.toMatch(/security|urn:phr-mesh:entry/);
  await chartOf().stopWithholding(await entryOf(sent));
  expect((await read(sent)).meta.security).toBeUndefined();
});

it('does not withhold an entry again for a copy that was read before the lifting', async () => {
  const { sent, served } = await withheld();
  await chartOf().stopWithholding(await entryOf(sent));
  expect((await put({ ...served, note })).body.meta.security).toBeUndefined();
  expect((await entryOf(sent)).isWithheld).toBe(false);
});

it('keeps a label that the source sets, before or after the restriction, and withholds a copy', async () => {
  const [first, second] = [await withheld({ meta: plain }), await withheld()];
  await put({ ...first.served, note });
  await put({ ...second.sent, meta: plain });
  for (const { sent } of [first, second]) expect((await entryOf(sent)).resource.meta).toMatchObject(plain);

  const copy = { ...(await withheld()).served, id: 'copy', code: { text: 'zqcopy' } };
  for (const body of [copy, copy])
    expect((await put(body)).body.meta).toMatchObject({ ...plain, versionId: '1' });
  expect((await entryOf(copy)).isWithheld).toBe(true);
});

it('describes entries in $everything, $summary and $export, whose import restores the restriction', async () => {
  const sent = { resourceType: 'Condition', subject, code: { text: 'zqtyped' } };
  await chartOf().withhold(
    await surgeon.chart({ patient: fromHex(subject.reference.slice(8)) }).create(sent),
  );
  const started = await server.call('GET', '$export?_type=Condition', {
    headers: { prefer: 'respond-async' },
  });
  const job = started.headers['content-location'];
  while ((await server.get(job)).status === 202) await setTimeout(10);
  const paths = [`${job}/0.ndjson`, `${subject.reference}/$everything`, `${subject.reference}/$summary`];
  for (const [i, path] of paths.entries()) {
    const answer = await server.get(path);
    const text = answer.text || JSON.stringify(answer.body);
    expect(text).toContain('Alice Meier');
    const chart = hospital.partner.chart({ patient: (await hospital.admit(`Next${i}`)).id });
    await chart.import(Buffer.from(text), { people: [subject.reference.slice(8)] });
    const entry = await entryOf(sent, chart);
    expect(entry.isWithheld).toBe(true);
    expect(JSON.stringify(entry.resource)).not.toMatch(/security|urn:phr-mesh:entry/);
  }
});

it.each(['export', 'everything', 'search'])(
  'an import of a saved %s restores no erased entry, and one of an export doubles nothing',
  async (route) => {
    const patient = await registerAndApprove(hospital.network, route, 'patient', 0);
    const { id } = patient.keys;
    const reference = `Patient/${toHex(id)}`;
    const chart = patient.chart({ patient: id });
    const weight = (text: string) => ({
      resourceType: 'Observation',
      status: 'final',
      code: { text },
      valueQuantity: { value: JSON.rawJSON('70.10'), unit: 'kg' },
    });
    await patient.carePeriods.open({ patient: id, team: hospital.ward });
    const own = await hospital.start();
    onTestFinished(() => own.router.close());
    for (const fate of ['erased', 'kept']) {
      await chart.create(JSON.parse(JSON.stringify(weight(`typed, ${fate}`))));
      await chart.import(Buffer.from(JSON.stringify({ ...weight(`imported, ${fate}`), id: fate })));
      const body = { ...weight(`sent, ${fate}`), id: `${route}-${fate}`, subject: { reference } };
      await own.call('PUT', `Observation/${body.id}`, { body });
    }
    const entries = async (of = chart) => (await of.search({ type: 'Observation' })).entries;
    const texts = async (of = chart) =>
      (await entries(of)).map(({ resource }) => resource.code.text).toSorted();
    let path = `${reference}/${route === 'search' ? 'Observation' : '$everything'}`;
    if (route === 'export') {
      const started = await own.call('GET', '$export?_type=Observation', {
        headers: { prefer: 'respond-async' },
      });
      const job = started.headers['content-location'];
      while ((await own.get(job)).status === 202) await setTimeout(10);
      path = `${job}/0.ndjson`;
    }
    const answer = await own.get(path);
    const file = answer.text || JSON.stringify(answer.body);
    const people = [toHex(id)];
    for (const entry of await entries())
      if (entry.resource.code.text.endsWith('erased')) await eraseEntry(hospital.network, chart, entry);
    const before = await texts();
    expect(before).toEqual(['imported, kept', 'sent, kept', 'typed, kept']);
    await chart.import(Buffer.from(file), { people });
    // Only an export proves that a resource is unedited.
    if (route === 'search') return expect([...new Set(await texts())]).toEqual(before);
    expect(await texts()).toEqual(before);

    // An edited resource is new, and another chart gets everything.
    await chart.import(Buffer.from(file.replace('typed, kept', 'typed, edited')), { people });
    expect(await texts()).toEqual([...before, 'typed, edited'].toSorted());
    const other = hospital.partner.chart({ patient: (await hospital.admit(`Other${route}`)).id });
    await other.import(Buffer.from(file), { people });
    expect(await texts(other)).toHaveLength(6);
  },
);

it('restores no erased HL7 result or letter from a saved search, also after an undo', async () => {
  const patient = await registerAndApprove(hospital.network, 'saved', 'patient', 0);
  const { id } = patient.keys;
  const [about, chart] = [{ reference: `Patient/${toHex(id)}` }, patient.chart()];
  await patient.carePeriods.open({ patient: id, team: hospital.ward });
  const own = await hospital.start();
  onTestFinished(() => own.router.close());
  const fullUrl = 'urn:uuid:00000000-0000-4000-8000-000000000001';
  const letter = {
    resourceType: 'DocumentReference',
    id: 'saved',
    status: 'current',
    subject: about,
    content: [{ attachment: { contentType: 'text/plain', url: fullUrl } }],
  };
  const result = (name: string) => ({
    resourceType: 'Observation',
    id: `hl7-${name}`,
    status: 'final',
    code: { text: name },
    subject: about,
    valueString: 'seen',
  });
  const file = { resourceType: 'Binary', contentType: 'text/plain', data: btoa('Dear colleague') };
  const entry = [
    { fullUrl, resource: file, request: { method: 'POST', url: 'Binary' } },
    ...[letter, result('erased')].map((resource) => ({
      resource,
      request: { method: 'PUT', url: `${resource.resourceType}/${resource.id}` },
    })),
  ];
  const sent = await own.call('POST', '', { body: { resourceType: 'Bundle', type: 'transaction', entry } });
  expect(sent.status).toBe(200);
  const { body } = await own.get(`${about.reference}/*?_type=Observation,DocumentReference`);
  expect(body.entry).toHaveLength(2);
  body.entry.push({ resource: result('new') });
  const listed = async () =>
    (await chart.search()).entries.filter(({ resource }) => resource.resourceType !== 'Patient');
  for (const one of await listed())
    if (one.resource.resourceType !== 'Binary') await eraseEntry(hospital.network, chart, one);
  const lines: string[] = [];
  const journal = { read: () => lines, append: (more: readonly string[]) => void lines.push(...more) };
  const options = { people: [toHex(id)], journal };
  for (const _ of [1, 2]) {
    await chart.import(Buffer.from(JSON.stringify(body)), options);
    expect(await listed()).toMatchObject([{ resource: { id: 'hl7-new' } }]);
    await chart.undoImport({ journal });
  }
});
