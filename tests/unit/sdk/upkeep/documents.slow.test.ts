/** What a colleague without documents reads after each transaction of a writer, who may stop there for good. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { resourceRecord, type Chart } from '#client/sdk';
import { findExtracts } from '../../../../client/sdk/reading/extracts/find-extracts.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import type { World } from '../../../sim/lifetimes/world.ts';
import { openScene as openMergeScene } from '../merge/scene.ts';
import { committedTransactions } from '../support/generations.ts';
import { note } from '../treating/scene.ts';
import { letter } from '../withholding/letters.ts';
import { allergy, bundle, medicine, openScene, RESTRICTED, wordsIn } from '../withholding/scene.ts';

type Scene = Awaited<ReturnType<typeof openScene>>;

const composition = (text: string, more: object = {}, entry?: object[]) => ({
  resourceType: 'Composition',
  id: 'c',
  status: 'final',
  date: '2020-03-10',
  section: [{ title: 'Allergies', text: { div: `<div>${text}</div>` }, entry }],
  ...more,
});
const PENICILLIN = composition('zqpenicillin');
const padding = (length: number) =>
  Array.from({ length }, (_, i) => ({ resourceType: 'Basic', id: `b${i}` }));

/** The words that a colleague can open in extracts, followed by `gap` if his key information states one. */
async function seenBy(chart: Chart): Promise<string> {
  const { sections, missing } = await chart.keyInformation();
  const hasGap =
    JSON.stringify(sections).includes('not shown') || missing.some((one) => one.records.length > 0);
  return `${wordsIn(sections.map(({ lines }) => lines))} ${hasGap ? 'gap' : ''}`.trim();
}

/** Unlike a search of the chart, this repairs nothing. */
async function countLetters({ records }: Chart): Promise<number> {
  const query = { anyOf: ['type:composition', 'type:documentreference'] };
  return (await records.find(query, { reports: 'on-disclosure' })).hits.length;
}

/** Looks after each of the act's transactions, and returns what was seen without repeats. */
async function statesDuring(world: World, look: () => Promise<string>, act: () => Promise<unknown>) {
  const states = [await look()];
  let isLooking = false;
  world.wire.intercept = async (path, send) => {
    const response = await send();
    if (isLooking || !path.startsWith('/transactions')) return response;
    isLooking = true;
    const state = await look();
    isLooking = false;
    if (state !== states.at(-1)) states.push(state);
    return response;
  };
  await act();
  world.wire.intercept = undefined;
  return states;
}

async function share(scene: Scene) {
  const { shared } = await scene.share('allergy', 'medication');
  const look = async (): Promise<string> =>
    `${await countLetters(scene.own)}: ${await seenBy(shared)}`.trim();
  return { shared, during: (act: () => Promise<unknown>) => statesDuring(scene.world, look, act) };
}

it.each<[string, (scene: Scene) => Promise<unknown>, string[]]>([
  ['a new letter', ({ doctors }) => doctors.create(PENICILLIN), ['1: zqpenicillin']],
  [
    'an imported CDA',
    ({ doctors }) => doctors.import(letter(2020, { Allergies: 'zqlatex' })),
    ['1: zqlatex'],
  ],
  [
    'a letter from the outbox',
    ({ alice, patient }) => alice.outbox.create({ patient, resources: [PENICILLIN] }),
    ['1: zqpenicillin'],
  ],
  ['a plain letter', ({ doctors }) => doctors.create(note('Penicillin anaphylaxis')), ['1: gap']],
  ['a note that names no allergy', ({ doctors }) => doctors.create(note('Eats well')), ['1:']],
  [
    'a scan in parts',
    ({ doctors }) => doctors.addDocument(new File(['scan'], 'scan.png'), { isFile: true }),
    ['1: gap'],
  ],
  ['a restricted letter', ({ doctors }) => doctors.create({ ...PENICILLIN, meta: RESTRICTED }), ['1: gap']],
  [
    'a letter that does not fit into one transaction',
    ({ doctors }) => doctors.import(bundle(PENICILLIN, ...padding(64))),
    ['0: gap', '1: gap', '1: zqpenicillin gap', '1: zqpenicillin'],
  ],
  [
    'a letter whose restricted entry follows later in a series',
    async ({ alice, patient }) => {
      const entry = [{ reference: 'AllergyIntolerance/a' }];
      for (const one of [
        composition('Rash after zqabacavir', {}, entry),
        allergy('zqabacavir', { id: 'a', meta: RESTRICTED }),
      ])
        await alice.records.upload({ patient, records: [resourceRecord(one)] }, { summary: 'later' });
      await alice.emergencies.refresh(patient);
    },
    ['1: gap'],
  ],
])('gives a colleague his warning no later than %s', async (_, act, states) => {
  using scene = await openScene();
  const { during } = await share(scene);
  expect(await during(() => act(scene))).toEqual(['0:', ...states]);
});

