import { describe, expect, it } from 'vitest';
import { toHex } from '#crypto';
import { changeBucketOf, CHANGED_PATIENTS_MAX, STATE } from '#consensus/ledger';
import { deviceAnswer } from '#client/sdk';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { openRegion } from '../support/region.ts';

/**
 * Follows one watcher's change list. Each call returns whether the patient changed since the previous call,
 * or undefined if that is unknown.
 */
async function follow(world: World, watcher: Uint8Array, by = 'gp') {
  const { changes } = await world.as(by);
  let { cursor } = await changes.patients({ watchers: [watcher] });
  return async () => {
    const answer = await (await world.as(by)).changes.patients({ watchers: [watcher], since: cursor });
    cursor = structuredClone(answer.cursor);
    return answer.patients?.map(toHex).includes(toHex(world.patient));
  };
}

describe('the change list', () => {
  it('lists a team’s patient from admission to discharge, but not when the record is only read', async () => {
    using world = await World.open();
    await world.enrol();
    const team = await world.team('ward');
    const hasChanged = await follow(world, team, 'nurse');
    await world.write('gp', 'allergy', 'zqlatex');
    expect(await hasChanged()).toBe(false);
    await world.refer('gp', 'ward');
    expect([await hasChanged(), await hasChanged()]).toEqual([true, false]);
    // The team's first read adds the patient to its roster, which is a change.
    await world.read('nurse');
    expect(await hasChanged()).toBe(true);
    await world.read('nurse');
    expect(await hasChanged()).toBe(false);
    await world.write('gp', 'allergy', 'zqnuts');
    expect(await hasChanged()).toBe(true);
    await (await world.as('chief')).carePeriods.end(world.patient, team);
    expect(await hasChanged()).toBe(true);
    await world.write('gp', 'allergy', 'zqeggs');
    expect(await hasChanged()).toBe(false);
  });

  it('lists the patients whom a doctor is in charge of or covers for', async () => {
    using world = await World.open();
    const pat = await world.as('pat');
    const [alice, bob] = [await world.id('alice'), await world.id('bob')];
    const lists = [await follow(world, alice), await follow(world, bob)];
    const changed = () => Promise.all(lists.map((hasChanged) => hasChanged()));
    await world.assign('alice');
    expect(await changed()).toEqual([true, false]);
    await pat.submit('cover.create', { patient: world.patient, doctors: [bob], untilMs: world.now + DAY_MS });
    await changed();
    await world.write('pat', 'allergy', 'zqlatex');
    expect(await changed()).toEqual([true, true]);
    world.wait(2);
    await pat.care.endAssignment(world.patient, alice);
    expect(await changed()).toEqual([true, false]);
  });

  it('returns the changes since a given time, unless that time precedes the rules upgrade or an evicted change', async () => {
    using world = await World.open(4);
    await world.enrol();
    const [{ changes }, team, beforeMs] = [await world.as('gp'), await world.team('practice'), world.now];
    const since = async (timeMs: number) =>
      (await changes.patients({ watchers: [team], since: { timeMs } })).patients?.length;
    expect(await since(beforeMs)).toBeUndefined();
    await world.voteRules();
    await world.write('gp', 'allergy', 'zqlatex');
    const afterMs = world.now;
    expect([await since(beforeMs), await since(afterMs + 1)]).toEqual([undefined, 0]);

    const bucket = changeBucketOf(world.patient);
    const recent = Array.from({ length: CHANGED_PATIENTS_MAX }, (_, i) => ({
      id: new Uint8Array(32).fill(i),
      timeMs: afterMs,
    }));
    const full = STATE.changeBucket.encode({ recent, droppedMs: 0 });
    world.network.state = world.network.state.with([[STATE.changeBucket.key(team, bucket), full]]);
    world.network.commit([]);
    await world.write('gp', 'allergy', 'zqnuts');
    expect([await since(afterMs), await since(afterMs + 1)]).toEqual([undefined, 1]);
  });

  it('returns no result for a cursor from before a network restart', async () => {
    using world = await World.open();
    await world.enrol();
    world.backUp();
    await world.write('gp', 'allergy', 'zqlatex');
    const hasChanged = await follow(world, await world.team('practice'));
    await world.restart();
    expect([await hasChanged(), await hasChanged()]).toEqual([undefined, false]);
  });
});

describe.each([4, 5])('the version of a chart under rules %i', (rules) => {
  it('distinguishes a write from an erasure', async () => {
    using world = await World.open(rules);
    const pat = await world.as('pat');
    const versionNow = async () => (await pat.changes.charts([world.patient]))[0];
    expect(await versionNow()).toMatchObject({ writtenMs: 0 });
    const { recordId } = await world.write('pat', 'allergy', 'zqlatex');
    const first = await versionNow();
    expect(await versionNow()).toEqual(first);
    await world.write('pat', 'allergy', 'zqnuts');
    const second = await versionNow();
    expect([second.records === first.records, second.erasures === first.erasures]).toEqual([false, true]);
    await pat.submit('record.erase', { patient: world.patient, records: [recordId] });
    const third = await versionNow();
    expect([third.records === second.records, third.erasures === second.erasures]).toEqual([false, false]);
  });
});

it('ledger events name the patient whose keys a doctor unlocks, or whose device she removes', async () => {
  const { network, gp, patient, write } = await openRegion();
  await write(gp, 'Suture');
  const device = network.person('watch');
  const { keys, signature } = deviceAnswer(network.backend, { chainId: network.chainId, patient }, device);
  await gp.submit('device.enrol-for', { patient, keys, signature });
  await gp.submit('device.revoke', { device: device.id });
  const { entries } = await gp.chain.eventsIn({ patient });
  const kinds = ['key.request', 'device.revoke'];
  expect(kinds.map((kind) => entries.find((one) => one.kind === kind)?.patient)).toEqual([patient, patient]);
});
