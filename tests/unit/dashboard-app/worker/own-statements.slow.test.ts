/** Only the patient's own version is called her statement, and she is told when somebody changes one. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { toHex } from '#crypto';
import { chartEntryResource } from '#client/clinical';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import { downloadAll } from '../../../../dashboard/app/worker/patient/download.ts';
import { entryCalls } from '../../../../dashboard/app/worker/entry/calls.ts';
import { newsCalls } from '../../../../dashboard/app/worker/news.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { everyNth } from '../../../tier.ts';
import { fhirPackageErrors } from '../../clinical/fhir-validators.ts';
import { createFhirClient } from '../../servers/fhir/ward.ts';
import { fakeWorkerContext } from './helpers.ts';

const HERS = expect.stringMatching(/own statement, not a clinician’s order.*No blood/);
const NOT_HERS = expect.stringMatching(/^(?!.*own statement).*Give blood/);
const GIVE_BLOOD = { provision: { code: [{ text: 'Living will: Give blood' }] } };
const bundle = (resource) => ({ resourceType: 'Bundle', type: 'collection', entry: [{ resource }] });
const fail = (error) => {
  throw error;
};
const linesOf = async (chart, section = 'directives') =>
  (await chart.keyInformation()).sections.find(({ id }) => id === section)?.lines ?? [];

async function openScene() {
  const world = await World.open();
  await world.assign('alice');
  const [{ patient }, pat] = [world, await world.as('pat')];
  const by = { subject: `Patient/${toHex(patient)}`, author: toHex(patient), isProfessional: false };
  const build = (entry) =>
    chartEntryResource(entry, { ...by, id: crypto.randomUUID(), now: new Date(world.now).toISOString() });
  const will = build({ kind: 'wishes', will: 'No blood', donation: '' });
  const chartOf = async (name) => (await world.as(name)).chart({ patient });
  return {
    world,
    patient,
    pat,
    build,
    will,
    chartOf,
    entry: await pat.chart().create(will),
    async server() {
      await world.refer('alice', 'ward');
      const account = new TeamAccount(await world.as('nurse'), { file: ':memory:', onFailure: fail });
      const server = createFhirClient(new FhirRouter({ account, version: '1', onFailure: fail }));
      const consents = async () => (await server.get(`Consent?patient=${toHex(patient)}`)).body.entry;
      return { ...server, consents, served: (await consents())[0].resource };
    },
    /** What her home page lists. */
    async news() {
      const { charts } = await newsCalls['news.list'](fakeWorkerContext(await world.fresh('pat')), {});
      return charts
        .flatMap(({ items }) => items.map(({ kind, author }) => `${kind} ${author.kind}`))
        .toSorted();
    },
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}

it.each(
  everyNth(2, [
    [
      'an update',
      'doctor',
      async ({ chartOf, entry, will }) => (await chartOf('alice')).update(entry, { ...will, ...GIVE_BLOOD }),
    ],
    [
      'a resource that amends it',
      'doctor',
      async ({ world, patient, entry, will }) =>
        (await world.as('alice')).createResource({ ...will, ...GIVE_BLOOD }, { patient, amends: entry }),
    ],
    [
      'an import with her id',
      'doctor',
      async ({ chartOf, will }) => (await chartOf('alice')).import(bundle({ ...will, ...GIVE_BLOOD })),
    ],
    [
      'a new entry with her code and other provisions',
      'doctor',
      async ({ chartOf, will }) =>
        (await chartOf('alice')).create({
          ...will,
          id: 'x',
          provision: { ...GIVE_BLOOD.provision, type: 'permit' },
        }),
    ],
    [
      'a PUT, sent twice, and a POST',
      'staff',
      async (scene) => {
        const { put, post, served, consents } = await scene.server();
        const { status, body } = await put({ ...served, ...GIVE_BLOOD });
        expect([status, fhirPackageErrors(body)]).toEqual([201, []]);
        expect((await put({ ...served, ...GIVE_BLOOD })).body.id).toBe(body.id);
        await post({ ...served, ...GIVE_BLOOD });
        const texts = (await consents()).map((one) => JSON.stringify(one));
        expect(
          texts.toSorted((a, b) => Number(b.includes('No blood')) - Number(a.includes('No blood'))),
        ).toEqual([HERS, NOT_HERS, NOT_HERS]);
      },
    ],
  ]),
)('keeps her living will beside %s, for every reader', async (_, kind, change) => {
  using scene = await openScene();
  const { world, pat, patient } = scene;
  await pat.emergencies.allow(patient);
  const terms = {
    delegate: await world.id('bob'),
    categories: ['condition'],
    expiresAtMs: world.now + DAY_MS,
  };
  const { grant } = await pat.chart().share(terms);
  await change(scene);
  const emergency = await world.emergency('erik');
  for (const chart of [
    (await world.fresh('alice')).chart({ patient }),
    (await world.fresh('bob')).chart({ grant }),
    (await world.fresh('erik')).chart({ emergency }),
  ]) {
    const lines = await linesOf(chart);
    expect(lines.filter((line) => line.includes('own statement'))).toEqual([HERS]);
    expect(lines).toContainEqual(NOT_HERS);
  }
  const { entry } = JSON.parse(
    new TextDecoder().decode((await (await pat.chart().export()).summary()).bytes),
  );
  const claims = entry.slice(1).map((one) => JSON.stringify(one.resource));
  expect(claims.filter((one) => one.includes('own statement'))).toEqual([HERS]);
  expect(new Set(await scene.news())).toEqual(new Set([`directive ${kind}`]));
});

