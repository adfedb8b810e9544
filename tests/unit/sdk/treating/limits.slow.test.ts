/** A treating share opens and changes nothing beyond its categories. */
import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { resourceRecord } from '#client/sdk';
import { DAY_MS } from '../../../sim/lifetimes/world.ts';
import { openEverything } from '../planted-words/open-everything.ts';
import { ago, potassium, pulse } from '../worklist/support.ts';
import { allergy, drug, linesOf, note, openScene, PART, reasonOf, RELEASES, statusesOf } from './scene.ts';

const RESTRICTED = {
  meta: { security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }] },
};

it('grants nothing before the vote, or with less than a colleague needs', async () => {
  using scene = await openScene({ before: ({ share }) => reasonOf(share('carl', { mayTreat: true })) });
  expect(scene.earlier).toBe('treating-needs-vote');
  for (const wrong of [
    { categories: ['medication', 'vital-signs'] },
    { categories: [...PART, 'emergency'] },
    { months: [ago(0).slice(0, 7)], includeNew: true },
    { includeNew: false },
    { purpose: 'HRESCH', includeNew: true },
    { delegate: await scene.world.id('rosa') },
  ])
    expect(await reasonOf(scene.share('carl', { mayTreat: true, ...wrong }))).toBe('treating-scope');
  expect(await scene.doctor.shares()).toHaveLength(1);
});

it('opens no result, message, summary or note of anybody else, whichever release wrote it', async () => {
  using scene = await openScene({ hasCard: true });
  const { world, patient } = scene;
  const emergencyNote = (text) => resourceRecord(note(text), { category: 'emergency' });
  const plant = async (isLate) => {
    for (const release of ['this', '0.4.0', '0.3.0']) {
      const gp = await scene.clientOf(release, 'gp');
      for (const resource of [
        { resourceType: 'Observation', status: 'final', code: { text: 'zqhiv' }, effectiveDateTime: ago(0) },
        {
          resourceType: 'Communication',
          status: 'completed',
          sent: ago(0),
          payload: [{ contentString: 'zqprivate' }],
        },
      ])
        await gp.createResource(resource, { patient });
      await gp.records.upload({
        patient,
        records: [emergencyNote(isLate && release !== 'this' ? 'zqunmarked' : 'zqcasualty')],
      });
    }
  };
  await plant(false);
  const grant = await scene.share('carl', { mayTreat: true });
  await plant(true);
  await scene.bob.create(note('zqcolleague'));
  const carl = await world.as('carl');
  await carl.chart({ grant }).create(note('zqown'));
  expect(await world.read('carl', { grant })).toMatchObject({ tokens: ['zqown'], complete: true });
  const opened = async () =>
    [...new Set((await openEverything(world, carl, grant)).match(/\bzq[a-z]{3,}/g))].toSorted();
  // An older program's emergency note is open to his own software until the next repair.
  expect(await opened()).toEqual(['zqown', 'zqunmarked']);
  await scene.doctor.repairShares();
  expect(await opened()).toEqual(['zqown']);
  expect(await carl.messages.conversation({ grant })).toMatchObject({ messages: [], canSend: false });
});

it('reads his shares as one chart, and writes only within the treating ones', async () => {
  using scene = await openScene();
  const { world, doctor, grant, secret } = scene;
  const reading = await scene.share('bob', {
    categories: ['condition', 'laboratory', 'allergy', 'other'],
    expiresAtMs: world.now + DAY_MS,
  });
  await scene.share('bob', {
    categories: ['document'],
    purpose: 'HRESCH',
    expiresAtMs: world.now + 2 * DAY_MS,
  });
  const client = await world.as('bob');
  const joined = client.chart({ grant, withOtherShares: true });
  expect(linesOf(await joined.keyInformation())).toMatch(/conditions: zqsecret[^]*Apixaban/);
  expect((await joined.search({ type: 'DocumentReference' })).entries).toEqual([]);
  expect(linesOf(await scene.bob.keyInformation())).not.toContain('zqsecret');
  expect(await joined.treatment()).toEqual({ categories: PART, withheld: [] });
  for (const write of [
    () => joined.create(potassium(4)),
    () => joined.resolve(secret),
    () => joined.update(secret, pulse(70)),
    () => scene.bob.create(pulse(70), { amends: secret }),
    () => joined.create({ resourceType: 'Communication', sent: ago(0) }),
  ])
    expect(await reasonOf(write())).toBe('outside-share');
  expect(await reasonOf(joined.create({ ...pulse(70), effectiveDateTime: ago(200) }))).toBe(
    'outside-shared-months',
  );
  for (const chart of [client.chart({ grant: reading }), await doctor.viewShare(grant)])
    expect(await reasonOf(chart.create(allergy('Latex')))).toBe('read-only');
  for (const act of [
    () => joined.revoke(reading),
    () => joined.withhold(scene.apixaban),
    () => joined.confirmMedication(),
  ])
    await expect(act()).rejects.toMatchObject({ code: 'no-access' });
  await client.chart({ grant: reading, withOtherShares: true }).create(allergy('Latex'));

  await doctor.revoke(reading);
  expect(linesOf(await joined.keyInformation())).not.toContain('zqsecret');
  expect(joined.records.opened.has(toHex(secret.recordId))).toBe(false);
  await scene.share('bob', { categories: [...PART, 'document'], mayTreat: true });
  await joined.create(note('Visit'));
  expect((await doctor.search({ text: 'visit', categories: ['document'] })).entries).toHaveLength(1);
});

