import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { studyPurpose } from '#client/clinical';
import { FhirRouter, TeamAccount } from '#servers/fhir';
import type { PhrClient, UploadedRecord } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { getLatestObservations } from '../../../../dashboard/app/worker/team/latest-observations.ts';
import { resourceOf, tokensIn, TREATING_CATEGORIES } from '../../../sim/lifetimes/entries.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { createRouterCaller, createTestRouter } from '../../servers/fhir/router-fixture.ts';

/** Takes a record off every node, and returns a function that brings it back. */
function lose({ network: { blocks } }: World, { header }: Pick<UploadedRecord, 'header'>): () => void {
  const block = blocks.get(String(header));
  blocks.delete(String(header));
  return () => void blocks.set(String(header), block);
}

async function workOf({ worklist }: PhrClient) {
  const { items, unchecked } = await worklist.list();
  return {
    items: items.map(({ kind, text }) => tokensIn(text)[0] ?? kind).toSorted(),
    unchecked: unchecked.length,
  };
}

it('shows the other entries and a gap to every reader, and the record once it is back', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  const gp = await world.as('gp');
  await world.write('gp', 'allergy', 'zqlatex');
  const old = await world.write('gp', 'medicine', 'zqold');
  const terms = { categories: TREATING_CATEGORIES, expiresAtMs: world.now + 9e8, mayTreat: true };
  const { grant } = await gp.chart({ patient }).share({ ...terms, delegate: await world.id('bob') });
  const emergency = await world.emergency('erik');
  await world.write('gp', 'urgent', 'zqpulse');
  const booking = {
    resourceType: 'Appointment',
    status: 'booked',
    start: new Date(world.now + 3e6).toISOString(),
  };
  await gp.createResource(booking, { patient });
  const restore = [
    await gp.createResource({ ...booking, description: 'zqvisit' }, { patient }),
    await world.write('gp', 'urgent', 'zqlost'),
    await world.write('gp', 'medicine', 'zqnew', { amends: old, summary: 'later' }),
  ].map((record) => lose(world, record));

  const [partner, bob] = [await world.fresh('partner'), await world.fresh('bob')];
  const gap = {
    complete: false,
    missing: expect.arrayContaining([expect.objectContaining({ reason: 'unavailable' })]),
  };
  const shared = bob.chart({ grant });
  const [information, found] = [await shared.keyInformation(), await shared.search()];
  expect([information, found]).toMatchObject([gap, gap]);
  expect(tokensIn(information.sections.map(({ lines }) => lines))).toEqual(['zqlatex']);
  expect(tokensIn(found.entries.map(({ resource }) => resource))).toEqual(['zqlatex', 'zqpulse']);
  await shared.create(resourceOf('pulse', 'zqtreated'));

  const opened = await world.readEmergency('erik', emergency);
  expect(opened).toMatchObject({ complete: false, isLive: false, unavailable: { length: 1 } });
  expect(opened.tokens).toContain('zqlatex');
  expect(await workOf(bob)).toEqual({ items: ['urgent-value', 'zqpulse'], unchecked: 1 });
  expect(await workOf(partner)).toEqual({ items: ['appointment', 'urgent-value', 'zqpulse'], unchecked: 1 });
  // Trying again must not fill her audit log.
  world.wait(0.001);
  const { height } = world.network;
  expect([(await workOf(partner)).unchecked, world.network.height]).toEqual([1, height]);
  const exported = await partner.chart({ patient }).export();
  expect(exported).toMatchObject(gap);
  await expect(exported.summary()).rejects.toMatchObject({ api: { code: 'block-unavailable' } });

  const onFailure = (): void => undefined;
  const account = new TeamAccount(await world.fresh('gp'), { file: ':memory:', onFailure });
  const fhir = createRouterCaller(new FhirRouter({ version: '1', account, onFailure }));
  const subject = `Patient/${toHex(patient)}`;
  try {
    const { body } = await fhir('GET', `${subject}/$everything`);
    const resources = body.entry.map(({ resource }) => resource);
    expect(tokensIn(resources.filter(({ resourceType }) => resourceType !== 'Bundle'))).toEqual([
      'zqlatex',
      'zqpulse',
      'zqtreated',
    ]);
    expect(resources.at(-1)).toMatchObject({
      resourceType: 'OperationOutcome',
      issue: [{ code: 'incomplete' }],
    });
    expect(body.meta.tag).toMatchObject([{ code: 'incomplete' }]);
    expect((await fhir('GET', subject)).status).toBe(200);
    // The old version must not be served as current, and no write is decided from part of a record.
    const gout = { ...resourceOf('condition', 'zqgout'), subject: { reference: subject } };
    await expect(fhir('GET', `MedicationStatement/${toHex(old.recordId)}`)).rejects.toMatchObject({
      status: 503,
    });
    await expect(fhir('POST', 'Condition', { body: gout })).rejects.toMatchObject({ status: 503 });

    for (const bringBack of restore) bringBack();
    const whole = await fhir('GET', `MedicationStatement?patient=${toHex(patient)}`);
    expect([tokensIn(whole.body), whole.body.meta.tag]).toMatchObject([['zqnew'], [{ code: 'complete' }]]);
  } finally {
    await account.close();
  }
  world.wait(0.001);
  const { items, unchecked } = await partner.worklist.list();
  expect([items.filter(({ kind }) => kind === 'appointment').length, unchecked]).toEqual([2, []]);
  const medicines = await shared.search({ type: 'MedicationStatement' });
  expect([medicines.complete, tokensIn(medicines.entries)]).toEqual([true, ['zqnew']]);
});

