/** A correction that follows an erased one is found only in the whole log, which Home must not search without need. */
import { expect, it, vi } from 'vitest';
import { flushCachedViews } from '#client/sdk';
import { World } from '../../../sim/lifetimes/world.ts';
import { fetchForPages } from '../scale/page-routes.ts';
import { medicine } from '../withholding/scene.ts';
import { listed } from './support.ts';

it('searches a chart without corrections once after each erasure, on whichever device', async () => {
  using world = await World.open();
  const own = (await world.as('pat')).chart();
  await world.assign('alice');
  const { keys, home } = world.person('alice');
  const wholeSearchesAfterEntry = async (): Promise<number> => {
    world.wait(1);
    await own.create(medicine('Aspirin'));
    const device = world.network.clientOver(keys, fetchForPages(world.network, home), home);
    const search = vi.spyOn(device.records, 'search');
    expect(await listed(device)).toEqual([]);
    await flushCachedViews(device);
    return search.mock.calls.filter(([{ sinceMs }]) => sinceMs === undefined).length;
  };
  for (const mistake of ['Warfarin', 'Digoxin']) {
    await own.erase(await own.create(medicine(mistake)));
    expect(await wholeSearchesAfterEntry()).toBeGreaterThan(0);
    expect(await wholeSearchesAfterEntry()).toBe(0);
  }
});