it('tells him what is withheld, and withholds what he writes as for anybody', async () => {
  using scene = await openScene();
  const { world, doctor, bob, apixaban } = scene;
  await bob.keyInformation();
  await doctor.withhold(await doctor.create(allergy('Penicillin')));
  expect((await bob.treatment()).withheld).toEqual(['allergy']);
  expect(await reasonOf(bob.changeDose('Amoxicillin', { dose: '1 g' }))).toBe('list-withheld');
  await doctor.withhold(apixaban);
  expect((await bob.treatment()).withheld).toEqual(['allergy', 'medication']);
  await expect(bob.stopMedication(apixaban)).rejects.toMatchObject({ code: 'not-found' });
  await bob.changeDose(scene.metoprolol, { dose: '25 mg' });

  const grant = await scene.share('carl');
  const restricted = await bob.create(drug('zqmethadone', '5 mg', RESTRICTED));
  expect(await openEverything(world, await world.as('carl'), grant)).not.toContain('zqmethadone');
  await doctor.stopWithholding(restricted);
  await bob.stopMedication(restricted);
  expect(statusesOf((await world.read('carl', { grant })).resources, 'zqmethadone')).toEqual(['stopped']);
});

it('a dishonest program cannot hide an unshared entry from a reader of this release', async () => {
  using scene = await openScene({ hasCard: true });
  const { world, patient, doctor, bob, secret } = scene;
  const grant = await scene.share('carl', { categories: ['condition'] });
  await world.refer('gp', 'ward', 'summary');
  await doctor.updateCheckpoint({ isForced: true });
  const find = bob.records.find.bind(bob.records);
  vi.spyOn(bob.records, 'find').mockImplementation(async (query) =>
    query.categories.length === 1 ? { hits: [secret] } : await find(query),
  );
  await bob.create(pulse(70), { amends: secret });

  const conditions = async (release, name, more = {}) =>
    (await world.read(await scene.clientOf(release, name), { patient, categories: ['condition'], ...more }))
      .tokens;
  for (const name of ['partner', 'nurse'])
    for (const query of [{}, { months: [ago(0).slice(0, 7)] }, { text: 'zqsecret' }])
      expect(await conditions('this', name, query)).toEqual(['zqsecret']);
  const emergency = await world.emergency('erik');
  for (const chart of [
    doctor,
    (await world.fresh('partner')).chart({ patient }),
    (await world.as('erik')).chart({ emergency }),
  ])
    expect(linesOf(await chart.keyInformation())).toContain('conditions: zqsecret');
  expect((await world.read('carl', { grant })).complete).toBe(false);
  const [entry] = (await doctor.search({ type: 'Condition' })).entries;
  await doctor.update(entry, entry.resource);
  for (const release of RELEASES) expect(await conditions(release, 'partner')).toEqual(['zqsecret']);
  expect((await doctor.search({ type: 'Condition' })).entries).toHaveLength(1);
});

it('a study is told that it lost his version, until a key holder labels it', async () => {
  const labels = ['study-heart'];
  using scene = await openScene({ labels });
  const { world } = scene;
  const grant = await scene.share('rosa', { categories: labels, includeNew: true });
  await scene.bob.stopMedication(scene.apixaban);
  expect(await world.read('rosa', { grant })).toMatchObject({ resources: [], complete: false });
  const pat = await world.as('pat');
  const { hits } = await pat.searchResources({ text: 'apixaban' });
  await (await world.as('alice')).records.label(hits, labels);
  expect(statusesOf((await world.read('rosa', { grant })).resources, 'Apixaban')).toEqual(['stopped']);
});
