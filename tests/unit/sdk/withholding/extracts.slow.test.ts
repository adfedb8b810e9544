import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { CATEGORIES, monthAt } from '#client/clinical';
import type { Chart, ShareInit } from '#client/sdk';
import { findExtracts } from '../../../../client/sdk/reading/extracts/find-extracts.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { letter, RESTRICTED_CODE } from './letters.ts';
import {
  allergy,
  bundle,
  everyWord,
  medicine,
  message,
  openScene,
  RESTRICTED,
  SODIUM,
  wordsIn,
} from './scene.ts';
import { eraseEntry } from '../support/erasure.ts';

type Scene = Awaited<ReturnType<typeof openScene>>;

const NOTICE = 'not shown: contents of documents that are not shared with you';
const PENICILLIN = letter(2020, { Allergies: 'zqpenicillin' });

/** Shares this month and the current lists, as the presets do. */
async function share({ own, bob, world }: Scene, more: Partial<ShareInit> = {}): Promise<Chart> {
  const { grant } = await own.share({
    delegate: bob.keys.id,
    categories: ['allergy', 'medication', 'condition', 'document'],
    months: [monthAt(world.now)],
    includeCurrent: true,
    includeNew: true,
    expiresAtMs: world.now + 90 * DAY_MS,
    ...more,
  });
  return bob.chart({ grant });
}

const linesOf = async (chart: Chart) =>
  Object.fromEntries((await chart.keyInformation()).sections.map(({ id, lines }) => [id, lines]));

/** The words in all extracts that a reader can open, whether or not they are shown. */
async function extracted({ records }: Chart): Promise<string> {
  const opened = await records.open(await findExtracts(records, {}));
  return wordsIn(opened.map(({ resource }) => new TextDecoder().decode(resource)));
}

const composition = (title: string, text: string, more: object = {}, entry?: object[]) => ({
  resourceType: 'Composition',
  id: 'c',
  status: 'final',
  title: 'zqtitle',
  date: '2020-03-10',
  section: [
    { title, text: { div: `<div>${text}</div>` }, entry },
    { title: 'Medical history', text: { div: '<div>zqhistory</div>' } },
  ],
  ...more,
});

it("gives a colleague the patient's lines from an old letter, and nothing else of it", async () => {
  using scene = await openScene();
  await scene.own.import(
    letter(2020, {
      Allergies:
        '<table><tr><td>zqpenicillin</td><td>&lt;5 min</td></tr><tr><td>zqlatex</td><td>rash</td></tr></table>',
      Medicines: 'zqwarfarin',
      Directives: 'zqdnr',
      Alerts: 'zqairway',
      Problems: 'zqoverdose',
      Course: 'zqcourse',
    }),
  );
  const own = await linesOf(scene.own);
  const shared = await share(scene);
  const his = await linesOf(shared);
  for (const id of ['directives', 'allergies', 'alerts', 'drugs-quoted'])
    expect(his[id]?.[0]).toBe(own[id]![0]!.replace('zqtitle', 'Extract from a document'));
  expect(his['conditions']).toEqual([NOTICE]);
  expect(await extracted(shared)).toBe('zqairway zqdnr zqlatex zqpenicillin zqwarfarin');
  expect(await extracted(await share(scene, { categories: ['medication'] }))).toBe('zqwarfarin');
  expect(await linesOf((await scene.share()).shared)).toEqual({
    ...own,
    directives: [...own['directives']!, expect.stringContaining('confirm')],
  });
  expect(await linesOf(scene.own)).toEqual(own);
});

it('changes nothing for key holders, and stores nothing twice', async () => {
  using scene = await openScene();
  const { own, pat, patient } = scene;
  await own.import(PENICILLIN);
  const query = {
    patient,
    categories: CATEGORIES.filter((name) => name !== 'administrative'),
    keywords: '*',
  };
  const { hits } = await pat.records.search(query);
  await share(scene);
  await own.import(PENICILLIN);
  await share(scene);
  expect(await findExtracts(own.records, {})).toHaveLength(1);
  for (const reader of [scene.alice, await releasedClient(LAST_RELEASE, scene.world, 'alice')])
    expect(await reader.records.search(query)).toMatchObject({
      complete: true,
      hits: { length: hits.length },
    });
});