it('keeps her will her own statement if a doctor only tags it, but not if he redates it', async () => {
  using scene = await openScene();
  const { world, patient, entry, will, chartOf } = scene;
  const doctors = await chartOf('alice');
  const read = async () => await linesOf((await world.fresh('alice')).chart({ patient }));
  const tag = (code) => ({ ...will, meta: { tag: [{ code }] } });
  const tagged = await doctors.update(await doctors.update(entry, tag('seen')), tag('filed'));
  expect(await read()).toEqual([HERS]);
  await doctors.update(tagged, { ...will, dateTime: '2020-01-01' });
  expect(await read()).toEqual([expect.stringContaining('changed by a doctor')]);
});

it('names the writer of a version by release 0.8.0', async () => {
  using scene = await openScene();
  const { world, pat, patient, entry, will } = scene;
  await pat.emergencies.allow(patient);
  const old = async () => (await releasedClient('0.8.0', world, 'alice')).chart({ patient });
  const current = async () => (await world.fresh('alice')).chart({ patient });
  await (await old()).update(entry.recordId, { ...will, ...GIVE_BLOOD });
  expect(await linesOf(await current())).toEqual([
    expect.stringMatching(/Wishes, changed by a doctor.*Give blood/),
  ]);
  const emergency = await world.emergency('erik');
  expect(await linesOf((await world.fresh('erik')).chart({ emergency }))).toEqual([NOT_HERS]);
  expect(await scene.news()).toEqual(['directive doctor']);
});

it('tells her of a struck will and of changed results, which no longer count as her statements', async () => {
  using scene = await openScene();
  const { world, pat, patient, entry, build, chartOf } = scene;
  await world.appoint('mum');
  const target = { patient: toHex(patient), record: toHex(entry.recordId) };
  await entryCalls['entry.markEnteredInError'](fakeWorkerContext(await world.as('mum')), target);
  const doctors = await chartOf('alice');
  const result = build({
    kind: 'result',
    test: 'Potassium',
    value: 4.1,
    unit: 'mmol/L',
    flag: '',
    effective: '2024-01-01',
  });
  const group = build({ kind: 'blood-group', group: 'A-' });
  const [first, second] = [await pat.chart().create(result), await pat.chart().create(group)];
  const changed = await doctors.update(first, { ...result, valueQuantity: { value: 4.4, unit: 'mmol/L' } });
  await doctors.update(changed, { ...result, valueQuantity: { value: 4.5, unit: 'mmol/L' } });
  await doctors.update(second, { ...group, valueCodeableConcept: { text: 'B positive (self-reported)' } });
  const his = await doctors.create({ ...result, id: 'his', status: 'final', method: undefined });
  await doctors.update(his, { ...result, id: 'his', status: 'amended', method: undefined });

  expect(await scene.news()).toEqual(['directive guardian', 'entry doctor', 'entry doctor']);
  const { items } = (await (await world.fresh('pat')).news.list()).charts[0];
  expect(items.map(({ text }) => text).join()).not.toMatch(/stated by the patient|own statement/);
  expect(await linesOf(doctors, 'blood-group')).toEqual([expect.stringContaining('changed by a doctor')]);
});