it('replaces an extract together with its letter, whether that is corrected or imported again', async () => {
  using scene = await openScene();
  const { doctors } = scene;
  const { during } = await share(scene);
  await doctors.import(bundle(composition('zqfirst')));
  const second = composition('zqsecond', { meta: { versionId: '2' } });
  expect(await during(() => doctors.import(bundle(second)))).toEqual(['1: zqfirst', '2: zqsecond']);
  const entry = await scene.entry('zqsecond');
  expect(await during(() => doctors.update(entry, composition('zqthird')))).toEqual([
    '2: zqsecond',
    '3: zqthird gap',
    '3: zqthird',
  ]);
});

it('never quotes a section that refers to a stored entry which is withheld', async () => {
  using scene = await openScene();
  await scene.own.create(medicine('zqlithium', { id: 'm' }));
  await scene.own.withhold(await scene.entry('zqlithium'));
  const { shared } = await share(scene);
  const section = [
    {
      title: 'Medicines',
      text: { div: '<div>Takes zqlithium</div>' },
      entry: [{ reference: 'MedicationStatement/m' }],
    },
  ];
  await scene.doctors.create(composition('', { section }));
  // A key holder also finds the extracts that were withheld afterwards.
  const stored = await scene.own.records.open(await findExtracts(scene.own.records, {}));
  expect(stored.map(({ resource }) => wordsIn(new TextDecoder().decode(resource)))).toEqual(['']);
  expect(await seenBy(shared)).toBe('gap');
});

it('stores a letter with a notice while the chart cannot be read', async () => {
  using scene = await openScene();
  const { world, patient } = scene;
  const { shared } = await share(scene);
  const { header } = await scene.own.create(note('Eats well'));
  world.network.blocks.delete(String(header));
  const chart = (await world.fresh('alice')).chart({ patient });
  expect(
    (
      await statesDuring(
        world,
        () => seenBy(shared),
        () => chart.create(PENICILLIN),
      )
    ).slice(0, 2),
  ).toEqual(['', 'gap']);
});

it.each([0, 64])('finishes an import of a letter and %i more records whose answer was lost', async (more) => {
  using scene = await openScene();
  const { world, patient } = scene;
  const { shared } = await share(scene);
  const file = bundle(PENICILLIN, ...padding(more));
  let isCut = false;
  world.wire.intercept = async (path, send) => {
    const response = isCut ? undefined : await send();
    isCut ||= path.startsWith('/transactions') && (await countLetters(scene.own)) > 0;
    if (isCut) throw new TypeError('fetch failed');
    return response!;
  };
  await expect(scene.doctors.import(file)).rejects.toMatchObject({ code: 'unreachable' });
  world.wire.intercept = undefined;
  await (await world.fresh('alice')).chart({ patient }).import(file);
  expect(await seenBy(shared)).toBe('zqpenicillin');
});

it('replaces the extracts before it withholds their letter', async () => {
  using scene = await openScene();
  const { own, pat, patient, world } = scene;
  const { shared } = await share(scene);
  const { recordId } = await own.create(PENICILLIN);
  const look = async (): Promise<string> =>
    `${(await pat.records.marks({ patient, withEvidence: false })).all.size}: ${await seenBy(shared)}`;
  expect(await statesDuring(world, look, () => own.withhold(recordId))).toEqual([
    '0: zqpenicillin',
    '0: zqpenicillin gap',
    '0: gap',
    '1: gap',
  ]);
});

it('warns of a letter that a merge copies, and then quotes it', async () => {
  using scene = await openMergeScene();
  const { world, gp, patient, twin } = scene;
  await gp.chart({ patient: twin }).create(PENICILLIN);
  const terms = { delegate: await world.id('bob'), categories: ['allergy'], expiresAtMs: world.now + DAY_MS };
  const { grant } = await gp.chart({ patient }).share(terms);
  const shared = (await world.as('bob')).chart({ grant });
  await scene.close();
  const partners = (await world.as('partner')).chart({ patient });
  const look = async (): Promise<string> => `${await countLetters(partners)}: ${await seenBy(shared)}`.trim();
  const states = await statesDuring(world, look, () => gp.cards.merge(twin));
  expect(states.filter((one) => one.startsWith('1'))).toEqual([
    '1: gap',
    '1: zqpenicillin gap',
    '1: zqpenicillin',
  ]);
});

it("writes what the last release's repair leaves alone, and the other way round", async () => {
  using scene = await openScene();
  const { world, doctors, patient } = scene;
  const { shared } = await share(scene);
  await doctors.import(bundle(composition('zqfirst')));
  await doctors.import(bundle(composition('zqsecond', { meta: { versionId: '2' } })));
  await doctors.import(letter(2021, { Allergies: 'zqlatex', Problems: 'zqgout' }));
  await doctors.create(note('Penicillin anaphylaxis'));
  const writes = () => committedTransactions(world.network).filter(({ kind }) => kind.startsWith('record.'));
  const { length } = writes();
  for (const client of [await releasedClient(LAST_RELEASE, world, 'alice'), await world.fresh('alice')])
    await client.chart({ patient }).keyInformation();
  expect([writes().length, await seenBy(shared)]).toEqual([length, 'zqlatex zqsecond gap']);
});
