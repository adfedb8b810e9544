/** A note that a colleague files under `emergency` behaves like any clinician's note. */
import { expect, it } from 'vitest';
import { lastNote } from '#client/sdk';
import { readKeyPart } from '../../../../client/sdk/reading/checkpoint/key-records.ts';
import { openEverything } from '../planted-words/open-everything.ts';
import { ago } from '../worklist/support.ts';
import { note, openScene, PART, RELEASES } from './scene.ts';
import { eraseEntry } from '../support/erasure.ts';

async function writeNote({ world, patient, grant }, title) {
  const entry = { patient, share: { grant }, note: { title, text: `${title} in full`, date: ago(0) } };
  return (await (await world.as('bob')).outbox.create(entry)).records[0];
}

const titlesIn = async (chart): Promise<string[]> =>
  (await chart.search({ type: 'DocumentReference' })).entries
    .map(({ resource }) => resource.description ?? resource.content[0].attachment.title)
    .toSorted();

it('is the last note, stands beside the patient’s correction, and leaves a placeholder', async () => {
  using scene = await openScene();
  const { world, doctor, bob } = scene;
  await doctor.updateCheckpoint({ isForced: true });
  world.wait(1);
  const his = await writeNote(scene, 'DNACPR and penicillin allergy discussed');
  for (const { records } of [doctor, bob])
    expect(lastNote((await readKeyPart(records, { part: 'key' }, {})).records)?.hit.recordId).toEqual(
      his.recordId,
    );
  const own = (await world.as('pat')).chart();
  await own.update(his, note('All is well'));
  expect(await titlesIn(doctor)).toEqual(['All is well', expect.stringMatching(/^DNACPR/), 'zqsecret note']);
  expect(await titlesIn(bob)).toEqual([expect.stringMatching(/^DNACPR/)]);
  await eraseEntry(world.network, own, his);
  expect((await doctor.removedEntries()).entries).toMatchObject([{ author: { id: await world.id('bob') } }]);
});

it('reaches shares of documents, and no colleague who treats without them', async () => {
  using scene = await openScene({ hasCard: true });
  const { world, doctor, bob } = scene;
  await world.refer('gp', 'ward', 'summary');
  const first = await writeNote(scene, 'zqfirst');
  const grant = await scene.share('carl', { categories: [...PART, 'document'], mayTreat: true });
  const carl = (await world.as('carl')).chart({ grant });
  expect((await carl.search({ text: 'zqfirst' })).entries).toMatchObject([
    { author: { id: await world.id('bob') } },
  ]);
  const second = await writeNote(scene, 'zqsecond');
  const narrow = await scene.share('alice', { mayTreat: true });
  const leaked = async () =>
    (await openEverything(world, await world.as('alice'), narrow)).match(/zq(first|second|revised|checked)/g);
  expect(await leaked()).toBeNull();
  for (const release of RELEASES)
    for (const [name, query] of Object.entries({
      carl: { grant },
      nurse: undefined,
      bob: { grant: scene.grant },
    })) {
      const { resources } = await world.read(await scene.clientOf(release, name), query);
      const texts = resources.flatMap(({ data }) => (data ? atob(data) : []));
      expect(texts.toSorted(), `${name} ${release}`).toEqual(['zqfirst in full', 'zqsecond in full']);
    }

  await bob.update(first, note('zqrevised'));
  expect(await titlesIn(bob)).toEqual(['zqrevised', 'zqsecond']);
  await doctor.update(second, note('zqchecked'));
  expect(await leaked()).toBeNull();
  for (const chart of [doctor, carl])
    expect(await titlesIn(chart)).toEqual(['zqchecked', 'zqrevised', 'zqsecret note']);
  const partner = await world.fresh('partner');
  const count = async () => (await doctor.records.find({ withRefiled: true })).hits.length;
  const before = await count();
  await partner.chart({ patient: scene.patient }).repairShares();
  expect(await count()).toBe(before);
  await doctor.withhold(first);
  expect(await titlesIn(carl)).toEqual(['zqchecked', 'zqsecret note']);
});

it('makes a share of documents incomplete until a repair brings it in', async () => {
  using scene = await openScene();
  const grant = await scene.share('carl', { categories: ['document', 'allergy'] });
  const carl = (await scene.world.as('carl')).chart({ grant });
  const areComplete = async () => [
    (await carl.search({ type: 'DocumentReference' })).complete,
    (await carl.search({ type: 'AllergyIntolerance' })).complete,
  ];
  await writeNote(scene, 'zqlate');
  expect(await areComplete()).toEqual([false, true]);
  await scene.doctor.repairShares();
  expect(await areComplete()).toEqual([true, true]);
  expect(await titlesIn(carl)).toContain('zqlate');
});
