import { expect, it } from 'vitest';
import { toHex } from '#crypto';
import { deviceAnswer } from '#client/sdk';
import { getMerge } from '../../../../dashboard/app/worker/desk/merge.ts';
import { getAccessList } from '../../../../dashboard/app/worker/patient/access.ts';
import { monthOf, resourceOf } from '../../../sim/lifetimes/entries.ts';
import { DAY_MS, outcomeOf, World } from '../../../sim/lifetimes/world.ts';
import { releasedClient } from '../../../support/released-programs.ts';
import { fakeWorkerContext } from '../../dashboard-app/worker/helpers.ts';
import { eraseEntry } from '../support/erasure.ts';
import { openScene } from './scene.ts';

it('completes a merge of release 0.4.0, and warns only once something is missing', async () => {
  using scene = await openScene(5);
  const { world, patient, twin, gp, chief, write, workOf } = scene;
  await chief.alerts.acknowledge(twin, [(await write('chief', 'urgent', 'zqseen')).recordId]);
  await chief.referrals.send({ patient: twin, team: await world.team('casualty'), letter: 'Please see' });
  const old = await releasedClient('0.4.0', world, 'gp');
  await old.cards.close(twin, { reason: 'duplicate', survivor: patient });
  await world.approvePending(world.administratorOf('twin'));
  await old.cards.copyDuplicate(twin);
  await world.voteRules();
  await world.read('night', { patient: twin });
  expect((await gp.chart({ patient }).accessList()).duplicates).toHaveLength(1);
  expect(await world.read(gp)).toMatchObject({ complete: true });
  await write(await releasedClient('0.3.0', world, 'chief'), 'allergy', 'zqlate');
  expect(await world.read(gp)).toMatchObject({ gap: 'duplicate' });

  expect(await gp.cards.merge(twin)).toMatchObject({ isFinished: true });
  expect(await gp.cards.merge(twin)).toMatchObject({ copied: 0 });
  expect(await world.read(chief)).toMatchObject({ tokens: ['zqlate', 'zqseen'], complete: true });
  expect(await workOf(chief)).toEqual([]);
  expect((await gp.referrals.list({ patient })).referrals).toMatchObject([
    { letter: expect.stringContaining('Please see') },
  ]);
});

it('follows a chain of merges, and keeps the first author', async () => {
  using scene = await openScene();
  const { world, twin, gp, chief, write } = scene;
  await write('chief', 'allergy', 'zqfirst');
  await scene.close();
  const { patient } = await world.enrol('last');
  await world.close('gp', { reason: 'duplicate', survivor: patient });
  await gp.cards.merge(scene.patient);
  await write(await releasedClient('0.4.0', world, 'chief'), 'allergy', 'zqlate');
  expect(await world.read(gp, { patient })).toMatchObject({ tokens: ['zqfirst'], gap: 'duplicate' });
  expect(await gp.cards.merge(twin)).toMatchObject({ survivor: patient, isFinished: true });
  const entry = { author: { id: chief.keys.id } };
  expect(await chief.chart({ patient }).search({ type: 'AllergyIntolerance' })).toMatchObject({
    entries: [entry, entry],
    complete: true,
  });
});

it('keeps bars in both directions, and copies nothing for a barred team to read', async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, ward, write } = scene;
  const casualty = await world.team('casualty');
  await write('chief', 'condition', 'zqsecret');
  await gp.carePeriods.bar(patient, ward);
  await world.refer('gp', 'casualty');
  await chief.carePeriods.bar(twin, casualty);
  await scene.close();
  expect(await gp.cards.merge(twin)).toMatchObject({ obstacle: 'barred-team', copied: 0, complete: false });
  await gp.carePeriods.end(patient, casualty);
  expect(await gp.cards.merge(twin)).toMatchObject({
    copied: 1,
    isFinished: false,
    left: { teams: [ward], bars: [] },
  });
  expect(await gp.carePeriods.of(patient)).toMatchObject({
    barred: [ward, casualty],
    periods: [{ untilMs: null }],
  });
});

it("asks about shares, limits and devices, and loses no device's reading meanwhile", async () => {
  using scene = await openScene();
  const { world, patient, twin, gp, chief, write, workOf } = scene;
  const { backend, chainId } = world.network;
  const keys = world.network.person('watch');
  const answer = deviceAnswer(backend, { chainId, patient: twin }, keys);
  await chief.care.enrolDevice({
    ...answer,
    patient: twin,
    categories: ['vital-signs'],
    months: [0, 31, 62].map((days) => monthOf(world.now + days * 86_400_000)),
  });
  const limits = { '8867-4': { low: 45, high: 110 } };
  await chief.alerts.setLimits(twin, { limits });
  const grant = await world.share('chief', 'bob', { patient: twin });
  await scene.close();
  await gp.cards.merge(twin);
  expect(await getMerge(fakeWorkerContext(gp), { duplicate: toHex(twin) })).toMatchObject({
    isFinished: false,
    shares: [{}],
    devices: 1,
    hasLimits: true,
  });
  expect(await workOf(gp)).toEqual(['merge in the duplicate']);
  expect(await world.read('bob', { grant })).toMatchObject({ gap: 'duplicate' });

  await write(world.clientOf(keys, 0), 'urgent', 'zqfast');
  expect(await workOf(await world.as('nurse'))).toEqual(['urgent-value 1 in the duplicate']);
  expect(await world.read(gp)).toMatchObject({ gap: 'duplicate' });
  expect(await gp.chart({ patient }).keyInformation()).toMatchObject({ complete: true });
  await expect(gp.cards.merge(twin, { decisions: { shares: 'end' } })).rejects.toMatchObject({
    code: 'input-invalid',
  });
  const decisions = { shares: 'end', limits: 'copy', devices: 'disconnect' } as const;
  expect(await gp.cards.merge(twin, { decisions })).toMatchObject({
    isFinished: true,
    left: { shares: [], devices: [] },
  });
  expect(await workOf(gp)).toEqual(['urgent-value 1']);
  expect(await gp.alerts.limits(patient)).toMatchObject({ limits });
});

