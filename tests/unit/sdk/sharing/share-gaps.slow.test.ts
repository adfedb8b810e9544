/** Sets up an issuer who lacks some of the keys. Under rules version 4, a suspension leaves such a gap. */
import { expect, it } from 'vitest';
import { equalBytes } from '#crypto';
import { readRunningGrant } from '#consensus/ledger';
import { monthsBetween } from '#client/clinical';
import { monthOf } from '../../../sim/lifetimes/entries.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { generationOf } from '../support/generations.ts';

async function withGap() {
  const world = await World.open(4);
  await world.assign('alice');
  await world.suspend('alice');
  await world.write('pat', 'allergy', 'zqpenicillin');
  await world.reinstate('alice');
  return world;
}

it('a share from an issuer who lacks some keys is reported as incomplete, also by the last release', async () => {
  using world = await withGap();
  const fixed = { includeNew: false, months: [monthOf(world.now)] };
  const partial = [await world.share('alice', 'bob'), await world.share('alice', 'bob', fixed)];
  await world.signIn('pat');
  const whole = await world.share('alice', 'bob');
  const bob = await world.as('bob');
  for (const delegate of [bob, await releasedClient(LAST_RELEASE, world, 'bob')]) {
    const search = (grant) => delegate.sharing.search({ grant, keywords: '*' });
    for (const grant of partial) expect(await search(grant)).toMatchObject({ hits: [], complete: false });
    expect(await search(whole)).toMatchObject({ hits: { length: 1 }, complete: true });
  }
});

it('a share is complete if nothing was written under the keys that its issuer lacks', async () => {
  using world = await World.open(4);
  await world.assign('alice');
  await world.write('pat', 'allergy', 'zqlatex');
  await world.suspend('alice');
  await world.signIn('pat');
  await world.reinstate('alice');
  const grant = await world.share('alice', 'bob');
  expect(await world.read('bob', { grant })).toMatchObject({ tokens: ['zqlatex'], complete: true });
});

it('a reader who lacks some keys leaves another issuer’s interrupted share for a reader with all the keys to complete', async () => {
  using world = await withGap();
  const [pat, delegate] = [await world.as('pat'), await world.id('bob')];
  const months = ['all', ...monthsBetween(monthOf(world.now - 4000 * DAY_MS), monthOf(world.now))];
  // Suspend Alice so that the patient's client seals nothing to her, and cut the client off after the share's
  // first part.
  await world.suspend('alice');
  let sent = 0;
  world.wire.intercept = async (path, send) =>
    path === '/transactions' && ++sent > 1
      ? Response.json({ code: 'forbidden' }, { status: 403 })
      : await send();
  const terms = { patient: world.patient, delegate, categories: ['allergy'], months, includeNew: true };
  const { grant } = await pat.sharing.grant({ ...terms, expiresAtMs: world.now + DAY_MS });
  world.wire.intercept = undefined;
  const running = () => readRunningGrant((key) => world.network.state.get(key), grant);
  expect(running().parts).toBeGreaterThan(1);
  await world.reinstate('alice');
  await world.signIn('alice');
  expect(running().extensions).toEqual([]);
  expect(await (await world.as('alice')).care.keyFindings(world.patient)).toContainEqual(
    expect.objectContaining({ kind: 'share-behind', subject: grant }),
  );
  await world.signIn('pat');
  const found = await (await world.as('bob')).sharing.search({ grant, keywords: '*' });
  expect(found).toMatchObject({ hits: { length: 1 }, complete: true });
});

it('does not skip a generation whose box is temporarily unavailable', async () => {
  using world = await World.open(4);
  await world.assign('alice');
  const grant = await world.share('pat', 'bob');
  await (await world.as('alice')).care.fetchKeys(world.patient);
  // The patient starts a generation, and is cut off before she extends the share.
  let sent = 0;
  world.wire.intercept = async (path, send) =>
    path === '/transactions' && ++sent > 1
      ? Response.json({ code: 'forbidden' }, { status: 403 })
      : await send();
  await (await world.as('pat')).care.startGeneration(world.patient);
  world.wire.intercept = undefined;
  const alice = await world.id('alice');
  const { entries } = generationOf(world.network, world.patient, 1);
  const link = String(entries.find(({ recipient }) => equalBytes(recipient, alice)).box);
  const box = world.network.blocks.get(link);
  world.network.blocks.delete(link);
  expect(await outcomeOf(world.write('alice', 'allergy', 'zqlatex'))).toBe('ok');
  world.network.blocks.set(link, box);
  await world.signIn('alice');
  expect(await world.read('bob', { grant })).toMatchObject({ tokens: ['zqlatex'], complete: true });
});
