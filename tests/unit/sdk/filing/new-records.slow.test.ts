import { describe, expect, it } from 'vitest';
import { LAST_RELEASE, releasedClient, releasedSdk } from '../../../support/released-programs.ts';
import { bundle, everyWord, found, medicine, now } from '../withholding/scene.ts';
import {
  binary,
  directive,
  drug,
  firstScreen,
  letter,
  LONG_AGO,
  openFilingScene,
  prescription,
  unclassified,
} from './scene.ts';
import { completeRequests, eraseEntry } from '../support/erasure.ts';

describe('a directive or an unclassified entry', () => {
  it('reaches a running share, and the last release imports no duplicate', async () => {
    using scene = await openFilingScene();
    const { world, patient, own } = scene;
    const shared = await scene.give();
    await own.import(bundle(directive()));
    expect(await firstScreen(shared)).toBe('zqdnr');
    const [client, { sdk }] = [
      await releasedClient(LAST_RELEASE, world, 'alice'),
      await releasedSdk(LAST_RELEASE),
    ];
    await client.records.uploadOnce({ patient, records: [sdk.resourceRecord(directive())] });
    expect(
      (await client.searchResources({ patient, categories: ['other'], months: ['all'] })).resources,
    ).toHaveLength(1);
  });

  it('is revoked for the colleague by a later import that has little more than its id', async () => {
    using scene = await openFilingScene();
    await scene.doctors.import(bundle(directive({ dateTime: LONG_AGO })));
    scene.world.wait(250);
    const shared = await scene.give();
    expect(await firstScreen(shared)).toBe('zqdnr');
    await scene.doctors.import(bundle({ resourceType: 'Consent', id: 'd', status: 'inactive' }));
    expect(await firstScreen(shared)).toBe('');
  });

  it("takes its report's category, and keeps it when it is corrected", async () => {
    using scene = await openFilingScene();
    const result = unclassified({ code: { text: 'zqserology' } });
    const report = {
      resourceType: 'DiagnosticReport',
      id: 'r',
      category: [{ coding: [{ code: 'LAB' }] }],
      result: [{ reference: 'Observation/k' }],
    };
    await scene.own.import(bundle(report, result));
    await scene.own.update(await scene.entry('zqserology'), { ...result, status: 'corrected' });
    expect((await found(await scene.give({ categories: ['laboratory'] }))).words).toBe('zqserology');
    expect(await everyWord(await scene.give({ categories: ['document', 'vital-signs'] }))).toBe('');
  });

  it('is shown once to a team with the summary scope', async () => {
    using scene = await openFilingScene();
    const { world, patient } = scene;
    await scene.own.create(directive());
    await world.refer('pat', 'ward', 'summary');
    const { sections } = await (await world.fresh('chief')).chart({ patient }).keyInformation();
    expect(sections.find(({ id }) => id === 'directives')?.entries).toHaveLength(1);
  });
});