it('renews the extracts of 0.6.0', async () => {
  using scene = await openScene();
  const { own, world } = scene;
  const { shared } = await scene.share('medication');
  const old = (await releasedClient('0.6.0', world, 'pat')).chart();
  await old.import(letter(2019, { Medicines: '<list><item><caption>week 2</caption>5 mg</item></list>' }));
  const list = { resourceType: 'List', status: 'current', title: 'Medications' };
  await old.create({ ...list, note: [{ text: 'zqnote' }] });
  await old.create({ ...list, note: [{ text: 'zqmore' }], entry: [{ item: { display: 'zqiron' } }] });
  const expectRenewed = async (chart: Chart): Promise<void> => {
    expect(JSON.stringify(await chart.keyInformation())).toContain('week 2: 5 mg');
    expect(await extracted(chart)).toBe('zqiron zqmore zqnote');
  };
  await own.repairShares();
  await expectRenewed(shared);
});

it('says that a list has only changes, although 0.7.0 wrote it', async () => {
  using scene = await openScene();
  const { own, world } = scene;
  const { shared } = await scene.share('medication');
  const old = (await releasedClient('0.7.0', world, 'pat')).chart();
  const list = { resourceType: 'List', status: 'current', mode: 'changes', title: 'Medications' };
  await old.create({ ...list, emptyReason: { coding: [{ code: 'nilknown' }] } });
  await old.create({ ...list, entry: [{ item: { display: 'zqiron' } }] });
  await own.repairShares();
  const text = JSON.stringify(await linesOf(shared));
  expect(text).toMatch(/changes only: “zqiron/);
});

it.each([{ coding: [{ code: 'active' }] }, undefined])(
  'shares a condition with the status %j that 0.7.0 took for ended',
  async (clinicalStatus) => {
    using scene = await openScene();
    const { own, world } = scene;
    const old = (await releasedClient('0.7.0', world, 'pat')).chart();
    const ending = { onsetDateTime: '2010-05-01', abatementString: 'improving' };
    await old.import(
      bundle({ resourceType: 'Condition', code: { text: 'zqgout' }, clinicalStatus, ...ending }),
    );
    const shared = await share(scene);
    await own.repairShares();
    expect(wordsIn(await linesOf(shared))).toBe('zqgout');
  },
);

it('keeps the diagnosis behind a quoted medicine out of its extract', async () => {
  using scene = await openScene();
  const reasonReference = [{ reference: 'Condition/d' }];
  const contained = [medicine('zqtenofovir', { id: 'm', reasonReference })];
  const list = composition('Medicines', 'Medicines', { contained }, [{ reference: '#m' }]);
  await scene.own.import(bundle(list, { resourceType: 'Condition', id: 'd', code: { text: 'zqhiv' } }));
  expect((await linesOf(scene.own))['drugs-quoted']?.join()).toContain('for zqhiv');
  expect(await extracted((await scene.share('medication')).shared)).toBe('zqtenofovir');
});

it('leaves the emergency summary up to date', async () => {
  using scene = await openScene();
  await scene.pat.emergencies.allow(scene.patient);
  const shared = await share(scene);
  await scene.own.create(composition('Allergies', 'zqlatex'));
  expect(await extracted(shared)).toBe('zqlatex');
  expect(await scene.pat.emergencies.summaryStatus(scene.patient)).toBe('current');
});

it('takes a superseded medication list out of a running share, and brings it back after an undo', async () => {
  using scene = await openScene();
  const shared = await share(scene);
  await scene.own.import(letter(2014, { Medicines: 'zqold', Allergies: 'zqlatex' }));
  await scene.own.import(letter(2020, { Medicines: 'zqnew' }));
  expect(await extracted(shared)).toBe('zqlatex zqnew');
  await scene.own.undoImport();
  for (const chart of [shared, scene.own]) expect(await extracted(chart)).toBe('zqlatex zqold');
});

