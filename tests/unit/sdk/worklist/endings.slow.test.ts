/** Whoever relies on monitoring is told before it ends. */
import { describe, expect, it, vi } from 'vitest';
import { DAY_MS, MINUTE_MS } from '#base';
import { fromHex, toHex } from '#crypto';
import { CONSORTIUM, readCare } from '#consensus/ledger';
import { GLUCOSE } from '#client/clinical';
import { flushCachedViews, type PhrClient } from '#client/sdk';
import { extendDevice } from '../../../../dashboard/app/worker/patient/devices.ts';
import { World } from '../../../sim/lifetimes/world.ts';
import { everyNth } from '../../../tier.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { add, ago, blankDevice, expectListed, potassium, pulse } from './support.ts';

const endings = async ({ worklist }: PhrClient, kind = 'care-ending') =>
  (await worklist.list()).items.filter((item) => item.kind === kind);

async function expectEndings(world: World, name: string, ...items: object[]): Promise<void> {
  expect(await endings(await world.as(name)), 'running client').toMatchObject(items);
  expect(await endings(await blankDevice(world, name)), 'blank device').toMatchObject(items);
}

/** A practice's patient on day 86 of a ward's care. */
async function lastWeek(rules?: number): Promise<World> {
  const world = await World.open(rules);
  await world.enrol();
  await world.admit('nurse', 'ward');
  world.wait(86);
  return world;
}

const visit = (code: string, status: string, days: number) => ({
  resourceType: 'Encounter',
  status,
  class: { code },
  period: { start: ago(days + 1), ...(status === 'finished' && { end: ago(days) }) },
});

const NAMED = { person: { name: 'EXAMPLE, pat' } };

describe('a team’s care', () => {
  it.each([4, 6])(
    'is listed although nobody wrote, and as lapsed for both teams for two weeks, under rules %i',
    async (rules) => {
      using world = await lastWeek(rules);
      await expectEndings(world, 'chief', { ...NAMED, isLastCare: false, hasEnded: false });
      await expectEndings(world, 'gp');
      world.wait(7);
      const lapsed = { hasEnded: true, isLastCare: false, renewal: { hasCard: true, missingApprovals: [] } };
      await expectEndings(world, 'chief', { ...lapsed, ...(rules > 4 && NAMED) });
      await expectEndings(world, 'gp', { hasEnded: true, otherTeam: { id: await world.team('ward') } });
      await world.admit('erik', 'casualty');
      expect(readCare((key) => world.network.state.get(key), world.patient).periods).toHaveLength(2);
      expect(await endings(await world.as('chief'))).toMatchObject([{ ...lapsed, ...NAMED }]);
      world.wait(14);
      await expectEndings(world, 'chief');
    },
  );

  it('names the missing approvals', async () => {
    using world = await lastWeek();
    const [chief, period] = [
      await world.as('chief'),
      { patient: world.patient, team: await world.team('ward') },
    ];
    const expectMissing = (...missingApprovals: string[]) =>
      expectEndings(world, 'nurse', { renewal: { missingApprovals } });
    await expectMissing('doctor', 'administrator');
    await world.administratorOf('chief').submit('care.extend', period);
    await expectMissing('doctor');
    await chief.carePeriods.extend(period.patient, period.team);
    await expectEndings(world, 'nurse');
    world.wait(86);
    await chief.carePeriods.extend(period.patient, period.team);
    await expectMissing('outside-administrator');
    await world.approvePending(world.administrator(2), CONSORTIUM);
    await expectEndings(world, 'nurse');
  });

  it.each(
    everyNth(2, [
      ['a stay that is over', 0, [['IMP', 'finished', 10]]],
      [
        'a stay that goes on',
        1,
        [
          ['EMER', 'finished', 10],
          ['IMP', 'in-progress', 9],
        ],
      ],
      ['a visit to a clinic', 1, [['AMB', 'finished', 1]]],
      ['a discharge after every session', 1, [5, 3, 1].map((days) => ['IMP', 'finished', days])],
      ['an imported stay of last year', 1, [['IMP', 'finished', 400]]],
      ['a stay and results months later', 1, [['IMP', 'finished', 80]]],
      ['a stay and a later entry by a nurse', 1, [['IMP', 'finished', 10]], 'nurse'],
    ]),
  )('after %s has %i rows', async (_, count, visits, writer = 'trainee') => {
    using world = await lastWeek();
    const chief = await world.as('chief');
    await chief.teams.addMembers(await world.team('ward'), [await world.id('trainee')], { job: 'program' });
    for (const one of visits) await add(world, 'trainee', visit(...one));
    await add(world, writer, potassium(4.4));
    expect(await endings(chief)).toHaveLength(count);
    world.wait(7);
    expect(await endings(chief)).toHaveLength(count);
    // Neither of them had the list open in the last week.
    for (const name of ['night', 'gp']) expect(await endings(await world.as(name)), name).toHaveLength(count);
  });

  it.each([
    ['a device', (world) => world.device('gp')],
    ['a nurse’s entry', (world) => add(world, 'nurse', potassium(4.4))],
  ])('is listed again when %s follows a stay, even if the list was closed', async (_, act) => {
    using world = await lastWeek();
    const [chief, night] = [await world.as('chief'), await world.as('night')];
    await chief.teams.addMembers(await world.team('ward'), [await world.id('trainee')], { job: 'program' });
    await add(world, 'trainee', visit('IMP', 'finished', 10));
    expect([await endings(chief), await endings(night)]).toEqual([[], []]);
    await act(world);
    expect(await endings(chief)).toHaveLength(1);
    world.wait(7);
    expect(await endings(night)).toMatchObject([{ hasEnded: true, ...NAMED }]);
  });

  it('is listed although a nurse records a stay elsewhere', async () => {
    using world = await lastWeek();
    await add(world, 'nurse', visit('IMP', 'finished', 1));
    expect(await endings(await world.as('chief'))).toHaveLength(1);
  });

  const discharge = async (world: World) =>
    (await world.as('nurse')).carePeriods.end(world.patient, await world.team('ward'));

  it('has not lapsed if a colleague discharged her while the list was closed', async () => {
    using world = await lastWeek();
    await add(world, 'nurse', potassium(4.4));
    await expectEndings(world, 'chief', {});
    await discharge(world);
    world.wait(7);
    await expectEndings(world, 'chief');
  });

  it.each([
    ['her card is scanned', (world) => world.admit('nurse', 'ward')],
    ['she is admitted and discharged', (world) => world.admit('nurse', 'ward').then(() => discharge(world))],
    ['she dies', (world) => world.close('gp', { reason: 'death', survivor: null })],
    ['the reader leaves the team', (world) => world.dismiss('chief', 'ward', 'night')],
  ])('is no longer listed as lapsed when %s', async (_, act) => {
    using world = await lastWeek();
    await add(world, 'nurse', potassium(4.4));
    world.wait(7);
    await expectEndings(world, 'night', { hasEnded: true });
    await act(world);
    await expectEndings(world, 'night');
  });
});