describe('a Binary or a Medication', () => {
  const parts = [binary('old'), binary('new'), drug('ended'), drug('taken')];
  const entries = () => [
    letter('old', LONG_AGO),
    letter('new', now()),
    prescription('ended', 'completed'),
    prescription('taken', 'active'),
  ];

  it.each([
    ['with its entries, even without marks', 5, () => [[...parts, ...entries()]]],
    ['after its entries, even without marks', 5, () => [entries(), parts]],
    ['before its entries', undefined, () => [parts, entries()]],
  ])('opens only with them if it is stored %s, and keeps its id', async (_, rules, batches) => {
    using scene = await openFilingScene(rules);
    const running = await scene.give();
    for (const batch of batches()) {
      await scene.doctors.import(bundle(...batch));
      expect(await everyWord(running)).not.toMatch(/zqold|zqended/);
    }
    expect(await everyWord(running)).toBe('zqnew zqtaken');
    expect(await everyWord(await scene.give({ withUndated: false }))).toBe('zqnew zqtaken');
    for (const chart of [scene.own, scene.doctors, await scene.released('alice')])
      expect((await chart.import(bundle(...parts))).stored).toBe(0);
  });

  it('reaches the readers of a second entry, and is erased with its refiled version', async () => {
    using scene = await openFilingScene();
    const { own, pat, patient } = scene;
    await own.import(
      bundle(binary('scan'), letter('scan', LONG_AGO), drug('again'), prescription('again', 'completed')),
    );
    const shared = await scene.give();
    expect(await everyWord(shared)).toBe('');
    await scene.doctors.import(bundle(letter('scan', now()), prescription('again', 'active', now())));
    expect(await everyWord(shared)).toBe('zqagain zqscan');
    expect((await own.search({ type: 'Binary' })).entries).toHaveLength(1);
    for (const entry of (await own.search({ type: 'DocumentReference' })).entries)
      await eraseEntry(scene.world.network, own, entry);
    await completeRequests(scene.world.network, pat);
    expect(
      (await pat.records.search({ patient, categories: ['document'], keywords: '*', withRefiled: true }))
        .hits,
    ).toEqual([]);
  });

  it('reaches every month of its entries, although a record has room for only four', async () => {
    using scene = await openFilingScene();
    const courses = [1, 2, 3, 4, 5, 6].map((month) =>
      prescription('often', 'completed', `2014-0${month}-10`),
    );
    await scene.own.import(bundle(drug('often'), ...courses));
    for (const month of ['2014-02', '2014-03'])
      expect((await found(await scene.give({ from: month, to: month }))).words).toBe('zqoften');
    expect(await everyWord(await scene.give())).toBe('');
  });
});

it("a month that is added for a current entry opens that entry's stop, but no other entry", async () => {
  using scene = await openFilingScene();
  const { own, world } = scene;
  const resolved = (text) => ({
    resourceType: 'Condition',
    code: { text },
    onsetDateTime: now(),
    abatementBoolean: true,
  });
  const taken = await own.create(medicine('zqtaken'));
  await own.create(directive());
  await own.create(resolved('zqresolved'));
  const late = resolved('zqlate');
  world.wait(250);
  const shared = await scene.give();
  expect(await everyWord(shared)).toBe('zqdnr zqtaken');
  await own.stopMedication(taken, { reason: 'zqbleed' });
  await own.create(late);
  await own.keyInformation();
  expect(await everyWord(shared)).toBe('zqbleed zqdnr zqtaken');
});

it('a share of some months gets the end of its condition, although a checkpoint only counts that end', async () => {
  using scene = await openFilingScene();
  const { own } = scene;
  const condition = (id: string, more: object) => ({
    resourceType: 'Condition',
    id,
    code: { text: 'zqgout' },
    ...more,
  });
  const ended = (id: string, year: number, text: string) =>
    condition(id, {
      code: { text },
      recordedDate: `${year}-06-01`,
      abatementDateTime: `${year}-06-01`,
      note: [{ text: `zqend${id}` }],
    });
  await own.import(
    bundle(ended('a', 2016, 'zqgout'), ended('b', 2020, 'zqflu'), ended('c', 2021, 'zqcold')),
    { summary: 'later' },
  );
  await own.import(bundle(condition('open', { recordedDate: '2014-02-10' })));
  await own.updateCheckpoint({ isForced: true });
  expect(await everyWord(await scene.give({ from: '2014-02', to: '2014-02' }))).toBe('zqenda zqgout');
});

it('so does one that has an outdated version, which was imported after the resolved one', async () => {
  using scene = await openFilingScene();
  const condition = (id: string, text: string, day: string, more: object = {}) => ({
    resourceType: 'Condition',
    id,
    meta: { lastUpdated: `${day}T00:00:00Z` },
    code: { text },
    recordedDate: day,
    ...more,
  });
  const ended = (id: string, day: string) => condition(id, `zqended${id}`, day, { abatementDateTime: day });
  await scene.own.import(bundle(ended('a', '2016-06-01'), ended('b', '2020-06-01')));
  await scene.own.import(bundle(condition('a', 'zqgout', '2014-02-10')));
  await scene.own.updateCheckpoint({ isForced: true });
  expect((await found(await scene.give({ from: '2014-02', to: '2014-02' }))).words).toBe('zqendeda');
});
