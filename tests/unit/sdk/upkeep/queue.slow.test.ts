/** A treating colleague cannot update derived records. Whatever a key holder does next must. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { resourceRecord, type PhrClient } from '#client/sdk';
import { recordCalls } from '../../../../dashboard/app/worker/record/calls.ts';
import { benchWorkerContext } from '../../../bench/dashboard/worker-context.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { committedTransactions } from '../support/generations.ts';
import { useLiveTimers } from '../support/live.ts';
import { allergy, linesOf } from '../treating/scene.ts';

const LETTER = {
  resourceType: 'Composition',
  status: 'final',
  section: [{ title: 'Allergies', text: { div: '<div>zqcefuroxime</div>' } }],
};
const BEHIND = { summary: 'behind', hasCheckpoint: false, hasExtract: false };
const CURRENT = { summary: 'current', hasCheckpoint: true, hasExtract: true };

/** Bob treats a patient of the GP's practice and writes a letter. Erik's share has no documents. */
async function openScene(records = 100) {
  const world = await World.open();
  const { patient } = await world.enrol();
  const gp = await world.as('gp');
  const share = async (name: string, more: object) => {
    const terms = { delegate: await world.id(name), expiresAtMs: world.now + 30 * DAY_MS };
    const { grant } = await gp.chart({ patient }).share({ ...terms, categories: ['allergy'], ...more });
    return { grant, chart: (await world.as(name)).chart({ grant }) };
  };
  const erik = await share('erik', {});
  const bob = await share('bob', {
    categories: ['allergy', 'medication', 'vital-signs', 'document'],
    mayTreat: true,
  });
  const filler = Array.from({ length: records }, (_, i) =>
    resourceRecord({ resourceType: 'Basic', id: `b${i}` }),
  );
  await gp.records.upload({ patient, records: filler }, { summary: 'later' });
  await bob.chart.create({ ...LETTER, date: new Date(world.now).toISOString() });
  return {
    world,
    patient,
    erik,
    bob,
    kinds: (): string[] => committedTransactions(world.network).map(({ kind }) => kind),
    state: async () => ({
      summary: await gp.emergencies.summaryStatus(patient),
      hasCheckpoint: (await gp.checkpoints.load(patient)).checkpoint !== undefined,
      hasExtract: linesOf(await erik.chart.keyInformation()).includes('zqcefuroxime'),
    }),
    [Symbol.dispose]: () => world[Symbol.dispose](),
  };
}

it.each<[string, (client: PhrClient, patient: Uint8Array) => Promise<unknown>]>([
  ['reads the key information', (client, patient) => client.chart({ patient }).keyInformation()],
  [
    'opens the page',
    async (client, patient) => {
      await recordCalls['record.getKeyInformation'](benchWorkerContext(client), { patient: toHex(patient) });
      // This takes its turn after the page's pass.
      await client.chart({ patient }).repairShares();
    },
  ],
  [
    'starts her client',
    async (client) => {
      await using timers = useLiveTimers();
      await timers.start(client);
      await timers.pass(25_000);
    },
  ],
])('brings every derived record up to date when the doctor %s', async (_, act) => {
  using scene = await openScene();
  expect(await scene.state()).toEqual(BEHIND);
  await act(await scene.world.fresh('gp'), scene.patient);
  expect(await scene.state()).toEqual(CURRENT);
});

it('renews the keys first, and then costs one request until the chart changes', async () => {
  using scene = await openScene(0);
  const { world, patient, erik, bob } = scene;
  const gp = await world.fresh('gp');
  await gp.emergencies.unshare(patient);
  const chart = gp.chart({ patient });
  await chart.keyInformation();
  await gp.submit('grant.revoke', { grant: erik.grant });
  const { length } = scene.kinds();
  await chart.keyInformation();
  expect(scene.kinds().slice(length)).toContain('keyring.start');
  await bob.chart.create(allergy('Latex'));
  await chart.keyInformation();
  world.network.requests.length = 0;
  await chart.keepUp();
  expect(world.network.requests).toHaveLength(1);
});

it('leaves an unopened chart to the issuer of its last share, and logs no reading', async () => {
  using scene = await openScene(0);
  const { world, bob, patient } = scene;
  expect(await (await world.fresh('partner')).upkeep.isDue(patient, {})).toBe(false);
  const { length } = scene.kinds();
  {
    await using timers = useLiveTimers();
    await timers.start(await world.fresh('gp'));
    await timers.pass(25_000);
  }
  expect(scene.kinds().slice(length)).toContain('emergency.confirm');
  expect(scene.kinds().slice(length)).not.toContain('access.report');
  await bob.chart.create(allergy('Latex'));
  world.wait(31);
  expect(await (await world.fresh('gp')).upkeep.isDue(patient, {})).toBe(true);
});

it('lets neither a reading nor a save of a started client wait for a pass, which ends with the client', async () => {
  using scene = await openScene(0);
  const { world, patient } = scene;
  const gp = await world.fresh('gp');
  const chart = gp.chart({ patient });
  // The repair's first search waits until the test lets it go on.
  const [reached, gate] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { source } = chart.records;
  const search = source.search.bind(source);
  source.search = async (query, options) => {
    if (options.reports === 'on-disclosure') await (reached.resolve(), gate.promise);
    return await search(query, options);
  };
  await using timers = useLiveTimers();
  await timers.start(gp);
  await chart.keyInformation();
  await reached.promise;
  await chart.search();
  await chart.create(allergy('Latex'));
  expect(await gp.emergencies.summaryStatus(patient)).toBe('current');
  let isStopped = false;
  const stopping = gp.stop().then(() => (isStopped = true));
  await timers.pass(500);
  expect(isStopped).toBe(false);
  gate.resolve();
  await stopping;
  expect(await scene.state()).toMatchObject({ hasExtract: false });
  await chart.keyInformation();
  expect(await scene.state()).toMatchObject({ hasExtract: true });
});
