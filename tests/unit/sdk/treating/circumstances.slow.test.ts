/** Treatment through a share with old entries, other programs and outages. */
import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { CATEGORIES, HEART_RATE, measure, monthsBetween, RESPIRATION } from '#client/clinical';
import { FhirRouter, PersonAccount } from '../../../../servers/fhir/index.ts';
import { createRouterCaller } from '../../servers/fhir/router-fixture.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { ago, potassium, pulse } from '../worklist/support.ts';
import { DAY_MS } from '../../../sim/lifetimes/world.ts';
import { allergy, drug, linesOf, note, openScene, PART, reasonOf, RELEASES } from './scene.ts';

const bundle = (type, ...resources) => ({
  resourceType: 'Bundle',
  type,
  entry: resources.map((resource) => ({
    fullUrl: `https://example.org/${resource.resourceType}/${resource.id}`,
    resource,
  })),
});

it('two colleagues change imported and old medicines across a month’s end, and each is told', async () => {
  const old = { authoredOn: '2017-03-04' };
  const referring = {
    medicationCodeableConcept: undefined,
    medicationReference: { reference: 'Medication/m' },
  };
  const imported = bundle(
    'collection',
    { resourceType: 'Medication', id: 'm', code: { text: 'Warfarin' } },
    drug('', '3 mg', { ...old, ...referring, id: 'a' }),
    drug('Digoxin', '125 mcg', { ...old, id: 'b' }),
  );
  const letter = {
    resourceType: 'Composition',
    id: 'c',
    status: 'final',
    title: 'Discharge letter',
    date: '2018-01-02',
    section: [
      {
        code: { coding: [{ system: 'http://loinc.org', code: '10160-0' }] },
        text: { status: 'additional', div: '<div xmlns="http://www.w3.org/1999/xhtml">Ramipril 5 mg</div>' },
      },
    ],
  };
  using scene = await openScene({
    before: async ({ world }) => (await world.as('pat')).chart().import(imported),
  });
  const { world, patient, doctor, bob } = scene;
  await doctor.import(bundle('document', letter));
  await (await scene.clientOf('0.4.0', 'alice')).createResource(drug('Lithium', '400 mg', old), { patient });
  const grant = await scene.share('carl', { mayTreat: true, expiresAtMs: world.now + 60 * DAY_MS });
  const carl = (await world.as('carl')).chart({ grant });
  await bob.changeDose('Warfarin', { dose: '2 mg' });
  await bob.stopMedication('Lithium', { date: '2021-05-06' });
  await bob.create(drug('Thyroxine', '50 mcg', { authoredOn: '2012-01-01' }));
  expect(await reasonOf(bob.stopMedication('Ramipril', { date: '2021-05-06' }))).toBe('ok');
  const newsOf = async (name) =>
    (await (await world.as(name)).news.list()).charts
      .flatMap(({ items }) => items.map(({ text }) => text))
      .join('\n');
  for (const name of ['alice', 'carl'])
    expect(await newsOf(name)).toMatch(/Thyroxine[^]*Stopped.*Lithium[^]*Warfarin: 2 mg/);
  world.wait(35);
  await carl.changeDose('Warfarin', { dose: '1 mg' });
  await carl.stopMedication('Digoxin');
  await carl.create(note('Reviewed'));
  await doctor.import(imported);
  for (const chart of [doctor, carl]) {
    const lines = linesOf(await chart.keyInformation());
    expect(lines.match(/(?<=^drugs.*: )Warfarin: \d/gm)).toEqual(['Warfarin: 1']);
    expect(lines).not.toMatch(/^drugs(-disputed)?: (Digoxin|Lithium)/m);
  }
  expect((await carl.treatment()).withheld).toEqual([]);
  expect(await newsOf('alice')).toMatch(/Reviewed[^]*Stopped.*Digoxin/);
});

it('he cannot write past his share by naming the patient, in the SDK or through FHIR', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  for (const release of RELEASES)
    await expect(
      (await scene.clientOf(release, 'bob')).createResource(potassium(4), { patient }),
    ).rejects.toMatchObject({ name: 'ClientError' });
  const onFailure = vi.fn();
  const account = new PersonAccount(await world.fresh('bob'), onFailure);
  const fhir = createRouterCaller(new FhirRouter({ version: '1', account, onFailure }), toHex(patient));
  const reference = `Patient/${toHex(patient)}`;
  await expect(fhir('GET', `${reference}/$everything`)).rejects.toMatchObject({ status: 404 });
  await expect(
    fhir('POST', 'Observation', { body: { ...pulse(70), subject: { reference } } }),
  ).rejects.toMatchObject({ status: 422 });
  expect((await scene.doctor.search({ type: 'Observation' })).entries).toEqual([]);
});

