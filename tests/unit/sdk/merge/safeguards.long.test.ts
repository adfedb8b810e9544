import { expect, it, vi } from 'vitest';
import { toHex } from '#crypto';
import { resourceRecord, type MergeOptions } from '#client/sdk';
import { Records } from '../../../../client/sdk/records/store/records.ts';
import { monthOf, resourceOf } from '../../../sim/lifetimes/entries.ts';
import type { Interceptor } from '../../../sim/lifetimes/wire.ts';
import { DAY_MS, World } from '../../../sim/lifetimes/world.ts';
import { approvePending } from '../support/region.ts';
import { openScene } from './scene.ts';

/** One patient with two accounts at the same practice. */
async function twoAccounts(world: World) {
  const [pat, second, gp] = [await world.as('pat'), await world.as('dad'), await world.as('gp')];
  const [{ patient }, twin, team] = [world, second.keys.id, await world.team('practice')];
  for (const one of [pat, second]) await one.carePeriods.setHomeTeam({ patient: one.keys.id, team });
  const close = () => world.close('gp', { reason: 'duplicate', survivor: patient }, 'dad');
  return { second, gp, patient, twin, close };
}

/** Options for a merge that run `act` while the first originals are being opened. */
function interruptedBy({ wire }: World, act: () => Promise<unknown>): MergeOptions {
  let acting: Promise<unknown> | undefined;
  const intercept: Interceptor = async (_path, send) => {
    wire.intercept = undefined;
    await (acting = act());
    return await send();
  };
  return {
    onProgress({ what }) {
      if (what === 'opened' && !acting) wire.intercept = intercept;
    },
  };
}

it('keeps copies and their files from a refused study, reports that it runs, and hides nothing from a colleague', async () => {
  using world = await World.open();
  const { second, gp, patient, twin, close } = await twoAccounts(world);
  const rosa = await world.as('rosa');
  await world.write('gp', 'allergy', 'zqpenicillin', { patient: twin });
  const { file } = await world.write('gp', 'file', 'zqletter', { patient: twin });
  const study = {
    protocol: 'P-1',
    title: 'Pollen',
    summary: 'Pollen',
    categories: ['allergy', 'document'],
    endsAtMs: world.now + 20 * DAY_MS,
  };
  const invite = async (id, to?) => (await rosa.studies.invite({ patient: id, to, study })).request;
  await second.studies.decline(await invite(twin));
  await gp.studies.accept(await invite(patient, gp.keys.id), { basis: 'waiver' });
  const [{ grant }] = await gp.sharing.given(patient);
  await second.sharing.revoke(await world.share('dad', 'bob', { patient: twin }));
  const ofColleague = await world.share('pat', 'bob', { purpose: 'Second opinion' });
  await close();

  expect.soft((await gp.cards.merge(twin)).left.studies).toMatchObject([{ grant }]);
  expect.soft((await world.read('bob', { grant: ofColleague })).tokens).toEqual(['zqpenicillin']);
  const { ofShare } = await gp.records.marks({ patient, grant });
  const { hits } = await gp.records.search({
    patient,
    categories: ['document'],
    months: [monthOf(world.now)],
    keywords: [],
    anyOf: [`file:${file}`, `file-manifest:${file}`],
  });
  // The file has one part and a manifest.
  expect(hits.map(({ recordId }) => ofShare.has(toHex(recordId)))).toEqual([true, true]);
  expect((await world.read(rosa, { grant })).tokens).toEqual([]);
  await gp.sharing.revoke(grant);
  expect((await gp.cards.merge(twin)).left.studies).toEqual([]);
});

