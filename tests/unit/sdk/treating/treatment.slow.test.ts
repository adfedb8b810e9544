import { expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { resourceRecord } from '#client/sdk';
import { FhirRouter, PersonAccount } from '../../../../servers/fhir/index.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { firstRows } from '../../../tier.ts';
import { createRouterCaller } from '../../servers/fhir/router-fixture.ts';
import { memoryReportStore } from '../support/memory-report-store.ts';
import { withoutExtensions } from '../support/without-extensions.ts';
import { ago, listed, pulse } from '../worklist/support.ts';
import { allergy, drug, linesOf, note, openScene, PART, reasonOf, RELEASES, statusesOf } from './scene.ts';
import { fetchUrl, refusalResponse } from '../support/fake-responses.ts';

function expectTreated({ resources, complete }, hasNote = true): void {
  const text = JSON.stringify(resources.filter(({ resourceType }) => resourceType !== 'Bundle'));
  expect([complete, statusesOf(resources, 'Apixaban'), statusesOf(resources, 'Metoprolol')]).toEqual([
    true,
    ['stopped'],
    ['active'],
  ]);
  for (const part of ['Penicillin', 'Pantoprazole', '25 mg', '"value":172']) expect(text).toContain(part);
  expect(text.includes('Bleeding since')).toBe(hasNote);
}

function expectLists(information): void {
  expect(linesOf(information)).toMatch(/allergies: Penicillin[^]*drugs: Metoprolol: 25 mg/);
  expect(linesOf(information)).not.toContain('drugs: Apixaban');
}

it('every reader and release sees how a colleague treated a card patient, on a delayed, busy network', async () => {
  using scene = await openScene({ hasCard: true });
  const { world, patient, grant, clientOf } = scene;
  await world.admit('nurse', 'ward');
  const reading = await scene.share('carl');
  await scene.doctor.updateCheckpoint({ isForced: true });
  world.network.conditions = { roundTripMs: 50, otherBlocksPerSecond: 4 };
  const urgent = await scene.treat();
  world.network.conditions = {};
  const emergency = await world.emergency('erik');
  expectLists(await (await world.as('erik')).chart({ emergency }).keyInformation());
  for (const release of RELEASES)
    for (const [name, query] of Object.entries({
      gp: { patient },
      nurse: { patient },
      bob: { grant },
      carl: { grant: reading },
    }))
      expectTreated(await (await clientOf(release, name)).searchResources(query), name !== 'carl');
  for (const release of RELEASES) {
    const information = await (await clientOf(release, 'partner')).chart({ patient }).keyInformation();
    expectLists(information);
    expect(information).toMatchObject({ complete: true, checkpoint: {} });
    expect(information.sections.find(({ id }) => id === 'allergies').entries[0].author.id).toEqual(
      await world.id('bob'),
    );
  }
  expect(await listed(await world.as('gp'))).toContainEqual(['urgent-value', toHex(urgent.recordId)]);
  expect((await world.read('bob', { grant })).tokens).toEqual([]);
  await expect(world.read('bob')).rejects.toMatchObject({ code: 'no-access' });
});

it('the patient and a warm FHIR server see the treatment, and she sees who may treat', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  const failures = [];
  const onFailure = (error) => failures.push(error);
  const account = new PersonAccount(await world.fresh('alice'), onFailure);
  const fhir = createRouterCaller(new FhirRouter({ version: '1', account, onFailure }), toHex(patient));
  const everything = async () => (await fhir('GET', `Patient/${toHex(patient)}/$everything`)).body;
  await everything();
  await scene.treat();
  const { entry, meta } = await everything();
  expectTreated({
    resources: entry.map(({ resource }) => resource),
    complete: meta.tag[0].code === 'complete',
  });
  expect(failures).toEqual([]);
  for (const release of RELEASES) {
    const client = await scene.clientOf(release, 'pat');
    expectTreated(await client.searchResources({ patient }));
    const { lines } = await client.audit.whoHasSeen(patient);
    expect(lines.map(({ act, kind }) => act ?? kind)).toContain('grant.treat');
    expect(lines.map(({ kind }) => kind)).not.toContain('unknown');
  }
  const { shares } = await (await world.as('pat')).chart().accessList();
  expect(shares).toMatchObject([{ mayTreat: true, terms: { categories: PART } }]);
});