it('lets a doctor give up a duplicate that nobody can open any more', async () => {
  using scene = await openScene();
  const { world, twin, gp } = scene;
  await scene.close();
  world.wait(93);
  expect(await gp.cards.merge(twin)).toMatchObject({ obstacle: 'unreadable', isFinished: false });
  expect(await world.read(gp)).toMatchObject({ gap: 'duplicate' });
  expect(await gp.cards.merge(twin, { despite: 'unreadable' })).toMatchObject({
    isFinished: true,
    complete: false,
  });
  expect(await world.read(gp)).toMatchObject({ complete: true });
});

it("keeps a second account's messages, correction, withholding and refusal of a study", async () => {
  using world = await World.open();
  const [pat, second, gp, rosa] = [
    await world.as('pat'),
    await world.as('dad'),
    await world.as('gp'),
    await world.as('rosa'),
  ];
  const [{ patient }, twin, team] = [world, second.keys.id, await world.team('practice')];
  for (const one of [pat, second]) await one.carePeriods.setHomeTeam({ patient: one.keys.id, team });
  await pat.messages.send({}, { text: 'own' });
  await second.messages.send({}, { text: 'answered' });
  await gp.messages.send({ patient: twin }, { text: 'answer' });
  await second.messages.send({}, { text: 'waiting' });
  const write = (kind, token) => world.write('gp', kind, token, { patient: twin });
  await second.chart().update(await write('allergy', 'zqdoctors'), resourceOf('allergy', 'zqhers'));
  await second.chart().withhold(await write('allergy', 'zqhidden'));
  const study = {
    protocol: 'P-1',
    title: 'Pollen',
    summary: 'Pollen',
    categories: ['allergy'],
    endsAtMs: world.now + 20 * DAY_MS,
  };
  const invite = async (id, to?) => (await rosa.studies.invite({ patient: id, to, study })).request;
  await second.studies.decline(await invite(twin));
  await gp.studies.accept(await invite(patient, gp.keys.id), { basis: 'waiver' });
  const [{ grant: ofStudy }] = await gp.sharing.given(patient);
  const grant = await world.share('pat', 'bob');
  await second.carePeriods.bar(twin, await world.team('ward'));
  await world.close('gp', { reason: 'duplicate', survivor: patient }, 'dad');
  expect(await gp.cards.merge(twin)).toMatchObject({ complete: true, left: { people: [twin], bars: [] } });

  const { messages } = await gp.messages.conversation({ patient });
  expect(messages.map(({ text, author, isWaiting }) => [text, author.kind, isWaiting])).toEqual([
    ['own', 'patient', true],
    ['answered', 'patient', false],
    ['answer', 'doctor', false],
    ['waiting', 'patient', true],
  ]);
  const chart = gp.chart({ patient });
  const { entries } = await chart.search({ type: 'AllergyIntolerance' });
  expect((await gp.alerts.toReview({ patient })).hits).toHaveLength(1);
  await expect(chart.stopWithholding(entries.find(({ isWithheld }) => isWithheld))).rejects.toMatchObject({
    reason: 'withheld-by-patient',
  });
  expect((await world.read('bob', { grant })).tokens).toEqual(['zqdoctors', 'zqhers']);
  expect((await world.read('rosa', { grant: ofStudy })).tokens).toEqual([]);
  await expect(
    gp.studies.accept(await invite(patient, gp.keys.id), { basis: 'waiver' }),
  ).rejects.toMatchObject({ reason: 'study-declined' });
  expect(await outcomeOf(world.refer('gp', 'ward'))).toBe('team-barred');
});

it("lists the duplicate's readers on her access page, until she has erased it", async () => {
  using world = await World.open();
  await world.assign('gp');
  const [{ patient: twin }, pat, gp] = [
    await world.enrol('twin'),
    await world.as('pat'),
    await world.as('gp'),
  ];
  await world.write('gp', 'condition', 'zqsecret', { patient: twin });
  await world.close('gp', { reason: 'duplicate', survivor: world.patient }, 'twin');
  await gp.cards.merge(twin);
  const duplicates = async () => (await getAccessList(fakeWorkerContext(pat))).duplicates;
  expect(await duplicates()).toMatchObject([
    { readers: [{ name: 'practice', members: [{}, {}] }], erasableFromMs: null },
  ]);
  await eraseEntry(world.network, pat.chart(), (await pat.chart().search({ type: 'Condition' })).entries[0]);
  expect(await gp.cards.merge(twin)).toMatchObject({ copied: 0 });
  await pat.erasure.request(twin, 'person');
  world.wait(31);
  expect((await duplicates())[0].erasableFromMs).toBeLessThan(world.now);
  await pat.erasure.erasePerson(twin);
  expect(await duplicates()).toEqual([]);
  expect(await world.read(pat)).toMatchObject({ tokens: [], complete: true });
});
