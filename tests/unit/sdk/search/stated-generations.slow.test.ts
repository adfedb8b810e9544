/** A delegate searches only the generations that a writer's anchors name, and the one before each. */
import { describe, expect, it } from 'vitest';
import { deriveCompartment, equalBytes, writerKit } from '#crypto';
import { resourceRecord, type PhrClient, type UploadRecord } from '#client/sdk';
import type { World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { openLateScene } from '../sharing/late-scene.ts';

const allergy = (text: string) => ({ resourceType: 'AllergyIntolerance', code: { text } });

async function setUp() {
  const scene = await openLateScene();
  const { world, patient, alice } = scene;
  await alice.create(allergy('First'));
  const { grant, chart } = await scene.share('cover', {
    categories: ['allergy', 'medication', 'vital-signs'],
  });
  await chart.search();
  const renew = async (): Promise<void> => {
    for (let i = 0; i < 3; i += 1) await (await world.as('pat')).care.startGeneration(patient);
  };
  return { ...scene, grant, renew };
}

const searchShare = async (client: PhrClient, grant: Uint8Array) => {
  const { hits, complete } = await client.sharing.search({ grant, keywords: 'type:AllergyIntolerance' });
  return { count: hits.length, complete };
};

/** A colleague on an open and on a new device, one with release 0.5.0, and one whose share came later. */
async function expectAllToFind(world: World, grant: Uint8Array, count: number): Promise<void> {
  const later = await world.share('pat', 'chief', { months: ['2027-03', 'all'] });
  const results = [
    await searchShare(await world.as('bob'), grant),
    await searchShare(await world.fresh('bob'), grant),
    await searchShare(await releasedClient('0.5.0', world, 'bob'), grant),
    await searchShare(await world.fresh('chief'), later),
  ];
  expect(results.map((one) => one.count)).toEqual([count, count, count, count]);
}

describe('an honest writer’s record reaches every colleague after three renewals of the keys', () => {
  it('if four releases and a treating colleague sealed it before them, and anchored it after them', async () => {
    using scene = await setUp();
    const { world, patient, grant } = scene;
    for (const name of ['carl', 'gp', 'partner']) await world.assign(name);
    const holders = [
      await releasedClient('0.3.0', world, 'carl'),
      await releasedClient('0.4.0', world, 'gp'),
      await releasedClient('0.5.0', world, 'partner'),
      await world.fresh('alice'),
    ];
    const colleague = await scene.released('bob', grant);
    const renewed = Promise.withResolvers<void>();
    const writes: Promise<unknown>[] = [];
    for (const write of [
      ...holders.map((one, i) => () => one.createResource(allergy(`Late${i}`), { patient })),
      () => colleague.create(allergy('Colleague')),
    ]) {
      const held = Promise.withResolvers<string>();
      world.wire.intercept = async (path, send) => {
        if (!path.includes('receipt')) return await send();
        world.wire.intercept = undefined;
        held.resolve('held');
        await renewed.promise;
        return await send();
      };
      writes.push(write());
      expect(await Promise.race([held.promise, writes.at(-1)])).toBe('held');
    }
    await scene.renew();
    // An overlapping search makes each client load the newest keys.
    for (const one of holders) await one.records.search({ patient, categories: ['allergy'], keywords: '*' });
    renewed.resolve();
    await Promise.all(writes);
    await expectAllToFind(world, grant, 1 + writes.length);
  });

  it('if it waited in the outbox', async () => {
    using scene = await setUp();
    const { world, patient } = scene;
    const disk = new Map<string, Uint8Array>();
    const offlineStore = {
      list: () => Promise.resolve(new Map(disk)),
      put: (name: string, box: Uint8Array) => Promise.resolve(void disk.set(name, box)),
      delete: (name: string) => Promise.resolve(void disk.delete(name)),
    };
    let isCut = false;
    const wire: typeof fetch = (...request) =>
      isCut ? Promise.reject(new TypeError('fetch failed')) : world.wire.fetchOf(0)(...request);
    const client = world.network.clientOver((await world.fresh('alice')).keys, wire, 0, { offlineStore });
    await client.chart({ patient }).search();
    isCut = true;
    await client.outbox.create({ patient, resources: [allergy('Queued')] });
    await scene.renew();
    isCut = false;
    expect(await client.outbox.flush()).toHaveLength(1);
    await expectAllToFind(world, scene.grant, 2);
  });

  it('if the network was then restarted from a backup that lacks them', async () => {
    using scene = await setUp();
    const { world, alice } = scene;
    world.backUp();
    await scene.renew();
    await alice.search();
    await world.restart();
    await alice.create(allergy('After'));
    await expectAllToFind(world, scene.grant, 2);
  });
});

describe('a writer whose anchor misstates the generation of her record', () => {
  /** Carl, who has written nothing else, seals under one generation and states another. Both count back from the newest. */
  async function misstate(
    lags: { sealed: number; stated: number },
    { isCorrection = false, text = 'Misstated' } = {},
  ) {
    const scene = await setUp();
    const { world, patient } = scene;
    await world.assign('carl');
    await scene.renew();
    const carl = await world.as('carl');
    const { hits } = await carl.records.search({ patient, categories: ['allergy'], keywords: '*' });
    const { seeds } = carl.vault.keyrings.find((one) => equalBytes(one.patient, patient))!;
    const newest = Math.max(...seeds.map(({ generation }) => generation));
    const generation = newest - lags.sealed;
    const kit = (category: string, period: string) => {
      const { seed } = seeds.find((one) => one.category === category && one.generation === generation)!;
      const compartment = deriveCompartment(carl.backend, seed, { category, generation, period });
      return writerKit(carl.backend, compartment, carl.keys.id, generation);
    };
    const record: UploadRecord = {
      ...resourceRecord(allergy(text)),
      ...(isCorrection && { amends: hits[0] }),
    };
    const keys = { serial: newest - lags.stated, kit };
    await carl.records.upload({ patient, records: [record], keys }, { summary: 'later' });
    return scene;
  }

  it.each([
    { what: 'one older', sealed: 1, stated: 0, count: 2 },
    { what: 'two older', sealed: 2, stated: 0, count: 1 },
    { what: 'one newer', sealed: 0, stated: 1, count: 1 },
  ])('leaves a delegate $count of 2 entries if it is $what', async ({ count, ...lags }) => {
    using scene = await misstate(lags);
    const { world, grant } = scene;
    for (const bob of [await world.as('bob'), await world.fresh('bob')])
      expect(await searchShare(bob, grant)).toEqual({ count, complete: true });
    // Release 0.5.0 tries every generation, which shows that the share covers the record.
    expect((await searchShare(await releasedClient('0.5.0', world, 'bob'), grant)).count).toBe(2);
  });

  it.each([
    { tags: 'eight', text: 'Misstated', gap: undefined },
    { tags: 'more', text: 'apple birch cedar damson elder fig grape hazel', gap: 'keys-missing' },
  ])(
    'hides a record with $tags tags from a key holder only in a search of all months',
    async ({ text, gap }) => {
      using scene = await misstate({ sealed: 2, stated: 0 }, { text });
      const { world, patient } = scene;
      for (const maria of [await world.fresh('pat'), await releasedClient(LAST_RELEASE, world, 'pat')]) {
        const query = { patient, categories: ['allergy'], keywords: '*' };
        const all = await maria.records.search(query);
        expect([all.hits.length, all.gap]).toEqual([1, gap]);
        expect((await maria.records.search({ ...query, months: ['2027-03', 'all'] })).hits).toHaveLength(2);
      }
    },
  );

  it('cannot hide that she has corrected somebody else’s entry', async () => {
    using scene = await misstate({ sealed: 2, stated: 0 }, { isCorrection: true });
    const { complete, missing } = await (
      await scene.world.fresh('bob')
    )
      .chart({ grant: scene.grant })
      .search();
    expect(complete).toBe(false);
    expect(missing.map(({ reason }) => reason)).toContain('replaced');
  });
});