it('he goes on writing after any release renews the keys, and never under old ones', async () => {
  using scene = await openScene();
  const { world, patient, grant, bob } = scene;
  const renewals = [
    ...RELEASES.map(
      (release) => async () => (await scene.clientOf(release, 'alice')).care.startGeneration(patient),
    ),
    () => world.replaceKeys('pat'),
    async () => {
      await withoutExtensions(world.network, (await world.as('alice')).keys).care.startGeneration(patient);
      expect(await reasonOf(bob.create(pulse(70)))).toBe('share-keys-behind');
      await scene.doctor.create(pulse(71));
    },
  ];
  for (const [i, renew] of renewals.entries()) {
    await renew();
    await bob.changeDose('Metoprolol', { dose: `${71 + i} mg` });
    await bob.create(note(`Visit ${i}`));
    for (const { resources, complete } of [await world.read('pat'), await world.read('bob', { grant })]) {
      expect([complete, statusesOf(resources, 'Metoprolol')]).toEqual([true, ['active']]);
      expect(JSON.stringify(resources)).toContain(`Visit ${i}`);
    }
  }
  const rekeyed = (await world.replaceKeys('bob')).chart({ grant });
  expect(await reasonOf(rekeyed.create(pulse(72)))).toBe('share-keys-changed');
});

it('he treats after the patient has got a new card', async () => {
  using scene = await openScene({ hasCard: true });
  await scene.world.replaceCard();
  await scene.treat();
  expectTreated(await scene.world.read('partner'));
});

it('he treats a patient whose keys date from rules version 3', async () => {
  using world = await World.open(3);
  await world.write('pat', 'allergy', 'zqlatex');
  await world.assign('alice');
  await world.voteRules();
  const terms = { delegate: await world.id('bob'), categories: PART, expiresAtMs: world.now + DAY_MS };
  const { grant } = await (await world.as('pat')).chart().share({ ...terms, mayTreat: true });
  const bob = (await world.as('bob')).chart({ grant });
  await bob.create(allergy('zqmilk'));
  await (await world.as('pat')).care.startGeneration(world.patient);
  await bob.create(allergy('zqnuts'));
  const { tokens, complete } = await world.read('alice');
  expect([tokens.toSorted(), complete]).toEqual([['zqlatex', 'zqmilk', 'zqnuts'], true]);
});

it('applies her own limits, and reaches a share of the prescription’s month alone', async () => {
  using scene = await openScene({
    async before({ world, share }) {
      await (
        await world.as('alice')
      ).alerts.setLimits(world.patient, { limits: { '8867-4': { low: 45, high: 100 } } });
      const months = [ago(0).slice(0, 7)];
      return { months, grant: await share('carl', { months, expiresAtMs: world.now + 200 * DAY_MS }) };
    },
  });
  expect((await scene.bob.create(pulse(112))).screening?.isUrgent).toBe(true);
  await scene.bob.stopMedication(scene.apixaban);
  for (const release of RELEASES) {
    const { resources, complete } = await (
      await scene.clientOf(release, 'carl')
    ).searchResources(scene.earlier);
    expect([statusesOf(resources, 'Apixaban'), complete]).toEqual([['stopped'], true]);
  }
  const { world, patient, grant } = scene;
  const { outbox } = world.network.clientOver((await world.as('bob')).keys, world.network.fetchOf(2), 2, {
    offlineStore: memoryReportStore(),
  });
  world.network.tampering = { isStopped: true };
  const waiting = await outbox.create({ patient, share: { grant }, resources: [pulse(105)] });
  expect(waiting).toMatchObject({ isUrgent: false, isUnchecked: true });
});

it('refuses his stale change, and upholds his entry beside the patient’s correction', async () => {
  using scene = await openScene();
  const { world, bob, doctor, apixaban } = scene;
  await bob.keyInformation();
  await doctor.stopMedication(apixaban);
  expect(await outcomeOf(bob.changeDose(apixaban, { dose: '10 mg' }))).toBe('previous-amended');
  const his = await bob.create(drug('Oxycodone', '5 mg'));
  await (await world.as('pat')).chart().update(his, drug('Oxycodone', '40 mg'));
  expect(linesOf(await doctor.keyInformation())).toContain('Oxycodone: 5 mg');
  await bob.stopMedication(his);
  expect(statusesOf((await world.read('alice')).resources, 'Oxycodone')).toEqual(['stopped']);
});