it('warns a treating colleague before the share that brings a device’s alerts ends', async () => {
  using world = await World.open();
  await world.assign('alice');
  const grant = await world.share('pat', 'bob');
  await (await world.as('pat')).submit('grant.treat', { grant });
  world.wait(54);
  await expectEndings(world, 'bob');
  await world.device();
  await expectEndings(world, 'bob', { via: 'share', isLastCare: false });
});

describe('a device', () => {
  it('is listed from 30 days before its permission ends until it is extended', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const device = await world.id(await world.device('gp'));
    const gp = await world.as('gp');
    await gp.alerts.setLimits(patient, { limits: {}, silenceHours: 0 });
    const { nextMs } = await gp.alerts.silentDevices({ patient });
    const [timeMs, rows] = [nextMs + 30 * DAY_MS, () => endings(gp, 'device-ending')];
    expect(new Date(timeMs).toISOString()).toContain('-01T00:00');
    world.wait((nextMs - world.now) / DAY_MS - 1);
    expect(await rows()).toEqual([]);
    world.wait(2);
    expect(await rows()).toMatchObject([{ device, timeMs, hasEnded: false, ...NAMED }]);
    await flushCachedViews(gp);
    expect(await endings(await world.fresh('gp'), 'device-ending')).toHaveLength(1);
    world.wait(30);
    expect(await rows()).toMatchObject([{ hasEnded: true }]);
    await extendDevice(fakeWorkerContext(await world.as('partner'), 'doctor'), {
      patient: toHex(patient),
      device: toHex(device),
    });
    await expectListed(world, 'gp');
  });

  it('keeps its silent sensor after a team’s check and after a shorter search', async () => {
    using world = await World.open();
    const { patient } = await world.enrol();
    const app = await world.device('gp');
    for (const minutes of [45, 30, 15, 0])
      await add(world, app, {
        ...pulse(70),
        code: { coding: [{ system: 'http://loinc.org', code: GLUCOSE.code }] },
        effectiveDateTime: new Date(world.now - minutes * MINUTE_MS).toISOString(),
        valueQuantity: { value: 6, system: 'http://unitsofmeasure.org', code: 'mmol/L' },
      });
    world.wait(40);
    await add(world, app, pulse(70));
    const gp = await world.as('gp');
    const checks = vi.spyOn(gp.alerts, 'recordTeamCheck');
    await gp.alerts.silentDevices({ patient });
    const [item] = await endings(gp, 'silent-device');
    expect(item).toMatchObject({ measure: 'glucose' });
    expect(checks.mock.lastCall[1]).toBeLessThan(item.timeMs);
  });

  it.each([1, 2])('falls silent although the last of its %i records is erased', async (count) => {
    using world = await World.open();
    await world.assign('alice');
    await world.share('pat', 'bob');
    const watch = await world.device();
    let last = '';
    for (let i = 0; i < count; i++) {
      world.wait(0.4);
      last = await add(world, watch, pulse(70));
    }
    await (
      await world.as('pat')
    ).submit('record.erase', { patient: world.patient, records: [fromHex(last)] });
    world.wait(0.4);
    await expectListed(world, 'alice');
    world.wait(0.2);
    for (const name of ['alice', 'bob']) await expectListed(world, name, ['silent-device', last]);
    await (await world.as('alice')).alerts.acknowledge(world.patient, [fromHex(last)]);
    await expectListed(world, 'alice');
  });
});
