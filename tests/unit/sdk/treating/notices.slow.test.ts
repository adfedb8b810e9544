/** What colleagues and studies are told of a treating colleague's documents, while no key holder is there. */
import { expect, it } from 'vitest';
import { DAY_MS } from '#base';
import { findExtracts } from '../../../../client/sdk/reading/extracts/find-extracts.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { byTier } from '../../../tier.ts';
import { committedTransactions } from '../support/generations.ts';
import { linesOf, note, PART } from './scene.ts';

const NOTICE = (section) => new RegExp(`^${section}: .*documents that are not shared with you`, 'm');
const anaphylaxis = () => note('Anaphylaxis after penicillin');
const composition = (title, text) => ({
  resourceType: 'Composition',
  status: 'final',
  section: [{ title, text: { div: `<div>${text}</div>` } }],
});

/** Erik and Bob treat. Bob's share has conditions, but no documents. */
async function openScene(eriksCategories = [...PART, 'document']) {
  const world = await World.open();
  await world.assign('alice');
  const { patient } = world;
  const share = async (name, more) => {
    const terms = { delegate: await world.id(name), categories: PART, expiresAtMs: world.now + 60 * DAY_MS };
    const { grant } = await (await world.as('pat')).chart().share({ ...terms, ...more });
    return (await world.as(name)).chart({ grant });
  };
  const writes = () => committedTransactions(world.network).filter(({ kind }) => kind.startsWith('record.'));
  return {
    world,
    patient,
    share,
    writes,
    erik: await share('erik', { categories: eriksCategories, mayTreat: true }),
    bob: await share('bob', { categories: [...PART, 'condition'], mayTreat: true }),
    /** Alice opens the chart on a new device. Returns the number of transactions that this wrote. */
    async repair(release = 'this') {
      const { length } = writes();
      const alice = await (release === 'this'
        ? world.fresh('alice')
        : releasedClient(release, world, 'alice'));
      await alice.chart({ patient }).keyInformation();
      return writes().length - length;
    },
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}
const overview = async (chart) => linesOf(await chart.keyInformation());

it.each([
  ['a letter', ({ erik }) => erik.create(composition('Allergies', 'Penicillin')), 'allergies'],
  [
    'a directive, without conditions',
    ({ erik }) => erik.create(composition('Code status', 'DNR')),
    'directives',
  ],
  [
    'a scan',
    ({ erik }) =>
      erik.create({ ...note('Scan'), content: [{ attachment: { contentType: 'image/png', data: 'AAAA' } }] }),
    'allergies',
  ],
  [
    'a corrected note',
    async ({ erik }) => erik.update(await erik.create(note('Eats well')), anaphylaxis()),
    'allergies',
  ],
])('warns another colleague of %s at once', async (_, write, section) => {
  using scene = await openScene();
  expect(await overview(scene.bob)).not.toMatch(NOTICE(section));
  await write(scene);
  expect(await overview(scene.bob)).toMatch(NOTICE(section));
  expect(await overview(scene.erik)).not.toContain('not shared with you');
});

it('anchors a note with its notice, returns the note alone, and shows a researcher nothing', async () => {
  using scene = await openScene(PART);
  const { erik, bob } = scene;
  const study = await scene.share('rosa', { purpose: 'HRESCH' });
  const audit = await scene.share('gp', { purpose: 'HRESCH' });
  const { length } = scene.writes();
  const written = await erik.create(anaphylaxis());
  expect(
    scene
      .writes()
      .slice(length)
      .filter(({ kind }) => kind === 'record.anchor'),
  ).toHaveLength(1);
  expect((await erik.search({ type: 'DocumentReference' })).entries.map(({ id }) => id)).toEqual([
    written.recordId,
  ]);
  expect(await findExtracts(study.records, {})).toEqual([]);
  expect(await overview(bob)).toMatch(NOTICE('allergies'));

  await erik.update(written, note('Anaphylaxis after amoxicillin'));
  expect((await erik.keyInformation()).missing.flatMap(({ records }) => records)).toEqual([]);
  // He cannot tell that a doctor's share is a study. A key holder can.
  await scene.repair('this');
  for (const { records } of [study, audit]) expect(await findExtracts(records, {})).toEqual([]);
  expect(await overview(bob)).toMatch(NOTICE('allergies'));
});

it.each(
  byTier(
    [['this', LAST_RELEASE]],
    [
      ['this', LAST_RELEASE],
      [LAST_RELEASE, 'this'],
    ],
  ),
)('settles extracts, notices and the summary when %s repairs before %s', async (first, second) => {
  using scene = await openScene();
  const { world, erik, bob, patient } = scene;
  await (await world.as('pat')).emergencies.allow(patient);
  await bob.create(note('Allergy to latex?'));
  await erik.create(anaphylaxis());
  await erik.create(composition('Code status', 'DNR'));
  expect(await scene.repair(first)).toBeGreaterThan(0);
  expect(await overview(bob)).toMatch(/^directives: .*DNR/m);
  for (const release of [second, first]) await scene.repair(release);
  for (const release of [second, first]) {
    world.wait(8);
    expect(await scene.repair(release), release).toBe(0);
  }
});

it("keeps warning a colleague of other people's notes, although his own is the oldest", async () => {
  using scene = await openScene(PART);
  const { world, erik, bob, patient } = scene;
  await bob.create(note('Allergy to latex?'));
  world.wait(1);
  await scene.repair();
  expect(await overview(bob)).not.toMatch(NOTICE('allergies'));
  await (await world.as('alice')).chart({ patient }).create(note('Anaphylaxis after penicillin'));
  await scene.repair();
  for (const reader of [bob, erik]) expect(await overview(reader)).toMatch(NOTICE('allergies'));
});