it('keeps copies from a refused study on the middle record of a chain', async () => {
  using world = await World.open();
  const { second, gp, patient, twin, close } = await twoAccounts(world);
  const rosa = await world.as('rosa');
  await world.write('gp', 'allergy', 'zqlatex');
  await world.write('gp', 'allergy', 'zqpenicillin', { patient: twin });
  const endsAtMs = world.now + 20 * DAY_MS;
  const study = { protocol: 'P-1', title: 'Pollen', summary: 'Pollen', categories: ['allergy'], endsAtMs };
  const invite = async (id, to?) => (await rosa.studies.invite({ patient: id, to, study })).request;
  await second.studies.decline(await invite(twin));
  await gp.studies.accept(await invite(patient, gp.keys.id), { basis: 'waiver' });
  const [{ grant }] = await gp.sharing.given(patient);
  await close();
  await world.close('gp', { reason: 'duplicate', survivor: (await world.enrol('third')).patient });

  expect((await gp.cards.merge(twin)).complete).toBe(true);
  expect((await world.read(rosa, { grant })).tokens).toEqual(['zqlatex']);
});

it('never shares the copy of an entry that she withheld before or during the merge', async () => {
  using world = await World.open();
  const { second, twin, close } = await twoAccounts(world);
  const write = (token) => world.write('gp', 'allergy', token, { patient: twin });
  await write('zqshared');
  await second.chart().withhold(await write('zqbefore'));
  const during = await write('zqduring');
  const grant = await world.share('pat', 'bob');
  await close();
  const [seen, bob, upload] = [new Set(), await world.as('bob'), Records.prototype.upload];
  using _spy = vi.spyOn(Records.prototype, 'upload').mockImplementation(async function (
    this: Records,
    ...args
  ) {
    const uploaded = await upload.apply(this, args);
    for (const token of (await world.read(bob, { grant })).tokens) seen.add(token);
    return uploaded;
  });
  const gp = await world.fresh('gp');
  await gp.cards.merge(
    twin,
    interruptedBy(world, () => second.chart().withhold(during)),
  );
  expect([...seen]).toEqual(['zqshared']);
});

it('stops copying when the duplicate is reopened', async () => {
  using scene = await openScene();
  const { world, twin, gp, write } = scene;
  await write('chief', 'allergy', 'zqstranger');
  await scene.close();
  const options = interruptedBy(world, () => world.close('chief', null, 'twin'));
  await expect(gp.cards.merge(twin, options)).rejects.toMatchObject({
    code: 'input-invalid',
  });
  expect((await world.read(gp)).tokens).toEqual([]);
});

it('warns in the other chart after a merge is undone, and still shows which entries are copies', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, write } = scene;
  const imported = resourceRecord(resourceOf('allergy', 'zqstranger'));
  await chief.records.upload({
    patient: twin,
    records: [{ ...imported, origin: { server: 'https://ward.example/fhir' } }],
  });
  await scene.close();
  await gp.cards.merge(twin);
  await world.close('chief', null, 'twin');
  await write('chief', 'allergy', 'zqaccepted');

  const chart = (await world.fresh('partner')).chart({ patient });
  const shown = JSON.stringify((await chart.keyInformation()).sections.map(({ lines }) => lines));
  expect.soft(shown).toContain('may belong to another patient');
  expect.soft(shown).toContain('copied from a duplicate record by');
  expect((await chart.search({ type: 'AllergyIntolerance' })).entries).toMatchObject([
    { author: { id: gp.keys.id }, copiedBy: { id: gp.keys.id }, isImported: true },
  ]);
});

it("stays a doctor's task until the duplicate's home team has become the survivor's", async () => {
  using scene = await openScene();
  const { world, patient: duplicate, twin: survivor, card, gp } = scene;
  const team = await world.team('practice');
  await world.close('gp', { reason: 'duplicate', survivor });
  expect(await gp.cards.merge(duplicate)).toMatchObject({ isFinished: false, left: { teams: [team] } });
  expect((await gp.worklist.list()).items.map(({ id }) => id)).toContain(`merge/${toHex(duplicate)}`);
  expect(await gp.carePeriods.setHomeTeam({ patient: survivor, team, card })).toMatchObject({
    awaitsApproval: true,
  });
  await approvePending(world.administrator(1, 0));
  expect(await gp.cards.merge(duplicate)).toMatchObject({ isFinished: true, left: { teams: [] } });
});
