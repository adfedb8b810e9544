/** The appointments and names on a worklist stay right as time passes and other things change. */
import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { stateKeys } from '#consensus/ledger';
import { flushCachedViews, savedCareIndex } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { fetchForPages } from '../scale/page-routes.ts';
import { fetchUrl } from '../support/fake-responses.ts';
import { add, ago, enrolForStay, listed, potassium, pulse, untilChecked } from './support.ts';

const appointment = (times: object) => ({
  resourceType: 'Appointment',
  status: 'proposed',
  participant: [{ status: 'accepted' }],
  ...times,
});
const inDays = (days: number) => ({ start: ago(-days), end: ago(-days - 0.01) });

it('keeps a team patient’s later appointment through a restart of the network', async () => {
  using world = await World.open();
  await world.enrol();
  const gp = await world.as('gp');
  await add(world, gp, appointment(inDays(70)));
  await listed(gp);
  world.wait(30);
  await listed(gp);
  await untilChecked(world, 'practice');
  world.backUp();
  await world.restart();
  await listed(gp);
  world.wait(39);
  expect(await listed(gp)).toEqual([['appointment']]);
});

it('lists an appointment that has only requested times', async () => {
  using world = await World.open();
  await world.assign('alice');
  await add(world, 'pat', appointment({ requestedPeriod: [inDays(1), inDays(6)] }));
  const { worklist } = await world.as('alice');
  for (const days of [0, 5]) {
    world.wait(days);
    expect((await worklist.list()).items[0]?.timeMs).toBeCloseTo(Date.parse(ago(-1)), -6);
  }
});

it('warns before a discharge of an appointment in a later month', async () => {
  using world = await World.open();
  const { patient } = await enrolForStay(world);
  await add(world, 'nurse', appointment(inDays(40)));
  const { worklist } = await world.as('nurse');
  const { items } = await worklist.beforeDischarge(patient, await world.team('ward'));
  expect(items).toMatchObject([{ kind: 'appointment' }]);
  expect((await worklist.list({ patient })).items).toEqual([]);
});

async function rename(world: World, by: string): Promise<void> {
  const chart = (await world.as(by)).chart({ patient: world.patient });
  const [entry] = (await chart.search({ type: 'Patient' })).entries;
  await chart.update(entry!, { ...entry!.resource, name: [{ family: 'Married', given: ['pat'] }] });
}

const names = async (world: World, name: string): Promise<string[]> =>
  (await (await world.as(name)).worklist.list()).items.map(({ person }) => person.name);

it('renames the open items when a colleague corrects the roster', async () => {
  using world = await World.open();
  const { patient } = await world.enrol();
  await world.refer('gp', 'ward');
  await add(world, 'gp', potassium(7.5));
  await names(world, 'chief');
  await rename(world, 'gp');
  expect(await names(world, 'chief')).toEqual(['EXAMPLE, pat', 'EXAMPLE, pat']);
  await (await world.as('nurse')).searchResources({ patient, type: 'Patient' });
  expect(await names(world, 'chief')).toEqual(['MARRIED, pat', 'MARRIED, pat']);
});

it.each(['stays in', 'has joined', 'has left'])(
  'loses no urgent value that arrives while a doctor who %s a team signs in',
  async (change) => {
    using world = await World.open();
    await world.assign('alice');
    await world.hire('gp', 'practice', 'alice');
    const { network } = world;
    if (change === 'has left') await world.hire('locum', 'clinic', 'alice');
    const { keys, home } = world.person('alice');
    const node = fetchForPages(network, home);
    const yesterday = network.clientOver(keys, node, home);
    await listed(yesterday);
    await flushCachedViews(yesterday);
    world.wait(1);
    await add(world, 'pat', pulse(70));
    if (change === 'has joined') await world.hire('locum', 'clinic', 'alice');
    if (change === 'has left') await world.dismiss('locum', 'clinic', 'alice');

    // A team's name is fetched last. Its answer waits until the changed patient's facts have been asked for.
    const head = toHex(stateKeys.chartHead(world.patient));
    const factsProven = Promise.withResolvers<void>();
    let urgent: Promise<string> | undefined;
    const wire: typeof fetch = async (url, init) => {
      if (fetchUrl(url).includes('/store/'))
        await (urgent ??= factsProven.promise.then(() => add(world, 'pat', potassium(7.1))));
      const answer = await node(url, init);
      if (fetchUrl(url).endsWith('/state') && init.body.includes(head)) factsProven.resolve();
      return answer;
    };
    const today = network.clientOver(keys, wire, home);
    await listed(today);
    expect(await listed(today)).toEqual([['urgent-value', await urgent]]);
    const { facts } = (await savedCareIndex(today)).find(toHex(world.patient));
    const [{ writtenMs }] = await today.changes.charts([world.patient]);
    expect(facts.writtenMs).toBe(writtenMs);
  },
);
