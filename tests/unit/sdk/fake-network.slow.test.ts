import { expect, it } from 'vitest';
import { encode, linkOf, utf8 } from '#crypto';
import { API_PREFIX } from '#client/sdk';
import { World } from '../../sim/lifetimes/world.ts';
import { eraseAccount } from './support/erasure.ts';

const store = ({ network, patient }: World, bytes: Uint8Array): Promise<Response> =>
  network.fetchOf()(`http://node.test${API_PREFIX}/store`, {
    method: 'POST',
    headers: { authorization: `Bearer ${network.tokenOf(patient)}` },
    body: encode({ blocks: [{ codec: 'raw', bytes }] }) as BodyInit,
  });

it('deletes an erased record, a revoked share and an erased account, and refuses their blocks', async () => {
  using world = await World.open();
  const { network } = world;
  const pat = await world.as('pat');
  const [erased, kept] = [await world.write(pat, 'lab', 'zqone'), await world.write(pat, 'allergy', 'zqtwo')];
  await world.share('pat', 'bob');
  const [grant] = await pat.sharing.grantsOf(world.patient);
  const links = [erased.header, grant!.shares[0]!.boxes[0], grant!.terms, kept.header];
  const held = (): boolean[] => links.map((link) => network.blocks.has(String(link)));
  await pat.submit('record.erase', { patient: world.patient, records: [erased.recordId] });
  expect(held()).toEqual([false, true, true, true]);
  expect((await store(world, network.everStored(erased.header)!)).status).toBe(403);
  await pat.sharing.revoke(grant!.id);
  expect(held()).toEqual([false, false, true, true]);
  await eraseAccount(world.network, pat);
  expect(held()).toEqual([false, false, false, false]);
});

it('deletes an upload that nobody commits within a day', async () => {
  using world = await World.open();
  await world.write('pat', 'allergy', 'zqlatex');
  const bytes = utf8('abandoned');
  await store(world, bytes);
  for (const isHeld of [true, false]) {
    world.wait(0.6);
    expect(await world.read('pat')).toMatchObject({ tokens: ['zqlatex'], complete: true });
    expect(world.network.blocks.has(String(linkOf('raw', bytes)))).toBe(isHeld);
  }
});

it('lets time and other blocks pass in each round trip, once for concurrent requests', async () => {
  using world = await World.open();
  const { network } = world;
  const { height, timeMs } = network;
  network.conditions = { roundTripMs: 50, otherBlocksPerSecond: 4 };
  const head = (): Promise<Response> => network.fetchOf()(`http://node.test${API_PREFIX}/head`);
  for (let i = 0; i < 20; i++) await Promise.all([head(), head(), head()]);
  expect([network.height - height, network.timeMs - timeMs]).toEqual([4, 1000]);
});
