/** What merges, imports, the news and a new dose make of an entry that a faulty program has damaged. */
import { describe, expect, it } from 'vitest';
import { toHex, utf8 } from '#crypto';
import { ENGLISH_DISPLAY_MESSAGES, renderPhraseInline } from '#client/clinical';
import { deviceAnswer, resourceRecord } from '#client/sdk';
import { Forger } from '../../../sim/faulty-writer/forge.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { Tab } from '../views/tab.ts';

const LATER = { summary: 'later' } as const;
const DAMAGED = { note: [{ text: 'zqbad' }] };
const RESTRICTED = {
  meta: { security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }] },
};
const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });
const medicine = (text: string) => ({
  resourceType: 'MedicationStatement',
  status: 'active',
  medicationCodeableConcept: { text },
  dosage: [{ text: '5 mg daily' }],
});

/** This person's client, which flips a bit in the body of each record that has "zqbad". */
function faulty(world: World, name: string) {
  const { backend } = world.network;
  const chunkCipher = async (key) => {
    const cipher = await backend.bodies.chunkCipher(key);
    const seal = async (...args) => {
      const isBad = args.some((one) => one instanceof Uint8Array && Buffer.from(one).includes('zqbad'));
      const sealed = await cipher.seal(...args);
      if (isBad) sealed[5] ^= 1;
      return sealed;
    };
    return { open: (...args) => cipher.open(...args), seal };
  };
  const value = { ...backend, bodies: { ...backend.bodies, chunkCipher } };
  const { keys, home } = world.person(name);
  return Object.create(world.network, { backend: { value } }).clientOver(
    keys,
    world.wire.fetchOf(home),
    home,
  );
}

async function openPractice(): Promise<World> {
  const world = await World.open();
  await world.enrol();
  return world;
}

const chartOf = async (world: World, patient = world.patient) => (await world.fresh('gp')).chart({ patient });
const linesOf = async (chart, section: string): Promise<string> =>
  String((await chart.keyInformation()).sections.find(({ id }) => id === section)?.lines);
const damagedIn = async (chart) =>
  (await chart.search({})).missing.flatMap(({ reason, records }) => (reason === 'unreadable' ? records : []));

describe('a merge', () => {
  /** A duplicate whose entry has a damaged newest version. */
  async function openDuplicate(resource, change = {}, between?) {
    const world = await openPractice();
    const { patient: twin } = await world.enrol('twin');
    const chart = await chartOf(world, twin);
    const written = await chart.create(resource);
    await between?.(chart, written);
    if (change === 'no JSON') {
      const forger = await Forger.of(Object.create(world, { patient: { value: twin } }), 'gp');
      const nonce = world.network.backend.random(32);
      await forger.write({ ...resourceRecord(resource), resource: utf8('{'), nonce, amends: written });
    } else
      await faulty(world, 'gp')
        .chart({ patient: twin })
        .update(written, { ...resource, ...change, ...DAMAGED }, LATER);
    return {
      world,
      twin,
      close: () => world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'twin'),
      merge: async (options = {}) => await (await world.fresh('gp')).cards.merge(twin, options),
      [Symbol.dispose]: () => world[Symbol.dispose](),
    };
  }

  it.each([{ criticality: 'high' }, 'no JSON'])(
    'saves an allergy whose correction is damaged: %j',
    async (change) => {
      using scene = await openDuplicate(allergy('Penicillin'), change);
      await scene.close();
      expect(await scene.merge()).toMatchObject({ obstacle: 'unreadable', isFinished: false });
      expect(await scene.merge({ despite: 'unreadable' })).toMatchObject({ copied: 1, isFinished: true });
      expect(await scene.merge({ despite: 'unreadable' })).toMatchObject({ copied: 0 });
      expect(await linesOf(await chartOf(scene.world), 'allergies')).toMatch(
        /Penicillin.*check which applies/,
      );
    },
  );

  it('does not stop at an entry that was set aside', async () => {
    using scene = await openDuplicate(allergy('Penicillin'));
    const chart = await chartOf(scene.world, scene.twin);
    await chart.setAside(await damagedIn(chart));
    await scene.close();
    expect(await scene.merge()).toMatchObject({ obstacle: null, copied: 1, isFinished: true });
    expect(await linesOf(await chartOf(scene.world), 'allergies')).toContain('Penicillin');
  });

  it('names a medicine that would return, before it does', async () => {
    const drug = { resourceType: 'Medication', id: crypto.randomUUID(), code: { text: 'Warfarin' } };
    const statement = {
      resourceType: 'MedicationStatement',
      status: 'active',
      medicationReference: { reference: `Medication/${drug.id}` },
    };
    using scene = await openDuplicate(statement, { status: 'stopped' }, (chart) => chart.create(drug));
    await scene.close();
    await using tab = new Tab(scene.world, 'gp');
    const { returning } = await tab.call('desk.copyDuplicate', { patient: toHex(scene.twin) });
    expect(
      returning.map(({ title, isMedicine }) => [
        renderPhraseInline(title, ENGLISH_DISPLAY_MESSAGES),
        isMedicine,
      ]),
    ).toEqual([[expect.stringContaining('Warfarin'), true]]);
    expect((await tab.chart.search({ type: 'MedicationStatement' })).entries).toEqual([]);
  });

  it.each([
    ['the earlier version was withheld', {}, (chart, written) => chart.withhold(written)],
    ['the damaged version was restricted', RESTRICTED, undefined],
  ])('keeps the copy out of shares if %s', async (_name, change, between) => {
    using scene = await openDuplicate(medicine('Dolutegravir'), change, between);
    const { world } = scene;
    await scene.close();
    await scene.merge({ despite: 'unreadable' });
    const grant = await world.share('gp', 'bob', { categories: ['medication'] });
    expect(await linesOf(await chartOf(world), 'drugs')).toContain('Dolutegravir');
    expect(await linesOf((await world.fresh('bob')).chart({ grant }), 'drugs')).not.toContain('Dolutegravir');
  });
});