it.each(
  firstRows(
    Object.entries({
      'an older program revokes it': async ({ clientOf, grant }) =>
        (await clientOf('0.3.0', 'gp')).sharing.revoke(grant),
      'it expires': ({ world }) => world.wait(22),
      async 'its issuer leaves'({ world }) {
        await world.hire('gp', 'practice', 'locum');
        await world.setLeads('practice', ['partner', 'locum']);
        await world.dismiss('partner', 'practice', 'gp');
      },
      'the patient dies': ({ world }) => world.close('gp', { reason: 'death', survivor: null }),
    }),
    2,
  ),
)('the ledger refuses a write that is under way when %s, and earlier ones stay', async (_, end) => {
  using scene = await openScene({ hasCard: true });
  const { world, patient, bob } = scene;
  await bob.create(allergy('zqlatex'));
  const read = async () => {
    await end(scene);
    return utf8('{}');
  };
  const records = [{ ...resourceRecord(pulse(70)), resource: { length: 2, read } }];
  const upload = (await world.as('bob')).records.upload({ patient, records, through: bob.records });
  expect(await outcomeOf(upload)).toBe('not-permitted');
  expect(await reasonOf(bob.create(pulse(71)))).toMatch(/^(share-over|read-only)$/);
  expect(await world.read('partner')).toMatchObject({
    tokens: expect.arrayContaining(['zqlatex']),
    complete: true,
  });
});

it('a reader cannot close an alert or stop its reminders with any release, but a treating colleague can', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  const [pat, alice, bob] = [await world.as('pat'), await world.as('alice'), await world.as('bob')];
  await pat.alerts.setNotices(patient, true);
  await scene.share('carl');
  const { recordId } = await pat.createResource(pulse(172));
  for (const release of RELEASES)
    await expect(
      (await scene.clientOf(release, 'carl')).alerts.acknowledge(patient, [recordId]),
    ).rejects.toMatchObject({ name: 'ClientError' });
  const open = async () => [(await listed(alice)).length, (await pat.alerts.notices(patient)).open.length];
  expect(await open()).toEqual([1, 1]);
  const { items } = await bob.worklist.list();
  expect(items).toMatchObject([{ kind: 'urgent-value', mayAcknowledge: true }]);
  await bob.worklist.acknowledge(items[0]);
  expect(await open()).toEqual([0, 0]);
});

it('keeps his entry in the outbox with its share', async () => {
  using scene = await openScene();
  const { world, patient, grant } = scene;
  const [{ keys }, offlineStore] = [await world.as('bob'), memoryReportStore()];
  const over = (fetch) => world.network.clientOver(keys, fetch, 2, { offlineStore }).outbox;
  const entry = {
    patient,
    share: { grant },
    note: { title: 'Visit', text: 'zqvisit', date: ago(0), isSummaryScope: false },
  };
  expect(await over(() => Promise.reject(new TypeError('fetch failed'))).create(entry)).toMatchObject({
    kind: 'pending',
  });
  expect(await over(world.network.fetchOf(2)).flush()).toHaveLength(1);
  for (const chart of [scene.doctor, scene.bob])
    expect((await chart.search({ text: 'zqvisit' })).entries).toHaveLength(1);
});

it('finishes a share whose last step failed, without giving it twice', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  let isBroken = true;
  const alice = world.network.clientOver((await world.as('alice')).keys, async (input, init) => {
    const sent = fetchUrl(input).endsWith('/transactions') ? JSON.parse(init.body).transaction : '';
    const fails = isBroken && Buffer.from(sent, 'base64url').includes('grant.treat');
    return fails ? refusalResponse(400, 'bad-request') : await world.network.fetchOf(0)(input, init);
  });
  const terms = {
    delegate: await world.id('carl'),
    categories: PART,
    expiresAtMs: world.now + DAY_MS,
    mayTreat: true,
  };
  const chart = alice.chart({ patient });
  await expect(chart.share(terms)).rejects.toMatchObject({ code: 'refused' });
  expect(await chart.shares()).toMatchObject([{ mayTreat: false }, { mayTreat: true }]);
  isBroken = false;
  await chart.share(terms);
  expect(await chart.shares()).toMatchObject([{ mayTreat: true }, { mayTreat: true }]);
});
