/** Releases 0.6.0 to 0.10.0 left the month before last out of a default share. */
import { expect, it } from 'vitest';
import { DAY_MS, outcomeOf } from '../../../sim/lifetimes/world.ts';
import { LAST_RELEASE, releasedClient } from '../../../support/released-programs.ts';
import { useLiveTimers } from '../support/live.ts';
import { openLateScene, result } from './late-scene.ts';

const CULTURES = ['2026-12', '2027-01', '2027-02'];
const WITHOUT_JANUARY = ['2026-12', '2027-02'];

/** Alice shares the laboratory results on 10 March, and a culture of each of the last three months then arrives. */
async function openScene(release?: typeof LAST_RELEASE) {
  const scene = await openLateScene('2027-03-10');
  const { world, patient, maria } = scene;
  const issuer = await (release ? releasedClient(release, world, 'alice') : world.as('alice'));
  const terms = { delegate: await world.id('bob'), expiresAtMs: world.now + 30 * DAY_MS };
  const { grant } = await issuer.chart({ patient }).share({ ...terms, categories: ['laboratory'] });
  for (const month of CULTURES) await maria.create(result(month, `${month}-20T12:00:00Z`));
  const seen = async (query = {}, reader = world.fresh('bob')) => {
    const { entries, complete } = await (await reader).chart({ grant }).search(query);
    return { names: entries.map(({ resource }) => resource.code.text).toSorted(), complete };
  };
  const keepUp = async (name: string) => (await world.fresh(name)).chart({ patient }).repairShares();
  return { ...scene, grant, seen, keepUp };
}

it('a new share has every recent month', async () => {
  using scene = await openScene();
  expect(await scene.seen()).toEqual({ names: CULTURES, complete: true });
  await scene.keepUp('alice');
  expect(await scene.alice.shares()).toMatchObject([{ parts: { length: 1 } }]);
});

it('a share of the last release is incomplete until its issuer’s upkeep adds the month, once', async () => {
  using scene = await openScene(LAST_RELEASE);
  const { world, maria, seen, keepUp } = scene;
  await keepUp('pat');
  for (const query of [{}, { type: 'Observation' }, { categories: ['laboratory'] }])
    expect(await seen(query)).toEqual({ names: WITHOUT_JANUARY, complete: false });
  expect(await seen({ months: ['2027-02'] })).toEqual({ names: ['2027-02'], complete: true });

  await keepUp('alice');
  expect(await seen()).toEqual({ names: CULTURES, complete: true });
  expect(await seen({}, releasedClient(LAST_RELEASE, world, 'bob'))).toEqual({
    names: CULTURES,
    complete: true,
  });
  expect(await scene.blocksOf(() => keepUp('alice'))).toBe(0);
  expect(await maria.shares()).toMatchObject([{ includesNew: true, parts: { length: 2 } }]);
});

it('the issuer’s started client adds the month without opening the chart', async () => {
  using scene = await openScene(LAST_RELEASE);
  const issuer = await scene.world.fresh('alice');
  await using timers = useLiveTimers();
  await timers.start(issuer);
  await timers.pass(25_000);
  expect(await scene.seen()).toEqual({ names: CULTURES, complete: true });
});

it('the added month keeps out what is withheld, follows her keys, and ends with the share', async () => {
  using scene = await openScene(LAST_RELEASE);
  const { world, patient, maria, grant, seen, keepUp } = scene;
  await maria.withhold(await maria.create(result('HIV load', '2027-01-21T12:00:00Z')));
  await keepUp('alice');
  await (await world.as('pat')).care.startGeneration(patient);
  await maria.create(result('Later', '2027-01-22T12:00:00Z'));
  expect((await seen()).names).toEqual([...CULTURES, 'Later']);
  await maria.revoke(grant);
  expect((await maria.shares())[0].parts.map(({ revokedHeight }) => revokedHeight)).not.toContain(null);
  expect(await outcomeOf(seen())).not.toBe('ok');
});

it('a share that is stopped while its month is added leaves no running part', async () => {
  using scene = await openScene(LAST_RELEASE);
  const { world, patient, maria, grant } = scene;
  const issuer = await world.fresh('alice');
  await issuer.signIn();
  world.wire.intercept = async (path, send) => {
    if (path !== '/transactions') return await send();
    world.wire.intercept = undefined;
    await maria.revoke(grant);
    return await send();
  };
  await issuer.chart({ patient }).repairShares();
  const parts = (await maria.shares()).flatMap((share) => share.parts);
  expect(parts.filter(({ revokedHeight }) => revokedHeight === null)).toEqual([]);
});