it("keeps a deposit's other records, a resource's id and version, and a colleague's results", async () => {
  using world = await World.open();
  await world.assign('gp');
  const [pat, gp, { patient }] = [await world.as('pat'), await world.as('gp'), world];
  const first = await world.write('gp', 'medicine', 'zqfirst');
  const second = await world.write('gp', 'medicine', 'zqsecond', { amends: first });
  const result = await world.write('gp', 'lab', 'zqresult');
  await world.share('pat', 'bob', { categories: ['medication', 'laboratory'] });
  await pat.chart().withhold(second);
  expect(await workOf(await world.fresh('bob'))).toMatchObject({ unchecked: 0 });
  await pat.chart().withhold(result);
  expect(await workOf(await world.fresh('bob'))).toMatchObject({ unchecked: 1 });

  await pat.emergencies.optIn({ patient });
  const note = {
    resource: new Uint8Array(1),
    mediaType: 'text/plain',
    category: 'emergency',
    month: 'all',
    keywords: ['note'],
  };
  const [stored] = await pat.records.upload({ patient, records: [note] });
  const emergency = await world.emergency('erik');
  for (const record of [stored, first]) lose(world, record);
  expect(await world.readEmergency('erik', emergency)).toMatchObject({
    tokens: ['zqsecond'],
    complete: false,
    unavailable: [{ recordId: stored.recordId }],
  });
  const { body } = await createRouterCaller(createTestRouter(gp))(
    'GET',
    `MedicationStatement/${toHex(first.recordId)}`,
  );
  expect(body).toMatchObject({ medicationCodeableConcept: { text: 'zqsecond' }, meta: { versionId: '2' } });
});

it("keeps the rest of a ward's row, an entry's page, the access history and a study", async () => {
  using world = await World.open();
  await world.assign('gp');
  const [pat, patient] = [await world.as('pat'), toHex(world.patient)];
  const pulse = await world.write('gp', 'pulse', 'zqpulse');
  const urgent = await world.write('gp', 'urgent', 'zqlost');
  const allergy = await world.write('gp', 'allergy', 'zqlatex');
  const correction = await world.write('pat', 'allergy', 'zqrubber', { amends: allergy });
  await pat.carePeriods.open({ patient: world.patient, team: await world.team('ward'), scope: 'full' });
  await world.share('pat', 'rosa', {
    purpose: studyPurpose({ protocol: 'HR-1', title: 'Pulse' }),
    includeNew: false,
  });
  const restore = [urgent, correction].map((record) => lose(world, record));

  const nurse = fakeWorkerContext(await world.fresh('nurse'), 'staff');
  const row = async () => (await getLatestObservations(nurse, { patients: [patient] }))[patient];
  expect(await row()).toMatchObject({ moments: [{ values: [{ flags: [] }] }], isPartial: true });
  const own = fakeWorkerContext(await world.fresh('pat'));
  const ids = [pulse, urgent].map(({ recordId }) => toHex(recordId));
  expect(await recordCalls['record.listRecordsById'](own, { patient: '', ids })).toMatchObject([
    { id: ids[0] },
  ]);
  expect(
    await recordCalls['record.recordView'](own, { patient: '', record: toHex(allergy.recordId) }),
  ).toMatchObject({
    read: { correction: toHex(correction.recordId) },
    proof: { gap: 'unavailable' },
  });
  const { studies } = await world.fresh('rosa');
  expect(await studies.export('HR-1', {})).toMatchObject({ complete: false, patients: 1, unavailable: 1 });

  for (const bringBack of restore) bringBack();
  expect(await row()).not.toHaveProperty('isPartial');
});

it('returns a record that leaves the cache while others are being opened', async () => {
  using world = await World.open();
  const chart = (await world.as('pat')).chart();
  const { source } = chart.records;
  await chart.create(resourceOf('allergy', 'zqlatex'));
  const { entries } = await chart.search();
  const open = source.open.bind(source);
  source.open = (...args) => open(...args).finally(() => chart.records.forget(entries.map(({ hit }) => hit)));
  expect((await chart.search()).entries).toHaveLength(entries.length);
  source.open = (...args) => open(...args).finally(() => chart.records.clear());
  expect((await chart.search()).missing).toMatchObject([{ reason: 'unavailable' }]);
});