it('an import stores again what its own program damaged, once', async () => {
  using world = await openPractice();
  const file = { ...allergy('Penicillin'), id: 'a1', ...DAMAGED };
  await faulty(world, 'gp').chart({ patient: world.patient }).import(file, LATER);
  const chart = await chartOf(world);
  expect((await chart.import(file)).stored).toBe(1);
  await chart.setAside(await damagedIn(chart));
  expect((await chart.import(file)).stored).toBe(0);
  expect(await linesOf(await chartOf(world), 'allergies')).toContain('Penicillin');
});

it('a dose by name does not restart a medicine whose stop cannot be read', async () => {
  using world = await openPractice();
  const written = await (await chartOf(world)).create(medicine('Warfarin'));
  await faulty(world, 'gp')
    .chart({ patient: world.patient })
    .stopMedication(written, { reason: 'zqbad' }, LATER);
  const chart = await chartOf(world);
  await expect(chart.changeDose('Warfarin', { dose: '3 mg' })).rejects.toMatchObject({
    reason: 'list-incomplete',
  });
  await chart.setAside(await damagedIn(chart));
  expect(await linesOf(chart, 'drugs')).toMatch(/Warfarin.*check which applies/);
  await chart.changeDose('Warfarin', { dose: '3 mg' });
  expect(await linesOf(chart, 'drugs')).not.toContain('check which applies');
});

it.each(['this release', '0.9.0'])(
  'an entry of two categories stops warning in both, also if %s set it aside first',
  async (release) => {
    using world = await openPractice();
    const { patient } = world;
    const start = new Date(world.now - 300 * 86_400_000).toISOString();
    const flag = { resourceType: 'Flag', status: 'active', code: { text: 'zqbad' }, period: { start } };
    const { recordId } = await faulty(world, 'gp').chart({ patient }).create(flag, LATER);
    if (release === '0.9.0')
      await (await releasedClient(release, world, 'gp')).chart({ patient }).setAside(recordId);
    const gapInLatest = async () => {
      await using tab = new Tab(world, 'gp');
      return (await tab.call('record.getLatestMeasurements')).proof?.gap;
    };
    expect(await gapInLatest()).toBe('unreadable');
    await (await chartOf(world)).setAside(recordId);
    expect([await gapInLatest(), await damagedIn(await chartOf(world))]).toEqual([undefined, []]);
  },
);

it('the news does not count an entry that was set aside', async () => {
  using world = await World.open();
  await world.as('pat');
  await world.assign('gp');
  const { recordId } = await faulty(world, 'gp')
    .chart({ patient: world.patient })
    .create(allergy('zqbad'), LATER);
  const omitted = async () =>
    (await (await world.fresh('pat')).news.list()).charts.reduce((sum, one) => sum + one.omitted, 0);
  expect(await omitted()).toBe(1);
  await (await chartOf(world)).setAside(recordId);
  expect(await omitted()).toBe(0);
});

it('a device’s letter reaches a colleague once her doctor has opened the chart again', async () => {
  using world = await World.open();
  const self = await world.as('pat');
  await world.assign('gp');
  const { patient, network } = world;
  const grant = await world.share('gp', 'bob', { categories: ['allergy'] });
  const keys = network.person('scanner');
  const date = new Date(world.now).toISOString();
  const answer = deviceAnswer(network.backend, { chainId: network.chainId, patient }, keys);
  await self.care.enrolDevice({ ...answer, categories: ['document'], months: [date.slice(0, 7), 'all'] });
  const open = async () => await (await world.as('gp')).chart({ patient }).keyInformation();
  await open();
  const div = '<div xmlns="http://www.w3.org/1999/xhtml">Anaphylaxis to penicillin</div>';
  const code = { coding: [{ system: 'http://loinc.org', code: '48765-2' }] };
  const section = [{ title: 'Allergies', code, text: { status: 'generated', div } }];
  const letter = {
    resourceType: 'Composition',
    status: 'final',
    type: { text: 'Letter' },
    title: 'Letter',
    date,
    section,
  };
  await world.clientOf(keys, 0).records.upload({ patient, records: [resourceRecord(letter)] });
  await open();
  expect(await linesOf((await world.fresh('bob')).chart({ grant }), 'allergies')).toContain('penicillin');
});