it('follows a correction, a retraction and an erasure', async () => {
  using scene = await openScene();
  const { own, doctors } = scene;
  const shared = await share(scene);
  await doctors.create(composition('Allergies', 'zqfirst'));
  expect(await extracted(shared)).toBe('zqfirst');
  await doctors.update(await scene.entry('zqfirst'), composition('Allergies', 'zqsecond'));
  expect(await extracted(shared)).toBe('zqsecond');
  const second = await scene.entry('zqsecond');
  await doctors.update(second, composition('Allergies', 'zqsecond', { status: 'entered-in-error' }));
  expect([await extracted(shared), wordsIn(await linesOf(shared))]).toEqual(['', '']);
  expect(await extracted(own)).toBe('zqfirst zqsecond');
  await eraseEntry(scene.world.network, own, second);
  expect(await extracted(own)).toBe('');
});

it('reports an extract that the node cannot fetch when its document is withheld or erased', async () => {
  using scene = await openScene();
  await share(scene);
  const entry = await scene.doctors.create(composition('Allergies', 'zqfirst'));
  for (const { header } of await findExtracts(scene.own.records, {}))
    scene.world.network.blocks.delete(String(header));
  const own = (await scene.world.fresh('pat')).chart();
  const results = [await own.erase(entry, { dryRun: true }), await own.withhold(entry)];
  expect(results.map(({ missing }) => missing[0]?.reason)).toEqual(['unavailable', 'unavailable']);
});

it('follows a later import, which is no correction on the ledger', async () => {
  using scene = await openScene();
  const shared = await share(scene);
  await scene.own.import(bundle(composition('Advance directives', 'zqdnr')));
  await scene.own.import(bundle(composition('Advance directives', 'zqfull', { meta: { versionId: '2' } })));
  expect(await extracted(shared)).toBe('zqfull');
});

it('stops showing what release 0.4.0 erased, and erases it at the next repair', async () => {
  using scene = await openScene();
  const old = (await releasedClient('0.4.0', scene.world, 'pat')).chart();
  await old.import(PENICILLIN);
  const shared = await share(scene);
  expect(wordsIn(await linesOf(shared))).toBe('zqpenicillin');
  await old.undoImport();
  expect(wordsIn(await linesOf(shared))).toBe('');
  await share(scene);
  expect(await extracted(scene.own)).toBe('');
});

it('does not say "none known" when a restricted letter has an allergy', async () => {
  using scene = await openScene();
  const shared = await share(scene);
  await scene.own.import(letter(2019, { Allergies: 'No known allergies' }));
  expect((await linesOf(shared))['allergies']).toEqual(['none known (as of 10-Mar-2019)']);
  await scene.own.import(letter(2020, { Allergies: 'zqabacavir' }, { header: RESTRICTED_CODE }));
  expect((await linesOf(shared))['allergies']?.join()).toMatch(/^not shown: .*not shared with you$/);
  expect(await extracted(shared)).toBe('');
});

it('does not quote a section whose entry is withheld', async () => {
  using scene = await openScene();
  const list = composition('Medicines', 'Takes zqlithium', {}, [{ reference: 'MedicationStatement/m' }]);
  await scene.own.import(bundle(list, medicine('zqlithium', { id: 'm', meta: RESTRICTED })));
  const shared = await share(scene);
  expect([await extracted(shared), (await linesOf(shared))['drugs']?.[0]]).toEqual(['', NOTICE]);
});

it("follows its document's mark in both directions", async () => {
  using scene = await openScene();
  const shared = await share(scene);
  await scene.own.create(composition('Allergies', 'zqfirst'));
  await scene.own.update(await scene.entry('zqfirst'), composition('Allergies', 'zqlatex'));
  const entry = await scene.entry('zqlatex');
  await scene.own.withhold(entry);
  expect([await extracted(shared), (await linesOf(shared))['allergies']]).toEqual(['', [NOTICE]]);
  await scene.own.stopWithholding(entry);
  expect(await extracted(shared)).toBe('zqlatex');
  expect((await linesOf(shared))['allergies']).toEqual([expect.stringContaining('zqlatex')]);
});