it('tells her of a retraction that has only an id, and of an import that supersedes her entry', async () => {
  using scene = await openScene();
  const { world, pat, entry, will, build, chartOf } = scene;
  const doctors = await chartOf('alice');
  const group = build({ kind: 'blood-group', group: 'A-' });
  const result = build({
    kind: 'result',
    test: 'Potassium',
    value: 4.1,
    unit: 'mmol/L',
    flag: '',
    effective: '2024-01-01',
  });
  const problem = { resourceType: 'Condition', id: crypto.randomUUID(), code: { text: 'Asthma' } };
  const implant = { resourceType: 'Device', id: crypto.randomUUID(), type: { text: 'Pacemaker' } };
  const his = { ...group, id: crypto.randomUUID() };
  for (const resource of [group, result, problem, implant]) await pat.chart().create(resource);
  for (const resource of [
    his,
    { ...his, valueCodeableConcept: { text: 'B positive' } },
    { ...group, valueCodeableConcept: { text: 'B positive' } },
    { ...result, valueQuantity: { value: 4.9, unit: 'mmol/L' } },
    { ...problem, code: { text: 'COPD' } },
    { ...implant, status: 'inactive' },
  ])
    await doctors.import(new File([JSON.stringify(bundle(resource))], 'clinic.json'));
  await doctors.update(entry, { resourceType: 'Consent', id: will.id, status: 'entered-in-error' });
  const { charts } = await (await world.fresh('pat')).news.list();
  expect(
    charts[0]?.items
      .map(({ action, resource }) => `${action} ${resource.resourceType} ${String(resource.id)}`)
      .toSorted(),
  ).toEqual(
    [group, result, problem, implant, will]
      .map(({ id, resourceType }) => `changed ${resourceType} ${String(id)}`)
      .toSorted(),
  );
});

it('reports a change to an entry of hers that a merge has copied', async () => {
  using scene = await openScene();
  const { world, pat, patient, build, chartOf } = scene;
  const [hers, his] = [1, 2].map(() => build({ kind: 'blood-group', group: 'A-' }));
  await pat.chart().create(hers);
  await (await chartOf('alice')).create(his);
  await pat.carePeriods.setHomeTeam({ patient, team: await world.team('practice') });
  const survivor = { patient: (await world.enrol('twin', { by: 'gp' })).patient };
  await world.close('gp', { reason: 'duplicate', survivor: survivor.patient });
  const gp = await world.as('gp');
  await gp.cards.merge(patient);
  for (const copy of (await gp.chart(survivor).search({ type: 'Observation' })).entries)
    await gp.chart(survivor).update(copy, { ...copy.resource, valueCodeableConcept: { text: 'B positive' } });
  const { charts } = await (await world.as('partner')).news.list(survivor);
  expect(charts[0].items.filter(({ kind }) => kind === 'entry').map(({ resource }) => resource.id)).toEqual([
    hers.id,
  ]);
});

it('keeps her words hers through a merge and her own import, and says when only a file vouches', async () => {
  using scene = await openScene();
  const { world, pat, patient, will, chartOf } = scene;
  const { file } = await downloadAll(fakeWorkerContext(pat), { patient: '', isSummary: false });
  const exported = JSON.parse(await file.text()).entry.find(({ resource }) => resource.id === will.id);
  const copy = (text) => {
    const resource = {
      ...exported.resource,
      id: crypto.randomUUID(),
      provision: { code: [{ text: `Living will: ${text}` }] },
    };
    const extension = exported.extension.filter(({ url }) => url === 'urn:phr-mesh:entry');
    return { resourceType: 'Bundle', type: 'collection', entry: [{ resource, extension }] };
  };
  await pat.chart().import(copy('zqByHerself'));
  await (await chartOf('alice')).import(copy('zqByDoctor'));
  await pat.carePeriods.setHomeTeam({ patient, team: await world.team('practice') });
  const survivor = await world.enrol('twin', { by: 'gp' });
  await world.close('gp', { reason: 'duplicate', survivor: survivor.patient });
  const gp = await world.as('gp');
  await gp.cards.merge(patient);
  const lines = await linesOf(gp.chart({ patient: survivor.patient }));
  expect(lines).toContainEqual(HERS);
  expect(lines).toContainEqual(
    expect.stringMatching(/own statement according to a file.*imported by a doctor.*zqByDoctor/),
  );
  expect(lines).toContainEqual(expect.stringMatching(/own statement, not.*zqByHerself/));
});

it('keeps a rewording out of shares if she withheld her will', async () => {
  using scene = await openScene();
  const { world, pat, entry, will, chartOf } = scene;
  await pat.chart().withhold(entry.recordId);
  const terms = {
    delegate: await world.id('bob'),
    categories: ['condition'],
    expiresAtMs: world.now + DAY_MS,
  };
  const { grant } = await pat.chart().share(terms);
  const { put, served } = await scene.server();
  expect((await put({ ...served, meta: undefined, ...GIVE_BLOOD })).status).toBe(201);
  await (await chartOf('alice')).update(entry, { ...will, ...GIVE_BLOOD });
  expect((await linesOf((await world.fresh('bob')).chart({ grant }))).join()).not.toContain('blood');
});