it('gives a child no NEWS2', async () => {
  using scene = await openScene({ hasCard: true });
  const { world } = scene;
  const [gp, bob] = [await world.as('gp'), await world.as('bob')];
  const profile = { given: 'Kim', family: 'Example', birthDate: ago(900).slice(0, 10) };
  const { patient: child } = await (
    await world.as('desk')
  ).cards.enrol({ profile, emergency: false, team: await world.team('practice') });
  const terms = { delegate: bob.keys.id, categories: PART, expiresAtMs: world.now + DAY_MS, mayTreat: true };
  const { grant: ofChild } = await gp.chart({ patient: child }).share(terms);
  const score = async (patient, grant) => {
    const taken = { subject: `Patient/${toHex(patient)}`, effective: ago(0) };
    const resources = [
      measure(HEART_RATE, { value: 124 }, taken),
      measure(RESPIRATION, { value: 26 }, taken),
    ];
    return (await bob.outbox.create({ patient, share: { grant }, resources })).records[0].screening?.news2
      ?.total;
  };
  expect([await score(scene.patient, scene.grant), await score(child, ofChild)]).toEqual([5, undefined]);
  const { outbox } = world.network.clientOver(bob.keys, world.network.fetchOf(2), 2, {
    offlineStore: memoryReportStore(),
  });
  world.network.tampering = { isStopped: true };
  const isUrgent = async (patient, grant) =>
    (await outbox.create({ patient, share: { grant }, resources: [pulse(48)] })).isUrgent;
  expect([await isUrgent(scene.patient, scene.grant), await isUrgent(child, ofChild)]).toEqual([false, true]);
});

it('keeps a waiting entry when his share ends or is undone, and stores it once he may write again', async () => {
  using scene = await openScene();
  const { world, patient, doctor } = scene;
  const [{ keys }, offlineStore] = [await world.as('bob'), memoryReportStore()];
  const over = (fetch) => world.network.clientOver(keys, fetch, 2, { offlineStore }).outbox;
  const strand = async (text, grant, end, resume) => {
    await over(() => Promise.reject(new TypeError('fetch failed'))).create({
      patient,
      share: { grant },
      resources: [allergy(text)],
    });
    await end();
    const outbox = over(world.network.fetchOf(2));
    expect(await outbox.flush()).toEqual([]);
    const [{ id, refusal }] = await outbox.list();
    expect(refusal).toBe('no-access');
    const resumed = await resume();
    await outbox.retry(id);
    expect(await outbox.flush()).toEqual([id]);
    expect(linesOf(await doctor.keyInformation())).toContain(text);
    return resumed;
  };
  world.backUp();
  const grant = await strand(
    'Latex',
    scene.grant,
    () => doctor.revoke(scene.grant),
    () => scene.share('bob', { mayTreat: true }),
  );
  await strand(
    'Nuts',
    grant,
    () => world.restart(),
    () => world.assign('bob'),
  );
});

it('he is told what a restart lost, and enters it again', async () => {
  using scene = await openScene();
  const { world, bob, apixaban } = scene;
  world.backUp();
  await (await world.as('alice')).care.startGeneration(scene.patient);
  const [{ recordId }] = await bob.stopMedication(apixaban);
  await world.restart();
  expect((await (await world.as('bob')).restarts.check()).lostRecords).toMatchObject([{ recordId }]);
  expect(linesOf(await bob.keyInformation())).toContain('drugs: Apixaban');
  await bob.stopMedication(apixaban);
  const information = await scene.doctor.keyInformation();
  expect(linesOf(information)).toMatch(/drugs-ended: .*Apixaban/);
});

it('he treats through a share of ten years that needs several grants', async () => {
  using scene = await openScene();
  const { world, doctor } = scene;
  const { sharing } = await world.as('alice');
  const categories = CATEGORIES.filter((name) => !['emergency', 'document', 'condition'].includes(name));
  const issue = sharing.grantInParts.bind(sharing);
  // Empty months stand in for a history, which would take minutes to write.
  const history = { categories, months: monthsBetween('2015-01', '2024-12') };
  vi.spyOn(sharing, 'grantInParts').mockImplementation((plan) =>
    issue({ ...plan, further: [history, ...plan.further] }),
  );
  const grant = await scene.share('carl', { categories, mayTreat: true });
  const carl = (await world.as('carl')).chart({ grant });
  expect((await carl.receivedShare()).parts.length).toBeGreaterThan(1);
  await scene.bob.create(note('zqother'));
  await carl.create(note('zqown'));
  await carl.changeDose(scene.metoprolol, { dose: '25 mg' });
  expect((await carl.treatment()).withheld).toEqual([]);
  expect((await carl.search({ type: 'DocumentReference' })).entries).toHaveLength(1);
  expect(linesOf(await doctor.keyInformation())).toContain('Metoprolol: 25 mg');
  expect(await doctor.shares()).toMatchObject([{ mayTreat: true }, { mayTreat: true }]);
  const client = await world.as('carl');
  await scene.bob.stopMedication(scene.apixaban);
  expect((await client.news.list()).charts[0].items[0].text).toContain('Apixaban');
  await doctor.revoke(grant);
  expect(await reasonOf(carl.create(pulse(70)))).toBe('share-over');
}, 240_000);