it('gives nothing to a running or a new study', async () => {
  using scene = await openScene();
  await scene.own.import(PENICILLIN);
  const running = await share(scene, { purpose: 'HRESCH' });
  expect(await extracted(await share(scene))).toBe('zqpenicillin');
  for (const study of [running, await share(scene, { purpose: 'HRESCH' })])
    expect(await extracted(study)).toBe('');
});

it('reaches a share of a later month or of an earlier period, and is shown once', async () => {
  using scene = await openScene();
  await scene.own.import(PENICILLIN);
  const first = await share(scene);
  scene.world.wait(40);
  for (const shared of [
    await share(scene),
    await share(scene, { months: ['2022-01'], includeNew: false }),
    first,
  ])
    expect((await linesOf(shared))['allergies']?.filter(wordsIn)).toEqual([
      expect.stringContaining('zqpenicillin'),
    ]);
});

it("names the document's writer, and whoever else made the extract", async () => {
  using scene = await openScene();
  await scene.doctors.import(bundle(composition('Allergies', 'zqlatex')));
  expect((await linesOf(await share(scene)))['allergies']).toEqual([
    expect.stringMatching(/refiled by the patient.*zqlatex.*\[imported by a doctor\]$/),
  ]);
});

it('tells both people before the vote that a list lacks what an excluded letter says', async () => {
  using scene = await openScene(5);
  const { own, world } = scene;
  await own.import(PENICILLIN);
  const categories = ['allergy', 'medication', 'document'];
  for (const scope of [{ categories, months: [monthAt(world.now)] }, { categories: ['allergy'] }])
    expect(await own.previewShare(scope)).toMatchObject({ incompleteLists: ['allergy'] });
  expect(await own.previewShare({ categories })).toMatchObject({ incompleteLists: [] });
  expect((await linesOf(await share(scene)))['allergies']).toEqual([
    'unknown: not everything is shared with you',
  ]);
  await world.voteRules();
  expect(await own.previewShare({ categories: ['allergy'] })).toMatchObject({ incompleteLists: [] });
});

it.each(['program', 'clinician'] as const)(
  "follows what a ward's %s writes for a patient with a card, while her doctor is away and a study runs",
  async (job) => {
    using world = await World.open();
    world.wait(1);
    const { patient } = await world.enrol();
    const ward = await world.team('ward');
    await (await world.as('chief')).teams.addMembers(ward, [await world.id('night')], { job });
    const give = async (name: string, purpose: string) => {
      const delegate = await world.as(name);
      const { grant } = await (await world.as('gp')).chart({ patient }).share({
        delegate: delegate.keys.id,
        categories: ['allergy', 'laboratory', 'document'],
        months: [monthAt(world.now)],
        includeNew: true,
        expiresAtMs: world.now + 90 * DAY_MS,
        purpose,
      });
      return delegate.chart({ grant });
    };
    const [shared, study] = [await give('bob', 'TREAT'), await give('rosa', 'HRESCH')];
    await world.admit('nurse', 'ward');
    const writer = (await world.as('night')).chart({ patient });
    await writer.import(letter(2020, { Allergies: 'zqpenicillin', Course: 'zqcourse' }));
    await writer.import(letter(2021, { Allergies: 'zqabacavir' }, { header: RESTRICTED_CODE }));
    const report = (await message(1, SODIUM).text()).replace('19610412', '19410302');
    await writer.import(new File([report], '1.hl7'), { zone: 'UTC' });
    await writer.create(allergy('zqsecret', { meta: RESTRICTED }));
    expect((await linesOf(shared))['allergies']?.join()).toMatch(/zqpenicillin.*not shared with you/);
    expect([await extracted(shared), await extracted(study)]).toEqual(['zqpenicillin', '']);
    for (const chart of [shared, study]) expect(await everyWord(chart)).toBe('zqsodium');
  },
);
