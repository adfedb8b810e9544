/** The description that the server adds to what it serves, and removes from what it is sent. */
import { setTimeout } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { fromHex } from '#crypto';
import { RESTRICTED_LABEL } from '#client/clinical';
import type { PhrClient } from '#client/sdk';
import { registerAndApprove } from '../../sdk/support/clinic.ts';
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
